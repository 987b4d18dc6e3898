package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/node"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newNode() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "node", Summary: "Manage the attributes and modes of nodes."},
		newNodePacemakerStatus(),
	)
}

var _ = subcommand.FrontEnd(setNodeAttributes)

func setNodeAttributes(ctx context.Context, c *console.Call, r nodecmd.SetNodeAttributes) error {
	err := c.Execute(ctx, r)
	if errors.As(err, new(nodecmd.MissingAttributeError)) {
		return console.ExitError{Code: 2}
	}
	return err
}

var _ = subcommand.FrontEnd(showNodes)

func showNodes(ctx context.Context, c *console.Call, r nodecmd.ShowNodeValues) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	nodes := node.Read(doc, c.Clock())
	switch r.Format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(nodes))
		return nil
	case "cmd":
		c.Print(strings.Join(nodes.Commands(r.Utilization), ";\n"))
		return nil
	}
	if r.Utilization {
		c.Report(node.UtilizationWarning(doc)...)
	}
	if r.Node != "" && !nodes.Has(r.Node) && !slices.Contains(edit.KnownNodes(doc), r.Node) {
		return console.Fail("Unable to find a node: %s", r.Node)
	}
	c.PrintLines(nodes.Lines(r.Utilization, r.Node, r.Name))
	return nil
}
