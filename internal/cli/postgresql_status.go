package cli

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/wrap"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/replication"
)

func newPostgreSQLStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "postgresql status",
		Usage:   "[<resource id>] [--output-format text|json]",
		Summary: "Show the role, state and lag of each instance of a database.",
		Details: "The output also says whether another node could take over, and lists the problems with their next steps. " +
			"Without a resource ID, the command shows all databases. The exit status does not depend on their health.",
		Syntax:     command.Options(opt.File, opt.TextOrJSON),
		Examples:   []string{"", "db --output-format json"},
		Permission: auth.Read,
		NotInPcs:   true,
	}, showPostgreSQLStatus)
}

func showPostgreSQLStatus(ctx context.Context, c *console.Call) error {
	if len(c.Args) > 1 {
		return console.Fail("unexpected argument '%s'. Name one database, or none to show all", c.Args[1])
	}
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	source, view, err := c.ReadView(ctx, console.Fail("cannot read the status of the databases\n  %s", console.StartHint))
	if err != nil {
		return err
	}
	if err := console.RequireStatus(source.State, source.Doc); err != nil {
		return err
	}
	if source.State.IsPartial && len(view.Databases) == 0 {
		return console.Fail("no database is among the resources that ACLs let you read")
	}
	databases := append([]replication.Database{}, view.Databases...)
	if len(c.Args) == 1 {
		d := replication.Find(databases, c.Args[0])
		if d == nil {
			return console.Fail("'%s' is not a resource of the agent ocf:gpcs:postgresql. Run 'pcs postgresql status' to list the databases", c.Args[0])
		}
		databases = []replication.Database{*d}
	}
	if format == "json" {
		return history.PrintJSON(c, map[string]any{"databases": databases})
	}
	reports := []string{"No resource uses the agent ocf:gpcs:postgresql\n"}
	if len(databases) > 0 {
		reports = nil
	}
	for _, d := range databases {
		reports = append(reports, d.Report())
	}
	_, err = fmt.Fprint(c.Stdout, wrap.Text(strings.Join(reports, "\n"), console.Columns(c.Stdout)))
	return err
}
