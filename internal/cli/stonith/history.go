package stonith

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/helper/program"
)

func newHistory() *verb.Command {
	return verb.Group(verb.Spec{Use: "history", Summary: "Show and clear the fencing history."},
		newHistoryShow(), newHistoryCleanup(), newHistoryUpdate(),
	)
}

func newHistoryShow() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "show [<node>]",
		Summary:    "Show the fencing history of one node, or of all nodes.",
		Examples:   []string{"node2"},
		Permission: verb.Read,
		Default:    true,
		Run:        verb.With(oneNodeAtMost, historyShow),
	})
}

func newHistoryCleanup() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "cleanup [<node>]",
		Summary:    "Clear the fencing history of one node, or of all nodes.",
		Examples:   []string{"node2"},
		Permission: verb.Full,
		Run:        verb.With(oneNodeAtMost, historyCleanup),
	})
}

func newHistoryUpdate() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "update",
		Summary:    "Do nothing, because all nodes already share one fencing history.",
		Examples:   []string{""},
		Permission: verb.Read,
		Run:        verb.WithoutArgs(historyUpdate),
	})
}

// oneNodeAtMost reads the words after history's verbs.
func oneNodeAtMost(c *console.Call) (string, error) {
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
	fmt.Fprintln(c.Stdout, strings.Join(program.HistoryLines(doc, node), "\n"))
	return nil
}

func historyCleanup(ctx context.Context, c *console.Call, node string) error {
	return command.CleanFenceHistory{Node: node}.Run(ctx, c)
}

// historyUpdate has nothing to gather: all nodes hold the same history.
func historyUpdate(ctx context.Context, c *console.Call) error {
	if _, err := c.ReadCIB(ctx); err != nil {
		return err
	}
	fmt.Fprintln(c.Stderr, "gather fencing-history from all nodes")
	return nil
}
