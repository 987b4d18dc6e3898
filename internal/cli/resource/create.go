package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/subcommand"
)

func newCreate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "create <resource id> [<standard>:[<provider>:]]<type> [<resource options>] [op <operation " +
			"action> <operation options> [<operation action> <operation options>]...] [meta <meta options>] " +
			"[clone [<clone id>] [<clone meta options>] | promotable [<clone id>] [<promotable meta " +
			"options>] | --group <group id> [--before <resource id> | --after <resource id>] | bundle " +
			"<bundle id>] [--disabled] [--agent-validation] [--no-default-ops] [--if-not-exists] [--wait[=n]]",
		Summary: "Create a resource.",
		Details: "The resource can be placed in a new clone, in a group or in a bundle. 'pcs resource describe' " +
			"lists the options of an agent.",
		Options: opt.List{
			opt.After.WithHelp("With --group, insert the resource after this member."),
			opt.Before.WithHelp("With --group, insert the resource before this member."),
			opt.Force.WithHelp("Allow an agent that is not installed, and options that fail validation."),
			opt.Future.WithHelp("Use the newer syntax, in which 'meta' precedes clone options, and 'group <id> [before <id>, " +
				"or after <id>]' replaces --group."),
			opt.Group.WithHelp("Add the resource to this group. The group is created if necessary."),
			opt.File, opt.AgentValidation, opt.Disabled, opt.IfNotExists, opt.NoDefaultOps,
			opt.Wait,
		},
		Examples: []string{
			"vip ocf:heartbeat:IPaddr2 ip=192.0.2.100 cidr_netmask=24 op monitor interval=10s",
			"web systemd:nginx --group frontend",
		},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Form:       func(c *console.Call) subcommand.Form { return new(createArgs).form(c) },
		FormAt:     2,
		Run:        subcommand.AtLeast(2, create),
	})
}

func create(ctx context.Context, c *console.Call) error {
	r, err := parseCreateArgs(c)
	if err != nil {
		return err
	}
	wait, err := c.ResourceWaitOption()
	if err != nil {
		return err
	}
	return command.CreateResource{Resource: r, AgentName: c.Args[1], Validation: command.ValidationFor(c.Has("--agent-validation")), Wait: wait}.Run(ctx, c)
}

// createArgs accumulates the parsed arguments of "pcs resource create".
type createArgs struct {
	resource.New
	parentCount int // number of groups, clones and bundles requested; at most one is valid
}

// parseCreateArgs parses the command line of "pcs resource create".
func parseCreateArgs(c *console.Call) (resource.New, error) {
	w := &createArgs{New: NewPrimitive(c)}
	dashes := ""
	if !c.Has("--future") {
		dashes = "--"
		if err := w.groupOptions(c); err != nil {
			return w.New, err
		}
	}
	err := w.form(c).Read(c.Args[2:])
	switch {
	case err != nil:
	case w.parentCount > 1:
		err = console.Fail("you can specify only one of clone, promotable, bundle or %sgroup", dashes)
	case w.Clone != nil && w.Clone.Promotable && slices.Contains(w.Clone.Meta.Names(), "promotable"):
		err = console.Fail("you cannot specify both promotable option and promotable keyword")
	case dashes != "" && c.Has("--before") && c.Has("--after"):
		err = errBeforeAndAfter
	}
	return w.New, err
}

const errBeforeAndAfter = console.MessageError("you cannot specify both --before and --after")

// form returns the syntax of the arguments that follow the resource ID and the agent. It is the deprecated syntax by
// default, and the newer syntax with --future.
func (w *createArgs) form(c *console.Call) subcommand.Form {
	if c.Has("--future") {
		return append(PrimitiveForm(&w.New), w.group(), w.futureClone("clone"), w.futureClone("promotable"),
			w.bundle(true, rejectedKeyword("meta", "meta options", "bundle"), rejectedKeyword("op", "op settings", "bundle")))
	}
	const removed = "this will be removed and %s will have to be specified before '%s'"
	return append(subcommand.Form{w.clone(c, "clone"), w.clone(c, "promotable"),
		w.bundle(false, misplacedKeyword(c, "bundle", "meta", "meta options", fmt.Sprintf(removed, "meta options", "bundle")),
			misplacedKeyword(c, "bundle", "op", "operations", fmt.Sprintf(removed, "operations", "bundle"))),
	}, PrimitiveForm(&w.New)...)
}

// groupOptions parses --group, --before and --after, and warns that keywords will replace these options.
func (w *createArgs) groupOptions(c *console.Call) error {
	group, grouped := c.Value("--group")
	m := resource.GroupPosition{Group: group}
	for _, option := range []string{"--group", "--before", "--after"} {
		value, given := c.Value(option)
		switch {
		case !given:
			continue
		case !grouped:
			return console.Fail("you cannot use %s without --group", option)
		case option != "--group":
			m.Adjacent, m.After = value, option == "--after"
		}
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Using '"+option+"' is deprecated and will be replaced with '"+
			strings.TrimPrefix(option, "--")+"' in a future release. Specify --future to switch to the future behavior."))
	}
	if grouped {
		w.Group = &m
		w.parentCount++
	}
	return nil
}

