package resource

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// NewDescription returns the subcommand "description". group is "resource" or "stonith", and example is the ID to use
// in the help text.
func NewDescription(group, example string) *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "description <" + group + " id> [<text>]",
		Summary:    "Show or set the description.",
		Details:    "An empty string removes the description. Put '--' before a description that starts with a dash.",
		Options:    opt.List{opt.File},
		Examples:   []string{example + " 'Managed by the storage team'"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        Description,
	})
}

// Description prints or sets the description of a CIB element.
func Description(ctx context.Context, c *console.Call) error {
	switch len(c.Args) {
	case 1:
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		text, bad := edit.Description(doc, c.Args[0])
		if bad != nil {
			return c.Conclude(bad)
		}
		c.Print(text)
		return nil
	case 2:
		return c.Execute(ctx, command.SetDescription{ID: c.Args[0], Text: c.Args[1]})
	}
	return console.ErrUsage
}
