package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newPostgreSQLRelease() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "postgresql release",
		Usage:   "<resource id> [pgdata=<directory>] [bindir=<directory>] [system_user=<user>] [--yes]",
		Summary: "Let this node's server of a deleted PostgreSQL database accept writes outside the cluster.",
		Details: "A deletion normally does that for the last primary. Use this command if the deletion could not, or after " +
			"the cluster was destroyed. It names the last primary that this node knows of, and prompts on a terminal. It " +
			"cannot check that no other node has later commits. Pass the parameters that the resource had, if any.",
		Examples:   []string{"db", "db pgdata=/etc/postgresql/17/main --yes"},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
		Prose:      true,
		Syntax:     command.Syntax{command.Accepts(opt.Yes)},
	}, releaseDatabase)
}

func releaseDatabase(ctx context.Context, c *console.Call) error {
	instance, err := parseReleasedInstance(c)
	if err != nil {
		return err
	}
	refusal := func(err error) error {
		return console.Fail("cannot release '%s' on this node: %s", instance.ID, printable.Line(err.Error()))
	}
	if os.Geteuid() != 0 {
		return refusal(errors.New("only root can change the server's files. Run the command as root"))
	}
	if state, err := c.LocalState(ctx); err == nil && state.Running {
		instance.Node = state.Node // the agent then checks the live CIB
	} else if err := checkNoSavedDatabase(c); err != nil {
		return refusal(err)
	}
	known, err := runReleaseAction(ctx, c, instance, postgresql.ActionRecall)
	if err != nil {
		return refusal(err)
	}
	record, _ := postgresql.ParseRecord(known.Record) // the agent has printed it
	risk := fmt.Sprintf("The last primary that this node knows of is %s. If that is another node, or if one was promoted later, "+
		"the server here may lack commits. Release only one server of '%s', and only if the others accept no writes",
		record.Primary, instance.ID)
	if yes, err := cluster.ConfirmAction(ctx, c, printable.Line(risk)); err != nil || !yes {
		return err
	}
	released, err := runReleaseAction(ctx, c, instance, postgresql.ActionForceRelease)
	if err != nil {
		return refusal(err)
	}
	c.Report(report.NewInfo(command.CodeReleased, printable.Line(released.StartAdvice("this node"))))
	return nil
}

func parseReleasedInstance(c *console.Call) (instance catalog.Instance, err error) {
	if len(c.Args) == 0 {
		return instance, console.ErrUsage
	}
	instance = catalog.Instance{ID: c.Args[0], Agent: database.AgentName}
	if !database.IsValidID(instance.ID) {
		return instance, console.Fail("'%s' is not a valid resource ID", printable.Line(instance.ID))
	}
	pairs, err := grammar.AllowedPairs(c.Args[1:], "pgdata", "bindir", "system_user")
	for _, p := range pairs {
		instance.Params = append(instance.Params, value.Attr{Name: p.Name, Value: p.Value})
	}
	return instance, err
}

// checkNoSavedDatabase returns an error if the stopped cluster could manage the server again once it starts.
func checkNoSavedDatabase(c *console.Call) error {
	doc, err := nodefacts.SavedCIB(c.Root)
	if err != nil {
		return fmt.Errorf("read the saved CIB: %w", err)
	}
	if doc == nil || len(dbrecord.Primitives(doc)) == 0 {
		return nil
	}
	return fmt.Errorf("cluster services are stopped, and this node's CIB still has %s. Start the cluster and delete the "+
		"resource, or run 'pcs cluster destroy' first", report.Quote(dbrecord.Primitives(doc)))
}

func runReleaseAction(ctx context.Context, c *console.Call, instance catalog.Instance, action string) (result postgresql.Release, err error) {
	output, err := c.Agents().Output(ctx, instance, action)
	if err == nil {
		err = json.Unmarshal(output, &result)
	}
	if err == nil && result.Problem != "" {
		err = errors.New(result.Problem)
	}
	return result, err
}
