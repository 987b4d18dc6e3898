package subcommand

import (
	"context"
	"reflect"

	"gpcs/internal/admin/command"
	"gpcs/internal/cli/console"
)

// runner runs the request that a command line results in.
type runner func(context.Context, *console.Call, command.Request) error

// frontEnds maps a request type to its front end. It is complete once the packages of the CLI are initialized.
var frontEnds = map[reflect.Type]runner{}

// FrontEnd registers run as the CLI's way to run a parsed request of the type R. A front end adds the work of a
// terminal, such as a prompt, a listing or progress, and runs a change with Call.Execute. The result exists only so
// that a call can be written as "var _ = subcommand.FrontEnd(run)", next to the function.
func FrontEnd[R any](run func(context.Context, *console.Call, R) error) struct{} {
	request := reflect.TypeFor[R]()
	if frontEnds[request] != nil {
		panic("the request type " + request.String() + " has two front ends")
	}
	frontEnds[request] = func(ctx context.Context, c *console.Call, r command.Request) error {
		return run(ctx, c, r.(R))
	}
	return struct{}{}
}

// runnerOf returns the front end of a request, or the default for a change or a query. Otherwise it returns nil.
func runnerOf(request command.Request) runner {
	if run := frontEnds[reflect.TypeOf(request)]; run != nil {
		return run
	}
	switch request.(type) {
	case command.Query:
		return printQuery
	case command.Change:
		return execute
	}
	return nil
}

func execute(ctx context.Context, c *console.Call, request command.Request) error {
	return c.Execute(ctx, request.(command.Change))
}

// printQuery runs a query. If the result is a list of lines, it prints them.
func printQuery(ctx context.Context, c *console.Call, request command.Request) error {
	result, err := request.(command.Query).Query(ctx, c)
	if lines, ok := result.([]string); ok && err == nil {
		c.PrintLines(lines)
	}
	return err
}
