// Package currentdata decides whether the databases of a health endpoint have current data. It is separate from package
// health, because the controller imports that package and must not depend on the PostgreSQL agent. It does no I/O.
package currentdata

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/health"
)

// Databases holds the max_lag of each primitive that uses ocf:gpcs:postgresql.
type Databases map[string]postgresql.Size

// ReadDatabases returns the databases with the max_lag that they have on the named node.
func ReadDatabases(c *model.Cluster, node string) Databases {
	databases := Databases{}
	for _, r := range postgresql.Resources(c) {
		_, databases[r.ConfiguredID()] = postgresql.ReplicationSettings(c, r, c.Node(node))
	}
	return databases
}

// HasCurrentData reports whether an endpoint includes a database, and all its databases are primaries or current standbys
// on a node. nodeState is the node's element in the status section, or nil.
func (d Databases) HasCurrentData(e health.Endpoint, nodeState *cib.Element) bool {
	attributes, hasDatabase := cib.Transient(nodeState), false
	for _, part := range e.Parts() {
		maxLag, isDatabase := d[part.Primitive]
		if !isDatabase {
			continue
		}
		hasDatabase = true
		if !slices.ContainsFunc(attributes, func(pair *cib.Element) bool {
			if cib.Name(pair) != postgresql.StatusAttribute(part.Primitive) {
				return false
			}
			status := postgresql.ParseStatus(cib.PairValue(pair))
			return status.State == postgresql.Primary || status.IsCurrent(maxLag)
		}) {
			return false
		}
	}
	return hasDatabase
}
