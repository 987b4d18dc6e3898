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
	Options     opt.List // the options that the term adds to the command
	Parse       func(context.Context, *Input) error
	Print       func(Line) Line
	Late        bool // parse after the other terms, because pcs reports their errors first
}

// unlimited is the Term.most of a term that takes all remaining arguments.
const unlimited = math.MaxInt16

// Options returns the options of the terms.
func (s Syntax) Options() opt.List {
	var options opt.List
	for _, term := range s {
		options = append(options, term.Options...)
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
			if term.Parse == nil || term.Late != late {
				continue
			}
			if err := term.Parse(ctx, in); err != nil || in.other != nil {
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
	line := NewLine(name...)
	for _, term := range d.Syntax {
		if term.Print != nil {
			line = term.Print(line)
		}
	}
	return line
}

// Arg returns the term for one argument.
func Arg(field *string) Term {
	return Term{least: 1, most: 1,
		Parse: func(_ context.Context, in *Input) error { *field = in.Next(); return nil },
		Print: func(l Line) Line { return l.Arg(*field) }}
}

// OptionalArg returns the term for a last argument that may be omitted.
func OptionalArg(field *string) Term {
	term := Arg(field)
	term.least = 0
	return term
}

// LiteralArg returns the term for an argument that must be the given word.
func LiteralArg(word string) Term {
	return Term{least: 1, most: 1,
		Parse: func(_ context.Context, in *Input) error {
			if in.Next() != word {
				return grammar.ErrUsage
			}
			return nil
		},
		Print: func(l Line) Line { return l.Arg(word) }}
}

// Irregular returns the term for all remaining arguments, of which there must be at least least. print must be the
// inverse of parse. It is nil for a command that is never printed.
func Irregular(least int, parse func(context.Context, *Input) error, print func(Line) Line) Term {
	return Term{least: least, most: unlimited, Parse: parse, Print: print}
}

// Args returns the term for all remaining arguments, of which there must be at least least.
func Args(least int, field *[]string) Term {
	return Irregular(least,
		func(_ context.Context, in *Input) error { *field = in.Args; return nil },
		func(l Line) Line { return l.Arg(*field...) })
}

// AtMost limits the number of arguments of a term.
func (t Term) AtMost(most int) Term {
	t.most = most
	return t
}

// UniqueArgs is like args, but rejects duplicates.
func UniqueArgs(least int, field *[]string) Term {
	term := Args(least, field)
	term.Parse = func(_ context.Context, in *Input) error { *field = in.Args; return grammar.UniqueArgs(in.Args) }
	return term
}

// PairArgs is like args, for arguments of the form name=value.
func PairArgs(least int, field *edit.Pairs) Term {
	return Irregular(least,
		func(_ context.Context, in *Input) (err error) { *field, err = grammar.ParsePairs(in.Args); return err },
		func(l Line) Line { return l.Pairs("", *field) })
}

// Check returns a term that only validates the command line, or warns about it.
func Check(validate func(context.Context, *Input) error) Term { return Term{Parse: validate} }

// RequireArgs returns a term that fails with the usage if fewer than least arguments remain. It is for commands in
// which pcs reports another error first.
func RequireArgs(least int) Term {
	return Check(func(_ context.Context, in *Input) error {
		if len(in.Args) < least {
			return grammar.ErrUsage
		}
		return nil
	})
}

// RejectEmptyArgs returns a term that fails with err if one of the remaining arguments is an empty string.
func RejectEmptyArgs(err error) Term {
	return Check(func(_ context.Context, in *Input) error {
		if slices.Contains(in.Args, "") {
			return err
		}
		return nil
	})
}

// Accepts returns the term for options that no single field holds. The Env applies them, as it does with -f, or an
// Irregular term reads them, or they control the prompts and the output of a front end.
func Accepts(options ...opt.Option) Term { return Term{Options: options} }

// Options returns the syntax of a command without a request type. Its handler reads the options and the arguments.
func Options(options ...opt.Option) Syntax { return Syntax{Accepts(options...)} }

// Flag returns the term for an option without a value. The option sets all of the fields, and is printed if any of
// them is set.
func Flag(option opt.Option, fields ...*bool) Term {
	return Term{Options: opt.List{option},
		Parse: func(_ context.Context, in *Input) error {
			for _, field := range fields {
				*field = in.Has(option.Name())
			}
			return nil
		},
		Print: func(l Line) Line {
			return l.Flag(option.Name(), slices.ContainsFunc(fields, func(field *bool) bool { return *field }))
		}}
}

// PrintedFlag returns the term for an option that no field holds, and that every printed command line has. An example
// is --yes, because an API call does not prompt.
func PrintedFlag(option opt.Option) Term {
	return Term{Options: opt.List{option}, Print: func(l Line) Line { return l.Flag(option.Name(), true) }}
}

// Force returns the term for --force, with its help text.
func Force(help string, fields ...*bool) Term { return Flag(opt.Force.WithHelp(help), fields...) }

// ValueOption returns the term for an option that has a value.
func ValueOption(option opt.Option, field *string) Term {
	return Term{Options: opt.List{option},
		Parse: func(_ context.Context, in *Input) error { *field, _ = in.Value(option.Name()); return nil },
		Print: func(l Line) Line { return l.Option(option.Name(), *field) }}
}

// WaitOption returns the term for the deprecated --wait option of the resource commands.
func WaitOption(field *Wait) Term {
	return Term{Options: opt.List{opt.Wait},
		Parse: func(_ context.Context, in *Input) (err error) { *field, err = in.ResourceWaitOption(); return err },
		Print: func(l Line) Line { return l.Wait(*field) }}
}

// TimeoutOption returns the term for --wait in a command that always waits. parse returns the option's value.
func TimeoutOption(option opt.Option, parse func(*Input) (time.Duration, error), field *time.Duration) Term {
	return Term{Options: opt.List{option},
		Parse: func(_ context.Context, in *Input) error {
			timeout, err := parse(in)
			*field = max(timeout, 0)
			return err
		},
		Print: func(l Line) Line { return l.Wait(Wait{Timeout: *field}) }}
}

// ForOption returns the term for --for.
func ForOption(option opt.Option, field *time.Duration) Term {
	return Term{Options: opt.List{option}, Late: true,
		Parse: func(_ context.Context, in *Input) (err error) { *field, err = in.ForOption(); return err },
		Print: func(l Line) Line { return l.ExpiresAfter(*field) }}
}

// RemovedOptions returns a term that rejects options which the command accepted only in older pcs versions. names must
// be sorted.
func RemovedOptions(names ...string) Term {
	return Check(func(_ context.Context, in *Input) error {
		given := in.Given(names...)
		if len(given) == 0 {
			return nil
		}
		return grammar.Fail("%s\nHint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.",
			grammar.NotSupported(given))
	})
}
