package subcommand

import (
	"context"
	"slices"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
)

// Handler runs one command. c.Args holds the arguments after the command's name.
type Handler func(ctx context.Context, c *console.Call) error

// Takes reports whether a command declares an option.
func Takes(cmd *Command, option string) bool {
	_, ok := Options(cmd).Find(option)
	return ok
}

// CheckOptions returns an error if c has an option that is neither global nor listed in options.
func CheckOptions(c *console.Call, options []string) error {
	var bad []string
	for _, o := range c.Given() {
		if _, global := opt.Global.Find(o); !global && !slices.Contains(options, o) {
			bad = append(bad, o)
		}
	}
	if len(bad) == 0 {
		return nil
	}
	return console.MessageError(grammar.NotSupported(bad))
}

// WithoutArgs wraps h so that any argument is a usage error.
func WithoutArgs(h Handler) Handler { return AtMost(0, h) }

// Exactly wraps h so that any number of arguments other than n is a usage error.
func Exactly(n int, h Handler) Handler { return AtLeast(n, AtMost(n, h)) }

// AtLeast wraps h so that fewer than n arguments are a usage error.
func AtLeast(n int, h Handler) Handler {
	return func(ctx context.Context, c *console.Call) error {
		if len(c.Args) < n {
			return console.ErrUsage
		}
		return h(ctx, c)
	}
}

// AtMost wraps h so that more than n arguments are a usage error.
func AtMost(n int, h Handler) Handler {
	return func(ctx context.Context, c *console.Call) error {
		if len(c.Args) > n {
			return console.ErrUsage
		}
		return h(ctx, c)
	}
}

// With returns a handler that calls read and, if it succeeds, passes the result to h.
func With[T any](read func(*console.Call) (T, error), h func(context.Context, *console.Call, T) error) Handler {
	return func(ctx context.Context, c *console.Call) error {
		on, err := read(c)
		if err != nil {
			return err
		}
		return h(ctx, c, on)
	}
}

// WithCIB returns a handler that reads the CIB that the command works on and passes it to h.
func WithCIB(h func(context.Context, *console.Call, *cib.Document) error) Handler {
	return func(ctx context.Context, c *console.Call) error {
		return With(func(c *console.Call) (*cib.Document, error) { return c.ReadCIB(ctx) }, h)(ctx, c)
	}
}

// WithFormatAndCIB returns a handler that passes the value of --output-format and the CIB to h.
func WithFormatAndCIB(h func(c *console.Call, format string, doc *cib.Document) error) Handler {
	return With((*console.Call).OutputFormat, func(ctx context.Context, c *console.Call, format string) error {
		return WithCIB(func(_ context.Context, c *console.Call, doc *cib.Document) error { return h(c, format, doc) })(ctx, c)
	})
}
