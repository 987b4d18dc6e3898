package server

import (
	"context"

	"gpcs/internal/auth"
)

// Program runs gpcs on this node on behalf of a user. An error means that gpcs could not be run or was killed.
type Program func(ctx context.Context, run Invocation) (Output, error)

// Invocation is one run of gpcs.
type Invocation struct {
	User auth.User
	// Args are visible to every user of the node. Parameters belong in Stdin.
	Args  []string
	Stdin string
}

// Output is the result of an Invocation.
type Output struct {
	Stdout, Stderr string
	Code           int
}
