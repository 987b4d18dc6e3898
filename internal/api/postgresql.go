package api

import "time"

// The routes that "pcs postgresql create" and "adopt" call on each node: POST DatabaseRequest -> postgresql.Installation.
const (
	PathDatabaseInspect = "/api/gpcs/v1/postgresql/inspect"
	PathDatabasePrepare = "/api/gpcs/v1/postgresql/prepare"
)

// PathDatabaseCheckpoint is called on the primary's node before a switchover: POST DatabaseRequest ->
// postgresql.Installation. Its timeout is DatabaseInspectTimeout.
const PathDatabaseCheckpoint = "/api/gpcs/v1/postgresql/checkpoint"

// The timeouts of those routes. A preparation includes the shutdown of a server.
const (
	DatabaseInspectTimeout = time.Minute
	DatabasePrepareTimeout = 7 * time.Minute
)

// DatabaseRequest selects the PostgreSQL server that a resource with these parameters would manage.
type DatabaseRequest struct {
	Resource string `json:"resource"`
	PGData   string `json:"pgdata,omitempty"`
	BinDir   string `json:"bindir,omitempty"`
	User     string `json:"system_user,omitempty"`
	// MoveAside makes a preparation rename the data directory, provided that it still has the identifier System.
	MoveAside bool   `json:"move_aside,omitempty"`
	System    string `json:"system,omitempty"`

	// Existing is true if the resource exists and is stopped. A preparation then first stores the node's copy of the record.
	Existing bool `json:"existing,omitempty"`
	// Step is postgresql.ActionRecover or ActionAdopt, and replaces the preparation. It needs Existing. Timeline and Generation
	// are its parameters.
	Step       string `json:"step,omitempty"`
	Timeline   uint32 `json:"timeline,omitempty"`
	Generation int64  `json:"generation,omitempty"`
}

// PathDatabaseRelease is called on each node after a stopped database has been deleted: POST client.ReleaseRequest ->
// postgresql.Release. Its timeout is DatabaseInspectTimeout.
const PathDatabaseRelease = "/api/gpcs/v1/postgresql/release"