// group returns the parser for the "group" keyword of the --future syntax, which selects a group and a position in it.
func (w *createArgs) group() subcommand.Keyword {
	var m resource.GroupPosition
	position := func(name string) subcommand.Keyword {
		return subcommand.Keyword{Name: name, Takes: "resource id", Read: func(s *subcommand.Clause) error {
			if m.Adjacent != "" {
				return console.Fail("you cannot specify both before and after")
			}
			m.After = name == "after"
			return subcommand.One(&m.Adjacent, "You have to specify exactly one resource after '"+name+"'")(s)
		}}
	}
	return subcommand.Keyword{Name: "group", Takes: "group id", Once: true, Then: subcommand.Form{
		rejectedKeyword("meta", "meta options", "group"), rejectedKeyword("op", "op settings", "group"),
		{Read: func(s *subcommand.Clause) error {
			w.Group = &m
			w.parentCount++
			return subcommand.One(&m.Group, "You have to specify exactly one group after 'group'")(s)
		}},
		position("after"), position("before"),
	}}
}

// bundle returns the parser for the "bundle" keyword, which selects the bundle that will contain the resource.
func (w *createArgs) bundle(once bool, then ...subcommand.Keyword) subcommand.Keyword {
	return subcommand.Keyword{Name: "bundle", Takes: "bundle id", Once: once, Then: append(then, subcommand.Keyword{Read: func(s *subcommand.Clause) error {
		w.Bundle = new(string)
		w.parentCount++
		return subcommand.One(w.Bundle, "you have to specify exactly one bundle")(s)
	}})}
}

// clone returns the parser for "clone" or "promotable" in the deprecated syntax. As in pcs, "op" and "meta" after this
// keyword apply to the resource, not to its clone.
func (w *createArgs) clone(c *console.Call, kind string) subcommand.Keyword {
	var options []string
	clone := resource.Clone{Promotable: kind == "promotable"}
	return subcommand.Keyword{Name: kind, Then: subcommand.Form{
		{Read: func(s *subcommand.Clause) error {
			if clone.ID, options = cutCloneID(s.Args); len(options) > 0 {
				c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "Configuring "+kind+" meta attributes without specifying the 'meta' keyword after the '"+
					kind+"' keyword is deprecated and will be removed in a future release. Specify --future to switch to the future behavior."))
			}
			w.Clone = &clone
			w.parentCount++
			return nil
		}},
		misplacedKeyword(c, kind, "op", "operations", "this will be removed and operations will have to be specified before '"+kind+"'"),
		misplacedKeyword(c, kind, "meta", "meta attributes", "this will define meta attributes for the "+kind),
		{Read: func(*subcommand.Clause) (err error) {
			clone.Meta, err = subcommand.ParsePairs(options)
			return err
		}},
	}}
}

// misplacedKeyword returns a keyword that applies to the base resource although it follows a clone or a bundle. Using
// it prints a deprecation warning.
func misplacedKeyword(c *console.Call, after, keyword, what, future string) subcommand.Keyword {
	return subcommand.Keyword{Name: keyword, Outer: true, Read: func(*subcommand.Clause) error {
		c.Report(report.NewDeprecation("DEPRECATED_SYNTAX", "Specifying '"+keyword+"' after '"+after+"' now defines "+what+
			" for the base resource. In a future release, "+future+". Specify --future to switch to the future behavior."))
		return nil
	}}
}

// futureClone returns the parser for the "clone" or "promotable" keyword of the --future syntax.
func (w *createArgs) futureClone(kind string) subcommand.Keyword {
	clone := resource.Clone{Promotable: kind == "promotable"}
	return subcommand.Keyword{Name: kind, Once: true, Then: subcommand.Form{
		{Read: func(s *subcommand.Clause) error {
			var options []string
			if clone.ID, options = cutCloneID(s.Args); len(options) > 0 {
				return console.Fail("Specifying instance attributes for a %s is not supported. Use 'meta' after '%s' if you want to specify "+
					"meta attributes.", kind, kind)
			}
			w.Clone = &clone
			w.parentCount++
			return nil
		}},
		rejectedKeyword("op", "op settings", kind),
		{Name: "meta", Takes: "meta options...", Read: subcommand.Pairs(&clone.Meta)},
	}}
}

// rejectedKeyword returns a keyword that causes an error after a group, clone or bundle, because it is valid only for
// the base resource.
func rejectedKeyword(keyword, what, kind string) subcommand.Keyword {
	return subcommand.Keyword{Name: keyword, Read: func(*subcommand.Clause) error {
		return console.Fail("%s must be defined on the base resource, not the %s", what, kind)
	}}
}
