package resourcecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// MoveResource moves a resource with a temporary constraint. It is refused if the resource would not move or would
// move back, and fails if the resource does not end up running at its destination.
type MoveResource struct {
	Placement
	Strict  bool          // reject the move if it would affect other resources
	Timeout time.Duration // timeout for each of the two waits; zero selects DefaultWaitTimeout
}

// Run implements Change.
func (r MoveResource) Run(ctx context.Context, env command.Env) error {
	c := r.constraint("move", env.Clock())
	if err := r.resolveSource(ctx, env, &c); err != nil {
		return err
	}
	before, err := command.Observe(ctx, env)
	if err != nil {
		return err
	}
	constrain := func(doc *cib.Document) report.List { return resource.AddMoveConstraint(doc, c) }
	if r.Strict {
		if err := r.checkStrict(ctx, env, constrain); err != nil {
			return err
		}
	}
	undo := ClearResource{Placement: Placement{Resource: c.Resource, Node: c.Node, Promoted: c.Promoted}}
	exchangeScores, err := r.checkPossible(env, before, c, constrain, undo.edit(env))
	if err != nil {
		return err
	}
	wait := command.Wait{Timeout: r.Timeout}.IgnoringBystanders(before.Doc, []string{r.Resource}, env.Clock())
	var waitErr error
	err = env.Temporarily(ctx, command.Quietly(constrain), command.Quietly(undo.edit(env)), func() {
		env.Report(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_CREATED",
			fmt.Sprintf("Location constraint to move resource '%s' has been created", r.Resource)).With(r.payload()))
		waitErr = wait.Applied(ctx, env)
		if exchangeScores != nil && env.DryRun() {
			env.Report(report.NewWarning("RESOURCE_MOVE_ASSUMES_PROMOTION_SCORES", "This plan assumes that the agent gives "+
				"the promoted instance the highest promotion score. If it does not, the promoted role moves back."))
			env.Assume(func(doc *cib.Document, _ time.Time) { exchangeScores(doc) })
		}
	})
	if err != nil {
		return err
	}
	env.Report(report.NewInfo("RESOURCE_MOVE_CONSTRAINT_REMOVED",
		fmt.Sprintf("Location constraint created to move resource '%s' has been removed", r.Resource)).With(r.payload()))
	if waitErr != nil {
		return waitErr
	}
	after, err := wait.Settle(ctx, env)
	if err != nil {
		return err
	}
	reports := report.List{command.RunningReport(r.Resource, after.View().ByRole(r.Resource))}
	if !hasMoved(after, c, before.Running(r.Resource)) {
		reports[0].Severity = report.Error
		reports = append(reports, report.NewError(codeMoveError,
			fmt.Sprintf("resource '%s' did not move %s%s", r.Resource, direction(c), after.Why(r.Resource))).With(r.payload()))
		return env.Conclude(reports)
	}
	return env.Conclude(append(reports, after.BrokenSince(before, nil)...))
}

// checkPossible fails if the resource would not move, or would move back when the constraint is removed. A failed
// move would interrupt the service twice. If the move is permanent only if the agent changes its promotion scores,
// checkPossible returns the edit that simulates that change.
func (r MoveResource) checkPossible(env command.Env, before *command.Snapshot,
	c resource.MoveConstraint, constrain, release command.Edit) (func(*cib.Document), error) {
	running := before.Running(r.Resource)
	moved, err := before.Predict(env, constrain)
	if err != nil {
		return nil, err
	}
	if !moved.ChangesConnection && !hasMoved(moved, c, running) {
		return nil, command.Errorf("RESOURCE_MOVE_NOT_AFFECTING_RESOURCE", r.payload(), "Unable to move resource '%s' %s. %s With the move constraint:%s",
			r.Resource, direction(c), env.ChangeSummary(), moved.Why(r.Resource))
	}
	released, err := moved.Predict(env, release)
	if err != nil {
		return nil, err
	}
	var exchangeScores func(*cib.Document)
	if !hasMoved(released, c, running) {
		exchangeScores = decisions.ScoresOfSwitchover(before.Cluster, moved.Cluster)
		exchanged := *moved
		exchanged.Doc = moved.Doc.Copy()
		exchangeScores(exchanged.Doc)
		if released, err = exchanged.Predict(env, release); err != nil {
			return nil, err
		}
	}
	if !released.ChangesConnection && !hasMoved(released, c, running) {
		advice := "Raise its resource-stickiness, or use 'pcs resource move-with-constraint'."
		if len(running.Promoted()) > 0 { // a constraint would promote even an instance that the agent has given no score
			advice = "Check its location constraints, and that 'pcs status --full' shows a promotion score for the destination."
		}
		return nil, command.Errorf("RESOURCE_MOVE_AUTOCLEAN_SIMULATION_FAILURE", report.Payload{"resource_id": r.Resource, "others_affected": false},
			"Unable to move resource '%[1]s' %[2]s, because it would move again when the temporary constraint is removed. %[3]s %[4]s After the move:%[5]s",
			r.Resource, direction(c), env.ChangeSummary(), advice, released.Why(r.Resource))
	}
	return exchangeScores, nil
}

