package resource

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newClone() *subcommand.Command {
	return newCloneCommand("clone", "Run a resource or a group on several nodes at once.", false)
}

func newCloneCommand(name, summary string, promotable bool) *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     name + " <resource id | group id> [<clone id>] [meta <clone meta options>] [--wait[=n]]",
		Summary: summary,
		Details: "The clone ID defaults to the resource ID followed by '-clone'.",
		Options: opt.List{
			opt.Force.WithHelp("Allow meta attributes that the agent does not support."),
			opt.File, opt.IfNotExists, opt.Wait,
		},
		Examples:   []string{"db meta clone-max=2"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       func(*console.Call) subcommand.Form { return cloneForm(new(resource.Clone), new(bool)) },
		FormAt:     1,
		Run:        subcommand.AtLeast(1, func(ctx context.Context, c *console.Call) error { return cloneResource(ctx, c, promotable) }),
	})
}

func cloneResource(ctx context.Context, c *console.Call, promotable bool) error {
	r := command.CloneResource{ID: c.Args[0], Clone: resource.Clone{Promotable: promotable}, Force: c.Has("--force"),
		IfMissing: c.Has(console.IfNotExists)}
	bare := false // true if meta attributes are given without the keyword "meta"
	syntaxErr := cloneForm(&r.Clone, &bare).Read(c.Args[1:])
	var err error
	if r.Wait, err = c.ResourceWaitOption(); err != nil {
		return err
	}
	if bare || syntaxErr != nil { // pcs reports an unsuitable resource before a syntax error
		doc, err := c.ReadCIB(ctx)
		if err != nil {
			return err
		}
		if out := resource.Cloneable(doc, r.ID); out.Failed() && !r.IfMissing {
			return c.Conclude(out)
		}
	}
	if bare {
		c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "configuring meta attributes without specifying the 'meta' "+
			"keyword is deprecated and will be removed in a future release"))
	}
	if syntaxErr != nil {
		return syntaxErr
	}
	return r.Run(ctx, c)
}

// cloneForm returns the syntax of the arguments that follow the ID of the resource to clone. Parsing fills in clone,
// and sets *bare if meta attributes are given without the keyword "meta".
func cloneForm(clone *resource.Clone, bare *bool) subcommand.Form {
	return subcommand.Form{
		{Name: "op", Read: func(*subcommand.Clause) error {
			return console.Fail("op settings must be changed on base resource, not the clone")
		}},
		{Read: func(s *subcommand.Clause) (err error) {
			var options []string
			clone.ID, options = cutCloneID(s.Args)
			*bare = len(options) > 0
			if meta := s.After("meta"); meta != nil {
				options = append(options, meta.Args...)
			}
			clone.Meta, err = subcommand.ParsePairs(options)
			return err
		}},
		{Name: "meta", Takes: "meta options..."},
	}
}

// cutCloneID splits off the optional clone ID that precedes the options of a clone.
func cutCloneID(args []string) (string, []string) {
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		return args[0], args[1:]
	}
	return "", args
}
