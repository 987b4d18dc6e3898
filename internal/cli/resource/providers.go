package resource

import (
	"context"

	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newProviders() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "providers",
		Summary:    "List the installed OCF providers.",
		Examples:   []string{""},
		Permission: verb.Anyone,
		Run: verb.WithoutArgs(func(_ context.Context, c *console.Call) error {
			providers := c.Agents().Providers()
			if len(providers) == 0 {
				return console.Fail("No ocf providers")
			}
			c.PrintLines(providers)
			return nil
		}),
	})
}
