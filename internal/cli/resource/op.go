package resource

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newOp() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "op", Summary: "Manage the operations of resources."},
		append(OpCommands(false), NewDefaults(defaults.Operations))...,
	)
}

// OpCommands returns the subcommands of "op" for resources or, if stonith is true, for fence devices.
func OpCommands(stonith bool) []*subcommand.Command {
	remove := func(ctx context.Context, c *console.Call) error { return deleteOperation(ctx, c, stonith) }
	example := "web"
	if stonith {
		example = "fence-node1"
	}
	return []*subcommand.Command{
		subcommand.New(subcommand.Spec{
			Use:     "add <resource id> <operation action> [operation properties]",
			Summary: "Add an operation, such as a recurring monitor.",
			Options: opt.List{
				opt.Force.WithHelp("Allow a second operation with the same action and role."),
				opt.File, opt.IfNotExists,
			},
			Examples:   []string{example + " monitor interval=30s timeout=20s"},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        func(ctx context.Context, c *console.Call) error { return addOperation(ctx, c, stonith) },
		}),
		subcommand.New(subcommand.Spec{
			Use:        "delete <operation id> | <resource id> <operation action> [<operation properties>...]",
			Synonym:    "remove",
			Summary:    "Delete operations by ID or by action.",
			Details:    "If properties are given, delete only the operation that has exactly these properties.",
			Options:    opt.List{opt.File},
			Examples:   []string{example + " monitor interval=30s timeout=20s"},
			Permission: subcommand.Write,
			Plan:       subcommand.PlanCIB,
			Run:        subcommand.AtLeast(1, remove),
		}),
	}
}

func addOperation(ctx context.Context, c *console.Call, stonith bool) error {
	if stonith && len(c.Args) > 0 {
		if err := command.CheckKind(ctx, c, c.Args[:1], true, "op add"); err != nil {
			return err
		}
	}
	if len(c.Args) < 2 {
		return console.ErrUsage
	}
	if strings.Contains(c.Args[1], "=") {
		return console.Fail("%s does not appear to be a valid operation action", c.Args[1])
	}
	// As in pcs, arguments that are not name=value pairs are ignored.
	options := slices.DeleteFunc(slices.Clone(c.Args[2:]), func(w string) bool { return !strings.Contains(w, "=") })
	op, err := operationPairs(c, c.Args[1], options)
	if err != nil {
		return err
	}
	return command.AddOperation{ID: c.Args[0], Operation: op, Stonith: stonith, Force: c.Has("--force")}.Run(ctx, c)
}

func deleteOperation(ctx context.Context, c *console.Call, stonith bool) error {
	r := command.RemoveOperation{ID: c.Args[0], Stonith: stonith}
	if len(c.Args) > 1 {
		r.Action, r.Options = c.Args[1], c.Args[2:]
	}
	return r.Run(ctx, c)
}
