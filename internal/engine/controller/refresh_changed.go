package controller

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
)

// awaitsNewParameters reports whether a healthy resource still runs on a node with parameters that have since been
// changed, as in maintenance. rsc is its history. A cleanup keeps the last result then, because a probe would claim
// that the change is in effect. c may be nil.
func awaitsNewParameters(c *model.Cluster, node string, rsc *cib.Element) bool {
	if c == nil || c.Node(node) == nil {
		return false
	}
	n, id := c.Node(node), cib.ID(rsc)
	i := slices.IndexFunc(n.Active, func(r *model.Resource) bool { return r.ID == id || r.HistoryName == id })
	if i < 0 {
		return false
	}
	active := n.Active[i]
	if active.Failed || active.Removed || active.IsRemoteConnection {
		return false
	}
	return slices.ContainsFunc(c.OldestFirst(rsc), func(h *cib.HistoryEntry) bool {
		return showsActive(h.XML) && h.Task != ophistory.Demote && c.CompareDigest(active, n, nil, h).Changed()
	})
}
