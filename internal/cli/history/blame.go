package history

import (
	"cmp"
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history"
)

func newBlame() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "blame",
		Usage:   "[<id> | <node> | property <name>] [--output-format text|json]",
		Summary: "Show who last set each option, when, and with which command.",
		Details: "Name a CIB element, a node or a property. The default is the whole configuration. " +
			"The JSON output also has each command's --reason.",
		Syntax:     command.Options(opt.File, opt.TextOrJSON),
		Examples:   []string{"db", "property stonith-enabled"},
		Permission: auth.Super,
		ReadOnly:   true,
		Plan:       command.PlanCIB,
		NotInPcs:   true,
	}, subcommand.AtMost(2, blame))
}

func blame(ctx context.Context, c *console.Call) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	CatchUp(ctx, c)
	c.ReadOnly = true
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	doc = redact.FromCIB(doc, c.Agents().PrivateParameters).Document(doc)
	e := doc.Configuration()
	switch {
	case len(c.Args) == 2 && c.Args[0] == "property":
		if e = findProperty(doc, c.Args[1]); e == nil {
			return console.Fail("cluster property '%s' is not set", c.Args[1])
		}
	case len(c.Args) == 2:
		return console.ErrUsage
	case len(c.Args) == 1:
		if e = cmp.Or(cib.ByID(doc, c.Args[0]), findNode(doc, c.Args[0])); e == nil {
			return console.Fail("the configuration has no element with the ID '%s'", c.Args[0])
		}
	}
	h, err := readAll(c, history.Change)
	if err != nil {
		return err
	}
	list := h.Blame(e)
	if format == "json" {
		return PrintJSON(c, list)
	}
	c.PrintLines(history.BlameLines(&h, list, c.Clock(), console.Columns(c.Stdout)))
	return nil
}

// findProperty returns the first nvpair element of the named cluster property, or nil if the property is not set.
func findProperty(doc *cib.Document, name string) *cib.Element {
	for _, set := range cib.PropertySets(doc) {
		for _, pair := range cib.Pairs(set) {
			if cib.Name(pair) == name {
				return pair
			}
		}
	}
	return nil
}

// findNode returns the element of the node with the given name, or nil.
func findNode(doc *cib.Document, name string) *cib.Element {
	for _, node := range cib.Nodes(doc) {
		if cib.NodeName(node) == name {
			return node
		}
	}
	return nil
}
