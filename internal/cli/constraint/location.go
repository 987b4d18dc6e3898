package constraint

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newLocation() *subcommand.Command {
	show := showConstraints("location")
	return subcommand.Declared("constraint location",
		subcommand.New(command.Descriptor{
			Name:       "constraint location config",
			Usage:      "[resources [<resource>...] | nodes [<node>...]]",
			Summary:    "Show location constraints, optionally grouped by resource or by node.",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Examples:   []string{"", "nodes node1"},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, locationConfig(show)),
		subcommand.New(command.Descriptor{
			Name:       "constraint location show",
			ReplacedBy: "constraint location config",
			Syntax:     command.Options(constraintcmd.ShowConstraintsOptions...),
			Permission: auth.Read,
			Plan:       command.PlanCIB,
		}, locationConfig(show)),
	)
}

var (
	_ = subcommand.FrontEnd(createLocation[constraintcmd.PreferNodes])
	_ = subcommand.FrontEnd(createLocation[constraintcmd.AddLocationRule])
)

func createLocation[R command.Change](ctx context.Context, c *console.Call, r R) error {
	c.Args = c.Args[2:] // --if-not-exists must not treat the resource as an element that the command creates
	return c.Execute(ctx, r)
}

// locationConfig returns the handler of "pcs constraint location config". Without arguments the handler calls show.
// Otherwise, it groups the constraints by resource or by node.
func locationConfig(show subcommand.Handler) subcommand.Handler {
	return func(ctx context.Context, c *console.Call) error {
		if len(c.Args) == 0 {
			return show(ctx, c)
		}
		by := c.Args[0]
		if by != "resources" && by != "nodes" {
			return console.Fail("Unknown keyword '%s'. Allowed keywords: 'nodes', 'resources'", by)
		}
		if format, err := c.OutputFormat(); err != nil {
			return err
		} else if format != "text" {
			return console.Fail("Output formats other than 'text' are not supported together with grouping and filtering by nodes or resources")
		}
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		list := constraint.ReadConstraints(doc, c.Clock())
		if !c.Has("--all") {
			list = list.WithoutExpired()
		}
		var lines []string
		if by == "nodes" {
			if list.HaveRules(c.Args[1:]) {
				c.Report(report.NewWarning("RULES_NOT_SHOWN", "Constraints with rules are not displayed."))
			}
			lines = list.LocationsByNode(c.Args[1:], c.Has("--full"))
		} else {
			var targets []constraint.Target
			for _, arg := range c.Args[1:] {
				target, err := constraintcmd.ParseLocationTarget(arg)
				if err != nil {
					return err
				}
				targets = append(targets, target)
			}
			lines = list.LocationsByResource(targets, c.Has("--full"))
		}
		c.Print(strings.Join(lines, "\n"))
		return nil
	}
}
