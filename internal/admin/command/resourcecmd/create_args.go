package resourcecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/resource"
)

// CreateArgs parses the arguments of "pcs resource create".
type CreateArgs struct {
	*resource.New
	parentCount int // number of groups, clones and bundles requested; at most one is valid
}

const errBeforeAndAfter = grammar.MessageError("you cannot specify both --before and --after")

// form returns the syntax of the arguments that follow the resource ID and the agent. It is the deprecated syntax by
// default, and the newer syntax with --future.
func (w *CreateArgs) form(in *command.Input) grammar.Form {
	if in.Has("--future") {
		return append(primitiveForm(w.New), w.group(), w.futureClone("clone"), w.futureClone("promotable"),
			w.bundle(true, rejectedKeyword("meta", "meta options", "bundle"), rejectedKeyword("op", "op settings", "bundle")))
	}
	const removed = "this will be removed and %s will have to be specified before '%s'"
	return append(grammar.Form{w.clone(in, "clone"), w.clone(in, "promotable"),
		w.bundle(false, misplacedKeyword(in, "bundle", "meta", "meta options",
			fmt.Sprintf(removed, "meta options", "bundle")),
			misplacedKeyword(in, "bundle", "op", "operations", fmt.Sprintf(removed, "operations", "bundle"))),
	}, primitiveForm(w.New)...)
}

// groupOptions parses --group, --before and --after, and warns that keywords will replace these options.
func (w *CreateArgs) groupOptions(in *command.Input) error {
	group, grouped := in.Value("--group")
	m := resource.GroupPosition{Group: group}
	for _, option := range []string{"--group", "--before", "--after"} {
		value, given := in.Value(option)
		switch {
		case !given:
			continue
		case !grouped:
			return grammar.Fail("you cannot use %s without --group", option)
		case option != "--group":
			m.Adjacent, m.After = value, option == "--after"
		}
		in.Deprecated("DEPRECATED_OPTION", "Using '"+option+"' is deprecated and will be replaced with '"+
			strings.TrimPrefix(option, "--")+"' in a future release. Specify --future to switch to the future behavior.")
	}
	if grouped {
		w.Group = &m
		w.parentCount++
	}
	return nil
}

// group returns the parser for the "group" keyword of the --future syntax, which selects a group and a position in it.
func (w *CreateArgs) group() grammar.Keyword {
	var m resource.GroupPosition
	position := func(name string) grammar.Keyword {
		return grammar.Keyword{Name: name, Takes: "resource id", Read: func(s *grammar.Clause) error {
			if m.Adjacent != "" {
				return grammar.Fail("you cannot specify both before and after")
			}
			m.After = name == "after"
			return grammar.One(&m.Adjacent, "You have to specify exactly one resource after '"+name+"'")(s)
		}}
	}
	return grammar.Keyword{Name: "group", Takes: "group id", Once: true, Then: grammar.Form{
		rejectedKeyword("meta", "meta options", "group"), rejectedKeyword("op", "op settings", "group"),
		{Read: func(s *grammar.Clause) error {
			w.Group = &m
			w.parentCount++
			return grammar.One(&m.Group, "You have to specify exactly one group after 'group'")(s)
		}},
		position("after"), position("before"),
	}}
}

// bundle returns the parser for the "bundle" keyword, which selects the bundle that will contain the resource.
func (w *CreateArgs) bundle(once bool, then ...grammar.Keyword) grammar.Keyword {
	return grammar.Keyword{Name: "bundle", Takes: "bundle id", Once: once,
		Then: append(then, grammar.Keyword{Read: func(s *grammar.Clause) error {
			w.Bundle = new(string)
			w.parentCount++
			return grammar.One(w.Bundle, "you have to specify exactly one bundle")(s)
		}})}
}

// clone returns the parser for "clone" or "promotable" in the deprecated syntax. As in pcs, "op" and "meta" after this
// keyword apply to the resource, not to its clone.
func (w *CreateArgs) clone(in *command.Input, kind string) grammar.Keyword {
	var options []string
	clone := resource.Clone{Promotable: kind == "promotable"}
	return grammar.Keyword{Name: kind, Then: grammar.Form{
		{Read: func(s *grammar.Clause) error {
			if clone.ID, options = cutCloneID(s.Args); len(options) > 0 {
				in.Deprecated("DEPRECATED_SYNTAX", "Configuring "+kind+" meta attributes without specifying the 'meta' keyword after the '"+
					kind+"' keyword is deprecated and will be removed in a future release. Specify --future to switch to the future behavior.")
			}
			w.Clone = &clone
			w.parentCount++
			return nil
		}},
		misplacedKeyword(in, kind, "op", "operations",
			"this will be removed and operations will have to be specified before '"+kind+"'"),
		misplacedKeyword(in, kind, "meta", "meta attributes", "this will define meta attributes for the "+kind),
		{Read: func(*grammar.Clause) (err error) {
			clone.Meta, err = grammar.ParsePairs(options)
			return err
		}},
	}}
}

