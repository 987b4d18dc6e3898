package postgresqlcmd

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// RebuildStandby moves the data of a PostgreSQL standby aside, and copies the primary's.
type RebuildStandby struct {
	ID, Node string
	Force    bool          // even if commits then wait
	Timeout  time.Duration // zero selects DefaultWaitTimeout
}

// Run implements Change.
func (r RebuildStandby) Run(ctx context.Context, env command.Env) error {
	t, err := BeginTask(ctx, env, "rebuild", r.ID, r.Timeout)
	if err != nil {
		return err
	}
	needsCleanup, err := t.CheckRebuild(r.Node)
	if err != nil {
		return t.refusal(err)
	}
	if t.HoldsUpCommits(r.Node) && t.Node(r.Node).Status.State == postgresql.Streaming {
		text := fmt.Sprintf("%s is the only synchronous standby, so commits wait until the copy has ended", r.Node)
		if err := env.Conclude(report.List{report.NewOverridable("POSTGRESQL_COMMITS_WAIT", text, report.Force, r.Force)}); err != nil {
			return err
		}
	}
	t.progress("Moving the data on %s aside, and copying the database from %s", r.Node, t.Primary())
	if env.DryRun() {
		return t.send(ctx, r.Node, postgresql.Rebuild)
	}
	var cleanUp func() error
	if needsCleanup { // the next start takes the request
		cleanUp = func() error { return env.Refresh(ctx, api.RefreshRequest{Resource: t.Top, Node: r.Node, Failed: true}) }
	}
	if err := t.carryOut(ctx, r.Node, postgresql.Rebuild, cleanUp); err != nil {
		return err
	}
	if err := t.awaitStandby(ctx, r.Node, isReady, func() error { return t.JobError(r.Node) }); err != nil {
		return err
	}
	t.progress("The standby on %s is rebuilt. Any old data is next to or inside its data directory, with '.replaced-' in the name. "+
		"Delete it when you no longer need it", r.Node)
	return nil
}

var _ = command.Declare(command.Plain, func(r *RebuildStandby) command.Descriptor {
	return command.Descriptor{
		Name:    "postgresql rebuild",
		Usage:   "<resource id> <node> [--wait=n]",
		Summary: "Replace the data of a PostgreSQL standby with a new copy of the primary's.",
		Details: "The old data directory is renamed and not deleted, so the disk needs room for both. The command is " +
			"refused on the primary, and while there is none. A copy that has begun continues if the command is interrupted.",
		Examples:   []string{"db node2"},
		Permission: auth.Write, Plan: command.PlanEffects, Prose: true,
		Syntax: command.Syntax{command.Arg(&r.ID), command.Arg(&r.Node),
			command.Force("Rebuild the only synchronous standby, although commits then wait.", &r.Force),
			databaseWaitOption(&r.Timeout)},
		API: []command.API{command.NewAPI("postgresql.rebuild", auth.Write, command.ResourceParam(&r.ID), command.NodeParam(&r.Node), param.Force(&r.Force),
			databaseWaitParam(&r.Timeout)).RequireWholeCIB()},
	}
})
