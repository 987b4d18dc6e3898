package model

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// hasBecomeReloadable reports whether the restart digest of h differs only because of the parameter synchronous of
// ocf:gpcs:postgresql. A node with gpcs 0.4.0 lists that parameter in op-force-restart, although its agent needs a restart
// only for a change from or to "never". A digest does not reveal the former value, so each one is tried.
func (c *Cluster) hasBecomeReloadable(r *Resource, params []value.Attr, h *cib.HistoryEntry) bool {
	const name = "synchronous"
	if r.Agent() != trait.PostgreSQL || slices.Contains(params, value.Attr{Name: name, Value: "never"}) {
		return false
	}
	recorded := cib.Value(h.XML, "op-restart-digest")
	others := slices.DeleteFunc(slices.Clone(params), func(a value.Attr) bool { return a.Name == name })
	return c.restartDigest(others, h) == recorded ||
		slices.ContainsFunc([]string{"always", "if-possible"}, func(former string) bool {
			return c.restartDigest(append(others, value.Attr{Name: name, Value: former}), h) == recorded
		})
}
