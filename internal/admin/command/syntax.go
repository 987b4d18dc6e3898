package command

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib/edit"
)

// Syntax is the grammar of a command line. The same terms parse a command line and print a request.
type Syntax []Term

// Term is a part of a command line that is bound to fields of a request.
type Term struct {
	least, most int      // the number of arguments that the term takes
	options     opt.List // the options that the term adds to the command
	parse       func(context.Context, *Input) error
	print       func(Line) Line
	late        bool // parse after the other terms, because pcs reports their errors first
}

// unlimited is the Term.most of a term that takes all remaining arguments.
const unlimited = math.MaxInt16

// Options returns the options of the terms.
func (s Syntax) Options() opt.List {
	var options opt.List
	for _, term := range s {
		options = append(options, term.options...)
	}
	return options
}

// parse fills the request to which d is bound.
func (d Descriptor) parse(ctx context.Context, in *Input) error {
	least, most := 0, 0
	for _, term := range d.Syntax {
		least, most = least+term.least, most+term.most
	}
	if n := len(in.Args); n < least || n > most && most < unlimited {
		if d.WrongCount != "" {
			return grammar.MessageError(d.WrongCount)
		}
		return grammar.ErrUsage
	}
	for _, late := range []bool{false, true} {
		for _, term := range d.Syntax {
			if term.parse == nil || term.late != late {
				continue
			}
			if err := term.parse(ctx, in); err != nil || in.other != nil {
				return err
			}
		}
	}
	return nil
}

// line prints the request to which d is bound.
func (d Descriptor) line() Line {
	name := strings.Fields(d.Name)
	if d.PrintSynonym {
		name[len(name)-1] = d.Synonym
	}
	line := pcs(name...)
	for _, term := range d.Syntax {
		if term.print != nil {
			line = term.print(line)
		}
	}
	return line
}

// arg returns the term for one argument.
func arg(field *string) Term {
	return Term{least: 1, most: 1,
		parse: func(_ context.Context, in *Input) error { *field = in.next(); return nil },
		print: func(l Line) Line { return l.arg(*field) }}
}

// optionalArg returns the term for a last argument that may be omitted.
func optionalArg(field *string) Term {
	term := arg(field)
	term.least = 0
	return term
}

// literalArg returns the term for an argument that must be the given word.
func literalArg(word string) Term {
	return Term{least: 1, most: 1,
		parse: func(_ context.Context, in *Input) error {
			if in.next() != word {
				return grammar.ErrUsage
			}
			return nil
		},
		print: func(l Line) Line { return l.arg(word) }}
}

// irregular returns the term for all remaining arguments, of which there must be at least least. print must be the
// inverse of parse. It is nil for a command that is never printed.
func irregular(least int, parse func(context.Context, *Input) error, print func(Line) Line) Term {
	return Term{least: least, most: unlimited, parse: parse, print: print}
}

// args returns the term for all remaining arguments, of which there must be at least least.
func args(least int, field *[]string) Term {
	return irregular(least,
		func(_ context.Context, in *Input) error { *field = in.Args; return nil },
		func(l Line) Line { return l.arg(*field...) })
}

// atMost limits the number of arguments of a term.
func (t Term) atMost(most int) Term {
	t.most = most
	return t
}

// uniqueArgs is like args, but rejects duplicates.
func uniqueArgs(least int, field *[]string) Term {
	term := args(least, field)
	term.parse = func(_ context.Context, in *Input) error { *field = in.Args; return grammar.UniqueArgs(in.Args) }
	return term
}

// pairArgs is like args, for arguments of the form name=value.
func pairArgs(least int, field *edit.Pairs) Term {
	return irregular(least,
		func(_ context.Context, in *Input) (err error) { *field, err = grammar.ParsePairs(in.Args); return err },
		func(l Line) Line { return l.pairs("", *field) })
}

// check returns a term that only validates the command line, or warns about it.
func check(validate func(context.Context, *Input) error) Term { return Term{parse: validate} }

// requireArgs returns a term that fails with the usage if fewer than least arguments remain. It is for commands in
// which pcs reports another error first.
func requireArgs(least int) Term {
	return check(func(_ context.Context, in *Input) error {
		if len(in.Args) < least {
			return grammar.ErrUsage
		}
		return nil
	})
}

// rejectEmptyArgs returns a term that fails with err if one of the remaining arguments is an empty string.
func rejectEmptyArgs(err error) Term {
	return check(func(_ context.Context, in *Input) error {
		if slices.Contains(in.Args, "") {
			return err
		}
		return nil
	})
}

// accepts returns the term for options that no single field holds. The Env applies them, as it does with -f, or an
// irregular term reads them, or they control the prompts and the output of a front end.
func accepts(options ...opt.Option) Term { return Term{options: options} }

// Options returns the syntax of a command without a request type. Its handler reads the options and the arguments.
func Options(options ...opt.Option) Syntax { return Syntax{accepts(options...)} }

// flag returns the term for an option without a value. The option sets all of the fields, and is printed if any of
// them is set.
func flag(option opt.Option, fields ...*bool) Term {
	return Term{options: opt.List{option},
		parse: func(_ context.Context, in *Input) error {
			for _, field := range fields {
				*field = in.Has(option.Name())
			}
			return nil
		},
		print: func(l Line) Line {
			return l.flag(option.Name(), slices.ContainsFunc(fields, func(field *bool) bool { return *field }))
		}}
}

// printedFlag returns the term for an option that no field holds, and that every printed command line has. An example
// is --yes, because an API call does not prompt.
func printedFlag(option opt.Option) Term {
	return Term{options: opt.List{option}, print: func(l Line) Line { return l.flag(option.Name(), true) }}
}

// force returns the term for --force, with its help text.
func force(help string, fields ...*bool) Term { return flag(opt.Force.WithHelp(help), fields...) }

// valueOption returns the term for an option that has a value.
func valueOption(option opt.Option, field *string) Term {
	return Term{options: opt.List{option},
		parse: func(_ context.Context, in *Input) error { *field, _ = in.Value(option.Name()); return nil },
		print: func(l Line) Line { return l.option(option.Name(), *field) }}
}

// waitOption returns the term for the deprecated --wait option of the resource commands.
func waitOption(field *Wait) Term {
	return Term{options: opt.List{opt.Wait},
		parse: func(_ context.Context, in *Input) (err error) { *field, err = in.ResourceWaitOption(); return err },
		print: func(l Line) Line { return l.wait(*field) }}
}

// timeoutOption returns the term for --wait in a command that always waits. parse returns the option's value.
func timeoutOption(option opt.Option, parse func(*Input) (time.Duration, error), field *time.Duration) Term {
	return Term{options: opt.List{option},
		parse: func(_ context.Context, in *Input) error {
			timeout, err := parse(in)
			*field = max(timeout, 0)
			return err
		},
		print: func(l Line) Line { return l.wait(Wait{Timeout: *field}) }}
}

// forOption returns the term for --for.
func forOption(option opt.Option, field *time.Duration) Term {
	return Term{options: opt.List{option}, late: true,
		parse: func(_ context.Context, in *Input) (err error) { *field, err = in.ForOption(); return err },
		print: func(l Line) Line { return l.expiresAfter(*field) }}
}

// removedOptions returns a term that rejects options which the command accepted only in older pcs versions. names must
// be sorted.
func removedOptions(names ...string) Term {
	return check(func(_ context.Context, in *Input) error {
		given := in.given(names...)
		if len(given) == 0 {
			return nil
		}
		return grammar.Fail("%s\nHint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.",
			grammar.NotSupported(given))
	})
}
