package command

import (
	"context"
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
