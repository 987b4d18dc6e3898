package resource

import (
	"context"

	"gpcs/internal/admin/edit"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

// NewDescription is the verb for descriptions of resources or fence devices.
func NewDescription(noun, example string) *verb.Command {
	return verb.New(verb.Spec{
		Use:        "description <" + noun + " id> [<text>]",
		Summary:    "Show or set the description.",
		Details:    "An empty text removes the description. Put '--' before a text that starts with a dash.",
		Options:    opt.List{opt.File},
		Examples:   []string{example + " 'Managed by the storage team'"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        Description,
	})
}

// Description shows the description of an element, or sets it.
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
		return c.EditCIB(ctx, func(doc *cib.Document) report.List { return edit.SetDescription(doc, c.Args[0], c.Args[1]) })
	}
	return console.ErrUsage
}