// misplacedKeyword returns a keyword that applies to the base resource although it follows a clone or a bundle. Using
// it prints a deprecation warning.
func misplacedKeyword(in *command.Input, after, keyword, what, future string) grammar.Keyword {
	return grammar.Keyword{Name: keyword, Outer: true, Read: func(*grammar.Clause) error {
		in.Deprecated("DEPRECATED_SYNTAX", "Specifying '"+keyword+"' after '"+after+"' now defines "+what+
			" for the base resource. In a future release, "+future+". Specify --future to switch to the future behavior.")
		return nil
	}}
}

// futureClone returns the parser for the "clone" or "promotable" keyword of the --future syntax.
func (w *CreateArgs) futureClone(kind string) grammar.Keyword {
	clone := resource.Clone{Promotable: kind == "promotable"}
	return grammar.Keyword{Name: kind, Once: true, Then: grammar.Form{
		{Read: func(s *grammar.Clause) error {
			var options []string
			if clone.ID, options = cutCloneID(s.Args); len(options) > 0 {
				return grammar.Fail("Specifying instance attributes for a %s is not supported. Use 'meta' after '%s' if you want to specify "+
					"meta attributes.", kind, kind)
			}
			w.Clone = &clone
			w.parentCount++
			return nil
		}},
		rejectedKeyword("op", "op settings", kind),
		{Name: "meta", Takes: "meta options...", Read: grammar.Pairs(&clone.Meta)},
	}}
}

// rejectedKeyword returns a keyword that causes an error after a group, clone or bundle, because it is valid only for
// the base resource.
func rejectedKeyword(keyword, what, kind string) grammar.Keyword {
	return grammar.Keyword{Name: keyword, Read: func(*grammar.Clause) error {
		return grammar.Fail("%s must be defined on the base resource, not the %s", what, kind)
	}}
}

// parse reads the arguments that follow the agent.
func (w *CreateArgs) parse(_ context.Context, in *command.Input) error {
	dashes := ""
	if !in.Has("--future") {
		dashes = "--"
		if err := w.groupOptions(in); err != nil {
			return err
		}
	} else if replaced := in.Given("--after", "--before", "--group"); len(replaced) > 0 {
		return grammar.Fail("%s", grammar.NotSupported(replaced))
	}
	switch err := w.form(in).Read(in.Args); {
	case err != nil:
		return err
	case w.parentCount > 1:
		return grammar.Fail("you can specify only one of clone, promotable, bundle or %sgroup", dashes)
	case w.Clone != nil && w.Clone.Promotable && slices.Contains(w.Clone.Meta.Names(), "promotable"):
		return grammar.Fail("you cannot specify both promotable option and promotable keyword")
	case dashes != "" && in.Has("--before") && in.Has("--after"):
		return errBeforeAndAfter
	}
	return nil
}

// Print is the inverse of parse.
func (w *CreateArgs) Print(l command.Line) command.Line {
	l = l.Pairs("", w.Attributes).Operations(w.Operations).Pairs("meta", w.Meta)
	switch {
	case w.Clone != nil:
		return l.Arg(command.Choose(w.Clone.Promotable, "promotable", "clone"), w.Clone.ID).Pairs("", w.Clone.Meta)
	case w.Group != nil:
		return l.Option("--group", w.Group.Group).AdjacentTo(w.Group.Adjacent, w.Group.After)
	case w.Bundle != nil:
		return l.Arg("bundle", *w.Bundle)
	}
	return l
}

// ParsePrimitive is like parse, for a primitive that cannot be in a group, clone or bundle.
func (w *CreateArgs) ParsePrimitive(_ context.Context, in *command.Input) error {
	return primitiveForm(w.New).Read(in.Args)
}

// Overrides returns the fields that --force sets.
func (w *CreateArgs) Overrides() []*bool {
	a := &w.Allow
	return []*bool{&a.AbsentAgent, &a.InvalidOperation, &a.InvalidAttributes, &a.UnsuitableCommand,
		&a.IncompatibleCloneMeta, &a.UnreachableBundle}
}

// primitiveForm returns the syntax of the agent options, meta attributes and operations of a new resource or fence
// device. Parsing stores the values in r.
func primitiveForm(r *resource.New) grammar.Form {
	return grammar.Form{
		{Takes: "agent options...", Read: grammar.Pairs(&r.Attributes)},
		{Name: "meta", Takes: "meta options...", Read: grammar.Pairs(&r.Meta)},
		{Name: "op", Takes: "operation action...", Read: func(s *grammar.Clause) (err error) {
			r.Operations, err = parseOperations(s.Occurrences)
			return err
		}},
	}
}

// CreateForm returns the keywords of "pcs resource create", for the translation of older syntax.
func CreateForm(in *command.Input) grammar.Form {
	return (&CreateArgs{New: new(resource.New)}).form(in)
}
