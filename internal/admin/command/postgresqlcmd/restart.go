package postgresqlcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/switchovercmd"
	"gpcs/internal/admin/switchover"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// RestartDatabase restarts the PostgreSQL server on one node in its role, or those on all nodes with one switchover.
type RestartDatabase struct {
	ID      string
	Node    string        // empty for all nodes
	Timeout time.Duration // zero selects DefaultWaitTimeout
}

// Run implements Change.
func (r RestartDatabase) Run(ctx context.Context, env command.Env) error {
	t, err := BeginTask(ctx, env, "restart", r.ID, r.Timeout)
	if err != nil {
		return err
	}
	if r.Node == "" {
		return t.restartAll(ctx)
	}
	return t.restart(ctx, r.Node)
}

// restart restarts one server, and waits until it has its role again.
func (t *Task) restart(ctx context.Context, node string) error {
	if err := t.CheckRestart(node); err != nil {
		return t.refusal(err)
	}
	isPrimary := t.Primary() == node
	switch {
	case isPrimary:
		t.progress("Restarting the primary on %s in place. Clients must reconnect", node)
	case t.HoldsUpCommits(node):
		t.env.Report(report.NewWarning("POSTGRESQL_COMMITS_WAIT", "Commits wait while the only synchronous standby, "+node+", restarts"))
		fallthrough
	default:
		t.progress("Restarting the standby on %s", node)
	}
	if t.env.DryRun() {
		return t.send(ctx, node, postgresql.Restart)
	}
	if err := t.carryOut(ctx, node, postgresql.Restart, nil); err != nil {
		return err
	}
	if !isPrimary {
		if err := t.awaitStandby(ctx, node, func() error { return t.JobError(node) }); err != nil {
			return err
		}
	} else if t.Primary() != node {
		return t.failure(node, fmt.Errorf("the instance is %s", t.Describe(node)))
	}
	t.progress("The %s on %s has restarted", command.Choose(isPrimary, "primary", "standby"), node)
	return nil
}

// restartAll restarts the standbys one at a time, and then switches over. The demotion restarts the old primary.
func (t *Task) restartAll(ctx context.Context) error {
	if err := t.CheckRollingRestart(); err != nil {
		return t.refusal(err)
	}
	primary := t.Primary()
	if t.Node(primary).Status.LowersLimit {
		return t.restartForLowerLimit(ctx, primary)
	}
	inPlace := fmt.Sprintf("'pcs postgresql restart %s %s' restarts the primary in place", t.Primitive, primary)
	if _, err := switchover.Prepare(t.now.Doc, t.Top, "", t.env.Clock()); err != nil {
		return t.refusal(fmt.Errorf("the switchover at its end would be refused: %w\nRestart the nodes one by one. %s", err, inPlace))
	}
	for _, node := range t.Standbys() {
		if err := t.restart(ctx, node); err != nil {
			return err
		}
	}
	if !t.env.DryRun() {
		if err := t.awaitSwitchover(ctx, primary); err != nil {
			return t.failure(primary, fmt.Errorf("%w\nThe standbys have restarted. %s", err, inPlace))
		}
	}
	err := switchovercmd.SwitchOver{Resource: t.Top, Timeout: max(time.Second, time.Until(t.deadline))}.Run(ctx, t.env)
	if err != nil || t.env.DryRun() {
		return err
	}
	if err := t.awaitNewPrimary(ctx, primary); err != nil {
		return err
	}
	t.progress("All instances of '%s' have restarted. The primary is on %s", t.Primitive, t.Primary())
	return nil
}

// restartForLowerLimit restarts the primary in place before the standbys. A standby cannot start with a lower max_connections than its
// primary has, so a switchover would keep the old value. If another limit is raised, the standbys must also restart before the primary.
func (t *Task) restartForLowerLimit(ctx context.Context, primary string) error {
	t.progress("A limit such as max_connections was lowered, so the primary must restart before the standbys")
	standbys := t.Standbys()
	order := slices.Concat([]string{primary}, standbys)
	if t.Node(primary).Status.RaisesLimit {
		order = slices.Concat(standbys, order)
	}
	for _, node := range order {
		if err := t.restart(ctx, node); err != nil {
			return err
		}
		if node == primary && !t.env.DryRun() {
			for _, standby := range standbys {
				if err := t.awaitStandby(ctx, standby, noCheck); err != nil {
					return err
				}
			}
		}
	}
	if !t.env.DryRun() {
		t.progress("All instances of '%s' have restarted. The primary is on %s", t.Primitive, t.Primary())
	}
	return nil
}

// awaitSwitchover waits until a switchover is possible. A standby that has just restarted may lag at first.
func (t *Task) awaitSwitchover(ctx context.Context, primary string) error {
	var refused error
	return t.Await(ctx, primary, func() (bool, error) {
		if t.Primary() != primary {
			return false, fmt.Errorf("the instance is %s", t.Describe(primary))
		}
		last := refused
		if _, refused = switchover.Prepare(t.now.Doc, t.Top, "", t.env.Clock()); refused != nil && last == nil {
			t.progress("Waiting to switch over, because %v", refused)
		}
		return refused == nil, nil
	})
}

// awaitNewPrimary waits until the old primary and the other standbys can take over from the new one.
func (t *Task) awaitNewPrimary(ctx context.Context, old string) error {
	if err := t.awaitStandby(ctx, old, noCheck); err != nil {
		return err
	}
	for _, node := range t.Standbys() {
		if err := t.awaitStandby(ctx, node, noCheck); err != nil {
			return err
		}
	}
	return nil
}

var _ = command.Declare(command.Plain, func(r *RestartDatabase) command.Descriptor {
	return command.Descriptor{
		Name:    "postgresql restart",
		Usage:   "<resource id> [node] [--wait=n]",
		Summary: "Restart PostgreSQL on one node in place, or on all nodes with a single switchover.",
		Details: "With a node, the server keeps its role, and there is no failover. Without one, the standbys restart one " +
			"at a time, and each is synchronous again before the next. A switchover then restarts the primary. If a limit " +
			"such as max_connections was lowered, the primary restarts in place first instead. A restart " +
			"in place leaves a server running if its configuration files have an error, and the command then fails.",
		Examples:   []string{"db", "db node2"},
		Permission: auth.Write, Plan: command.PlanEffects, Prose: true,
		Syntax: command.Syntax{command.RejectEmptyArgs(grammar.ErrUsage), command.Arg(&r.ID), command.OptionalArg(&r.Node), databaseWaitOption(&r.Timeout)},
		API: []command.API{command.NewAPI("postgresql.restart", auth.Write, command.ResourceParam(&r.ID),
			command.OptionalNodeParam(&r.Node).Help("The default is all nodes, with one switchover."), databaseWaitParam(&r.Timeout)).RequireWholeCIB()},
	}
})
