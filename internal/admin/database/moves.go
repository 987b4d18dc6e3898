package database

import (
	"fmt"
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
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
			return r.ConfiguredID() == d.Primitive && r.Role == model.RolePromoted && !r.Removed
		})
	})
}

// delayedStart is the warning about a node on which a new database has no instance. Its arguments are the node and the reason.
const delayedStart = "No instance can start on %s, because %s. The first start compares the data of all nodes, so the database is down until then"

// DelayedStarts returns a warning for each node that keeps a database down which a change from before to after adds.
func DelayedStarts(before, after *cib.Document, nowS int64) (warnings []string) {
	isNew := func(id string) bool { return !slices.Contains(dbrecord.Primitives(before), id) }
	if !slices.ContainsFunc(dbrecord.Primitives(after), isNew) {
		return nil
	}
	c, err := model.Unpack(after.Copy(), nowS)
	if err != nil {
		return nil
	}
	for _, r := range postgresql.Resources(c) {
		state, _ := postgresql.ReadCluster(c, r.ConfiguredID()) // a damaged record is replaced
		var delays []string
		for _, n := range state.Nodes {
			if reason := whyNoStart(c, n.Name); reason != "" {
				delays = append(delays, fmt.Sprintf(delayedStart, n.Name, reason))
			}
		}
		if isNew(state.Primitive) && len(state.Nodes)-len(delays) < state.Instances {
			warnings = append(warnings, delays...)
		}
	}
	return warnings
}
