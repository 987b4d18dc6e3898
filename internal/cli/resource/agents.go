package resource

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
)

func newAgents() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "agents [standard[:provider]]",
		Summary:    "List the installed resource agents, optionally of one standard or provider.",
		Examples:   []string{"ocf:heartbeat"},
		Permission: verb.Anyone,
		Run:        verb.AtMost(1, listTypes),
	})
}

func listTypes(_ context.Context, c *console.Call) error {
	of := ""
	if len(c.Args) == 1 {
		of = c.Args[0]
	}
	var types []string
	for _, n := range c.Agents().Resources() {
		if of == "" || n.Standard == of || n.Standard+":"+n.Provider == of {
			types = append(types, n.Type)
		}
	}
	if len(types) == 0 {
		suffix := ""
		if of != "" {
			suffix = " for " + of
		}
		return console.Fail("No agents found%s", suffix)
	}
	slices.SortFunc(types, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	c.PrintLines(types)
	return nil
}
