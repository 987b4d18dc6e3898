package stonith

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/fencing"
)

func newHistory() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "stonith history", Summary: "Show and clear the fencing history."},
		newHistoryShow(), newHistoryUpdate(),
	)
}

func newHistoryShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith history show",
		Usage:      "[<node>]",
		Summary:    "Show the fencing history of one node, or of all nodes.",
		Examples:   []string{"node2"},
		Permission: auth.Read,
		Default:    true,
	}, subcommand.With(optionalNode, historyShow))
}

func newHistoryUpdate() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith history update",
		Summary:    "Do nothing, because all nodes already share one fencing history.",
		Examples:   []string{""},
		Permission: auth.Read,
	}, subcommand.WithoutArgs(historyUpdate))
}

// optionalNode returns the node argument of a history subcommand, or "" if there is none.
func optionalNode(c *console.Call) (string, error) {
	switch len(c.Args) {
	case 0:
		return "", nil
	case 1:
		return c.Args[0], nil
	}
	return "", console.ErrUsage
}

func historyShow(ctx context.Context, c *console.Call, node string) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, strings.Join(fencing.HistoryLines(doc, node), "\n"))
	return nil
}

// historyUpdate implements "pcs stonith history update". It only checks that the CIB is readable, because all nodes
// already have the same history.
func historyUpdate(ctx context.Context, c *console.Call) error {
	if _, err := c.ReadCIB(ctx); err != nil {
		return err
	}
	fmt.Fprintln(c.Stderr, "gather fencing-history from all nodes")
	return nil
}
