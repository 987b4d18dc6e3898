package actions

import (
	"context"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/base/paths"
)

// FindServer returns the server that the agent would operate for a resource. It changes nothing.
func FindServer(ctx context.Context, root paths.Root, resource string,
	params postgresql.Params) (*server.Server, error) {
	if err := params.CheckPaths(); err != nil {
		return nil, err
	}
	environment := map[string]string{"OCF_RESOURCE_INSTANCE": resource}
	c := Call{Root: root, Getenv: func(name string) string { return environment[name] }, host: linuxHost{root}}
	i, err := openInstance(ctx, c, params)
	if err != nil {
		return nil, err
	}
	return i.newServer(), nil
}
