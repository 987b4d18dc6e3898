package constraint

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
)

func addRule(ctx context.Context, c *console.Call) error {
	options, expression, err := command.ParseRule(c.Input(), c.Args[1:])
	if err != nil {
		return err
	}
	return c.Execute(ctx,
		command.AddRule{Constraint: c.Args[0], Options: options, Expression: expression, Force: c.Has("--force")})
}
