package postgresqlcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/switchovercmd"
	"gpcs/internal/admin/database"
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
	if r.Node == t.Primary() && t.CheckRestart(r.Node) == nil {
		if found, _ := command.InspectPrimary(ctx, env, t.Database); found.RestartObstacle != "" { // the start checks that too
			return t.refusal(errors.New(found.RestartObstacle))
		}
	}
	if err := t.restart(ctx, r.Node); err != nil || env.DryRun() {
		return err
	}
	if t.HasOtherPort(r.Node) {
		env.Report(report.NewWarning("POSTGRESQL_NOTE", fmt.Sprintf("The standby on %s cannot take over until the primary has "+
			"the same port. 'pcs postgresql restart %s' applies a changed port on all nodes", r.Node, t.Primitive)))
	}
	return nil
}

// isBack is the goal after a restart. A new port keeps a standby from becoming ready until all servers have restarted.
func isBack(d *database.Database, node string) bool { return d.IsReady(node) || d.HasOtherPort(node) }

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
		if err := t.awaitStandby(ctx, node, isBack, func() error { return t.JobError(node) }); err != nil {
			return err
		}
	} else if t.Primary() != node {
		return t.failure(node, fmt.Errorf("the instance is %s", t.Describe(node)))
	}
	t.progress("The %s on %s has restarted", command.Choose(isPrimary, "primary", "standby"), node)
	return nil
}

// restartAll restarts the standbys one at a time, and then the primary. That normally takes a switchover, whose demotion
// restarts the old primary.
func (t *Task) restartAll(ctx context.Context) error {
	if err := t.CheckRollingRestart(); err != nil {
		return t.refusal(err)
	}
	primary := t.Primary()
	found, unknown := command.InspectPrimary(ctx, t.env, t.Database)
	var err error
	switch {
	case found.RestartObstacle != "":
		return t.refusal(errors.New(found.RestartObstacle))
	case t.Node(primary).Status.LowersLimit:
		err = t.restartForLowerLimit(ctx, primary)
	case unknown == nil && found.UnloggedBytes > 0:
		t.progress("A switchover would empty the unlogged tables, so the primary restarts in place")
		err = t.restartInOrder(ctx, primary, append(t.Standbys(), primary))
	default:
		err = t.restartStandbysFirst(ctx, primary)
	}
	if err != nil || t.env.DryRun() {
		return err
	}
	if err := t.awaitStandbys(ctx, isReady); err != nil {
		return err
	}
	t.progress("All instances of '%s' have restarted. The primary is on %s", t.Primitive, t.Primary())
	return nil
}

// restartStandbysFirst ends with a switchover, unless the standbys come back with a port that the primary has yet to apply.
func (t *Task) restartStandbysFirst(ctx context.Context, primary string) error {
	inPlace := fmt.Sprintf("'pcs postgresql restart %s %s' restarts the primary in place", t.Primitive, primary)
	_, refused := switchover.Prepare(t.now.Doc, t.Top, "", t.env.Clock())
	if refused != nil && !slices.ContainsFunc(t.Standbys(), t.MayNeedRestart) {
		return t.refusal(fmt.Errorf("the switchover at its end would be refused: %w\nRestart the nodes one by one. %s", refused, inPlace))
	}
	if err := t.restartInOrder(ctx, primary, t.Standbys()); err != nil {
		return err
	}
	switch {
	case slices.ContainsFunc(t.Standbys(), t.AwaitsPrimaryRestart):
		t.progress("The port has changed, so the primary restarts in place")
		return t.restartInOrder(ctx, primary, []string{primary})
	case refused != nil && t.env.DryRun(): // a preview does not make the standbys ready
		return nil
	case !t.env.DryRun():
		if err := t.awaitStandbys(ctx, isReady); err != nil {
			return err
		}
		if err := t.awaitSwitchover(ctx, primary); err != nil {
			return t.failure(primary, fmt.Errorf("%w\nThe standbys have restarted. %s", err, inPlace))
		}
	}
	err := switchovercmd.SwitchOver{Resource: t.Top, Timeout: max(time.Second, time.Until(t.deadline))}.Run(ctx, t.env)
	if err != nil || t.env.DryRun() {
		return err
	}
	return t.awaitStandby(ctx, primary, isReady, noCheck)
}

// restartForLowerLimit restarts the primary in place before the standbys. A standby cannot start with a lower max_connections than its
// primary has, so a switchover would keep the old value. If another limit is raised, the standbys must also restart before the primary.
func (t *Task) restartForLowerLimit(ctx context.Context, primary string) error {
	t.progress("A limit such as max_connections was lowered, so the primary must restart before the standbys")
	order := append([]string{primary}, t.Standbys()...)
	if t.Node(primary).Status.RaisesLimit {
		order = append(t.Standbys(), order...)
	}
	return t.restartInOrder(ctx, primary, order)
}

// restartInOrder restarts servers in place. After the primary, it waits for the standbys to reconnect.
func (t *Task) restartInOrder(ctx context.Context, primary string, order []string) error {
	for _, node := range order {
		err := t.restart(ctx, node)
		if err == nil && node == primary && !t.env.DryRun() {
			err = t.awaitStandbys(ctx, func(d *database.Database, node string) bool { return isBack(d, node) || d.MayNeedRestart(node) })
		}
		if err != nil {
			return err
		}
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

// awaitStandbys waits until each standby has reached a goal.
func (t *Task) awaitStandbys(ctx context.Context, goal standbyGoal) error {
	for _, node := range t.Standbys() {
		if err := t.awaitStandby(ctx, node, goal, noCheck); err != nil {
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
			"such as max_connections was lowered, the primary restarts in place first instead. It also restarts in " +
			"place if the port has changed, or if an unlogged table has data. A restart " +
			"in place leaves a server running if its configuration files have an error, and the command then fails.",
		Examples:   []string{"db", "db node2"},
		Permission: auth.Write, Plan: command.PlanEffects, Prose: true,
		Syntax: command.Syntax{command.RejectEmptyArgs(grammar.ErrUsage), command.Arg(&r.ID), command.OptionalArg(&r.Node), databaseWaitOption(&r.Timeout)},
		API: []command.API{command.NewAPI("postgresql.restart", auth.Write, command.ResourceParam(&r.ID),
			command.OptionalNodeParam(&r.Node).Help("The default is all nodes, with one switchover."), databaseWaitParam(&r.Timeout)).RequireWholeCIB()},
	}
})
