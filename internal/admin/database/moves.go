package database

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/decisions"
)

// WithPrimary returns the databases that have a running primary.
func WithPrimary(c *model.Cluster) (found []*Database) {
	for _, r := range postgresql.Resources(c) {
		if d, err := read(c, r); err == nil && d.Primary() != "" {
			found = append(found, d)
		}
	}
	return found
}

// MovedPrimaries returns the databases, in their current state, that get another primary because of a change from before to after.
func MovedPrimaries(before, after *cib.Document, nowS int64) []*Database {
	isDatabase := func(e *cib.Element) bool { return cib.Value(e, "type") == trait.PostgreSQL.Type }
	if !slices.ContainsFunc(cib.AllPrimitives(before), isDatabase) {
		return nil
	}
	current, err := model.Unpack(before.Copy(), nowS)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(WithPrimary(current), func(d *Database) bool {
		return !d.movesIn(after, nowS) || d.movesIn(before, nowS)
	})
}

// movesIn reports whether the cluster would promote another node if it had the given CIB.
func (d *Database) movesIn(doc *cib.Document, nowS int64) bool {
	forecast, err := decisions.Settle(doc.Copy(), nowS)
	return err == nil && slices.ContainsFunc(forecast.End.Nodes, func(n *model.Node) bool {
		return n.Name != d.Primary() && slices.ContainsFunc(n.Active, func(r *model.Resource) bool {
			return r.ConfiguredID() == d.Primitive && r.Role == model.RolePromoted
		})
	})
}
