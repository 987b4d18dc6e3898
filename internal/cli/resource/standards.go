package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newStandards() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "standards",
		Summary:    "List the supported resource agent standards.",
		Examples:   []string{""},
		Permission: verb.Anyone,
		Run:        verb.WithoutArgs(func(ctx context.Context, c *console.Call) error { return printQuery(ctx, c, command.ListStandards{}) }),
	})
}
