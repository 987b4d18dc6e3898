package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newProviders() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "providers",
		Summary:    "List the installed OCF providers.",
		Examples:   []string{""},
		Permission: verb.Anyone,
		Run:        verb.WithoutArgs(func(ctx context.Context, c *console.Call) error { return printQuery(ctx, c, command.ListProviders{}) }),
	})
}
