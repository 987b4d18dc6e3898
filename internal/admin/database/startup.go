package database

import (
	"slices"

	"gpcs/internal/agent/postgresql"
)

// IsRedundant reports whether one of the nodes is the primary, and all others can take over.
func (d *Database) IsRedundant(nodes []string) bool {
	return d.Primary() != "" &&
		!slices.ContainsFunc(nodes, func(node string) bool { return node != d.Primary() && !d.IsReady(node) })
}

// IsAdvancing reports whether an instance is doing work whose duration depends on the size of the database.
func (d *Database) IsAdvancing() bool {
	return slices.ContainsFunc(d.Nodes, func(n postgresql.Node) bool {
		switch n.Status.State {
		case postgresql.Promoting, postgresql.Copying, postgresql.Rewinding:
			return true
		case postgresql.Waiting: // a sealed candidate replays its WAL
			return n.Score > 0 && n.Status.Sealed
		case postgresql.Connecting, postgresql.Streaming:
			return n.Status.Note == "" && !d.IsReady(n.Name)
		}
		return false
	})
}
