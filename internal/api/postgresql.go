package api

import "time"

// The routes that "pcs postgresql create" calls on each node: POST DatabaseRequest -> postgresql.Installation.
const (
	PathDatabaseInspect = "/api/gpcs/v1/postgresql/inspect"
	PathDatabasePrepare = "/api/gpcs/v1/postgresql/prepare"
)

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
}
