package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/filescmd"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
)

func newFiles() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "resource files", Summary: "Keep the files of a resource the same on all nodes.", NotInPcs: true})
}

var (
	_ = subcommand.FrontEnd(printQuery[filescmd.ShowFiles])
	_ = subcommand.FrontEnd(printQuery[filescmd.CompareFiles])
)

// printQuery prints the result of a query as JSON, or with its method String.
func printQuery[Q command.Query](ctx context.Context, c *console.Call, query Q) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	result, err := query.Query(ctx, c)
	switch {
	case err != nil:
	case format == "json":
		err = history.PrintJSON(c, result)
	default:
		_, err = fmt.Fprint(c.Stdout, result)
	}
	return err
}
