package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/node"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newNode() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "node", Summary: "Manage the attributes and modes of nodes."},
		newNodeAttribute(), newNodeUtilization(),
		newNodePacemakerStatus(),
	)
}

func newNodeAttribute() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "attribute [[<node>] [--name <name>] | <node> <name>=<value>...]",
		Summary: "Show or set node attributes.",
		Details: "An empty value removes an attribute.",
		Options: opt.List{
			opt.Force.WithHelp("Do not fail if an attribute to remove does not exist."),
			opt.Name.WithHelp("Show only this attribute."),
			opt.File, opt.OutputFormat,
		},
		Examples:   []string{"node1 rack=2", "--name rack"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        nodeAttribute,
	})
}

func newNodeUtilization() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "utilization [[<node>] [--name <name>] | <node> <name>=<value>...]",
		Summary: "Show or set the capacity that nodes provide to resources.",
		Details: "Values are integers. An empty value removes an attribute.",
		Options: opt.List{
			opt.Name.WithHelp("Show only this attribute."),
			opt.File, opt.Force.Ignored(), opt.OutputFormat,
		},
		Examples:   []string{"node1 cpu=8 memory=16384"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        nodeUtilization,
	})
}

// nodeQuery parses the arguments of "node attribute" and "node utilization". node and name filter what is shown. set is
// true if the command sets values instead of showing them.
func nodeQuery(c *console.Call) (node, name, format string, set bool, err error) {
	if format, err = c.OutputFormat(); err != nil {
		return "", "", "", false, err
	}
	name, named := c.Value("--name")
	if len(c.Args) > 0 {
		node = c.Args[0]
	}
	set = len(c.Args) > 1
	switch {
	case set && named:
		err = console.ErrUsage
	case format == "text" && !(set && c.Has("--output-format")):
	case set:
		err = console.ErrUsage
	case named || node != "":
		err = console.Fail("filtering is not supported with --output-format=cmd|json")
	}
	return node, name, format, set, err
}

func nodeAttribute(ctx context.Context, c *console.Call) error {
	node, name, format, set, err := nodeQuery(c)
	if err != nil {
		return err
	}
	if !set {
		return showNodes(ctx, c, node, name, format, false)
	}
	values, err := grammar.ParsePairs(c.Args[1:])
	if err != nil {
		return err
	}
	err = c.Execute(ctx, command.SetNodeAttributes{Node: node, Values: values, AllowMissing: c.Has("--force")})
	if errors.As(err, new(command.MissingAttributeError)) {
		return console.ExitError{Code: 2}
	}
	return err
}

func nodeUtilization(ctx context.Context, c *console.Call) error {
	nodeName, name, format, set, err := nodeQuery(c)
	if err != nil {
		return err
	}
	if !set {
		return showNodes(ctx, c, nodeName, name, format, true)
	}
	values, syntaxErr := grammar.ParsePairs(c.Args[1:])
	if syntaxErr == nil {
		return c.Execute(ctx, command.SetNodeUtilization{Node: nodeName, Values: values})
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	c.Report(node.UtilizationWarning(doc)...) // pcs prints this warning before the syntax error
	return syntaxErr
}

func showNodes(ctx context.Context, c *console.Call, nodeName, name, format string, utilization bool) error {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	nodes := node.Read(doc, c.Clock())
	switch format {
	case "json":
		fmt.Fprintln(c.Stdout, edit.JSONLine(nodes))
		return nil
	case "cmd":
		c.Print(strings.Join(nodes.Commands(utilization), ";\n"))
		return nil
	}
	if utilization {
		c.Report(node.UtilizationWarning(doc)...)
	}
	if nodeName != "" && !nodes.Has(nodeName) && !slices.Contains(edit.KnownNodes(doc), nodeName) {
		return console.Fail("Unable to find a node: %s", nodeName)
	}
	c.PrintLines(nodes.Lines(utilization, nodeName, name))
	return nil
}