// hasMoved reports whether a resource that had the instances in before has made the move c. As in Pacemaker, the location of a
// promotable clone is that of its promoted instance, so the old node may keep an unpromoted one.
func hasMoved(s *command.Snapshot, c resource.MoveConstraint, before command.Instances) bool {
	ofRole := c
	ofRole.Promoted = true
	switch {
	case len(before.Promoted()) == 0:
	case c.Ban && s.Satisfies(ofRole, before, true):
		return true
	case !c.Ban && len(before.On(c.Node)) > 0:
		c = ofRole
	}
	return s.Satisfies(c, before, true)
}

// resolveSource checks that the resource runs. If c has no node, it turns c into a ban from the resource's node.
func (r MoveResource) resolveSource(ctx context.Context, env command.Env, c *resource.MoveConstraint) error {
	where, err := locateMovable(ctx, env, *c)
	if err != nil {
		return err
	}
	nodes := where.Nodes(r.Promoted || len(where["Promoted"]) > 0)
	switch {
	case len(nodes) == 0:
		return env.Conclude(report.List{report.NewError("CANNOT_MOVE_RESOURCE_NOT_RUNNING", where.Text(r.Resource)).With(r.payload())})
	case slices.Contains(nodes, r.Node):
		state := "running"
		if len(where["Promoted"]) > 0 {
			state = "promoted"
		}
		return command.Errorf(codeMoveError, r.payload(), // pcs prints the first two lines
			"cannot move resource '%[1]s'\ncrm_resource: Error performing operation: Requested item already exists\n"+
				"Resource '%[1]s' is already %[2]s on node '%[3]s'. Nothing was changed", r.Resource, state, r.Node)
	case r.Node == "":
		if len(nodes) > 1 {
			return command.Errorf(codeMoveError, r.payload(), "resource '%s' is running on several nodes. Specify the destination node", r.Resource)
		}
		c.Ban, c.Node = true, nodes[0]
	}
	return nil
}

func (r MoveResource) checkStrict(ctx context.Context, env command.Env, constrain command.Edit) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	doc = doc.Copy()
	if reports := constrain(doc); reports.Failed() {
		return env.Conclude(reports)
	}
	others, err := command.AffectedOthers(doc, []string{r.Resource}, env.Clock().Unix(), false)
	if err != nil || len(others) == 0 {
		return err
	}
	text := fmt.Sprintf("Moving resource '%s' affects %s: %s", r.Resource, report.Plural(len(others), "resource"), report.Quote(others))
	return env.Conclude(report.List{report.NewError("RESOURCE_MOVE_AFFECTS_OTHER_RESOURCES", text).
		With(report.Payload{"resource_id": r.Resource, "affected_resources": others})})
}

var _ = command.Declare(command.Plain, func(r *MoveResource) command.Descriptor {
	return command.Descriptor{
		Name:    "resource move",
		Usage:   "<resource id> [destination node] [--promoted] [--strict] [--wait[=n]]",
		Summary: "Move a resource to another node without leaving a constraint behind.",
		Details: "Without a destination, the cluster chooses the node. The command is refused if the resource would " +
			"not move, or would return as soon as the temporary constraint is removed.",
		Examples:   []string{"web node2"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.Check(refuseRollback), command.RemovedOptions("-f"), r.args("move"),
			command.Flag(opt.Strict.WithHelp("Fail if the move would affect any other resource."), &r.Strict), command.Accepts(opt.File),
			command.Flag(opt.Promoted, &r.Promoted), command.TimeoutOption(opt.Wait, (*command.Input).ResourceWait, &r.Timeout)},
		API: r.api("resource.move_autoclean",
			param.Custom("wait_timeout", api.ParamString, func(p *param.Values, name string) {
				if !strings.HasPrefix(p.Text(name), "-") { // in pcs, a negative number selects the default timeout
					r.Timeout = p.Seconds(name)
				}
			}).Optional(),
			param.Bool("strict", &r.Strict).Optional()),
	}
})

func refuseRollback(_ context.Context, in *command.Input) error {
	if in.RollsBack() {
		return grammar.Fail("'pcs resource move' makes no lasting configuration change, so it cannot be rolled back. " +
			"Use 'pcs resource move-with-constraint'. Nothing was done.")
	}
	return nil
}
