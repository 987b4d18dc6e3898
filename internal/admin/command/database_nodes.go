package command

import (
	"context"
	"fmt"

	"gpcs/internal/api/client"
)

// DatabaseNode returns the daemon through which a command reaches the PostgreSQL server of a node. The local node needs
// no token.
func DatabaseNode(ctx context.Context, env Env, node string) (*client.Target, error) {
	nodes, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	if targets, _ := nodes.Members([]string{node}, false); len(targets) > 0 {
		return targets[0], nil
	}
	if state, err := env.LocalState(ctx); err == nil && state.Node == node {
		return nodes.Peers.Local(), nil
	}
	return nil, fmt.Errorf("there is no token for it; see 'pcs host auth %s'", node)
}
