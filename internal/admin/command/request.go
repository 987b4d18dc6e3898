package command

import (
	"context"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/paths"
)

// Request is a value of a request type. Most are a Change or a Query. The others only hold the parsed arguments of a
// command that prompts or prints, and a front end in package cli runs them. A Job can carry every declared type.
type Request any

// Change is a request that changes the cluster.
type Change interface {
	Run(context.Context, Env) error
}

// NodeChange is a Change that acts on nodes. It can be previewed while the cluster is stopped.
type NodeChange interface {
	Change
	// AffectsResources reports whether a preview should show the effect on resources if the CIB is available.
	AffectsResources() bool
}

// Query is a request that returns a result and cannot be previewed.
type Query interface {
	Query(context.Context, Env) (any, error)
}

// DaemonCall is a request that gpcsd runs itself, as root, because it uses only local files and agents.
type DaemonCall interface {
	// Call returns the result. A result of the type report.List is sent as reports instead.
	Call(context.Context, paths.Root) (any, error)
}

// DaemonRollout is a request for several nodes that gpcsd can run itself. gpcsd can then send each report as it
// arrives, and roll back if the request is cancelled.
type DaemonRollout interface {
	PlanRollout(context.Context, *rollout.Env) (*rollout.Plan, error)
}

// Prechecked is a DaemonRollout with a query that must first succeed in a worker. Only a worker can read the CIB as the
// caller.
type Prechecked interface {
	DaemonRollout
	Precheck() Query
}
