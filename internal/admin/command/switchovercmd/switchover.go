package switchovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/switchover"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/auth"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// SwitchOver moves the promoted role of a resource, or a group or primitive, to another node with a single outage. If
// the command ends early, the DC completes the switchover. See package switchover.
type SwitchOver struct {
	Resource string
	Node     string        // empty selects the best candidate
	Timeout  time.Duration // zero selects DefaultWaitTimeout
	// Confirmed is true if the administrator wants no prompt.
	Confirmed bool
	// Confirm, if set, is called with a loss that the switchover would cause. If it returns an error, nothing is changed.
	Confirm func(loss string) error `json:"-"`
}

// CodeSwitchoverResult is the code of the report whose payload is the result of a switchover that was begun.
const CodeSwitchoverResult = "RESOURCE_SWITCHOVER_RESULT"

const (
	codeSwitchoverRefused    = "RESOURCE_SWITCHOVER_REFUSED"
	codeSwitchoverProgress   = "RESOURCE_SWITCHOVER_PROGRESS"
	codeSwitchoverUnfinished = "RESOURCE_SWITCHOVER_UNFINISHED"

	switchoverPollInterval = 200 * time.Millisecond
	// switchoverRetryTimeout is how long the command tolerates errors, as during the election of a DC.
	switchoverRetryTimeout = 30 * time.Second
	// historyTimeout is how long the command waits for gpcsd to write the records of the switchover.
	historyTimeout = 3 * time.Second
)

// Run implements Change.
func (r SwitchOver) Run(ctx context.Context, env command.Env) error {
	if err := r.reviewLosses(ctx, env); err != nil {
		return err
	}
	r.checkpoint(ctx, env)
	plan, doc, err := r.prepareWithSlots(ctx, env)
	if err != nil {
		return err
	}
	for _, text := range plan.Warnings() {
		env.Report(report.NewWarning("RESOURCE_SWITCHOVER_SIDE_EFFECT", text))
	}
	began := env.Clock()
	err = env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if err := plan.Begin(doc); err != nil {
			return report.List{r.refusal(env, err).Report}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if env.DryRun() {
		return previewSwitchover(ctx, env, plan)
	}
	env.Report(report.NewInfo(codeSwitchoverProgress, fmt.Sprintf("Switching '%s' over from %s to %s",
		plan.Resource, plan.From, cmp.Or(plan.To, "the node that the agent elects"))))
	timeout := cmp.Or(r.Timeout, command.DefaultWaitTimeout)
	deadline := time.Now().Add(timeout)
	if err := followSwitchover(ctx, env, plan, deadline); err != nil {
		return err
	}
	ignored := command.FindBystanders(doc, []string{plan.Resource}, began)
	idle, err := ignored.WaitIdle(ctx, env, max(time.Second, time.Until(deadline)))
	if err != nil || !idle {
		return command.Errorf(codeSwitchoverUnfinished, nil, "the temporary constraints of '%s' are removed, but the cluster was "+
			"still busy when the command stopped waiting. See 'pcs status'%s", plan.Resource, command.PendingActions(ctx, env))
	}
	return concludeSwitchover(ctx, env, plan, began)
}

// reviewLosses asks or warns if the switchover would empty unlogged tables. The plan must be made afterwards, because a prompt
// can take any time.
func (r SwitchOver) reviewLosses(ctx context.Context, env command.Env) error {
	plan, doc, err := r.prepare(ctx, env)
	if err != nil {
		return err
	}
	c, err := model.Unpack(doc, env.Clock().Unix())
	if err != nil {
		return err
	}
	for _, d := range database.WithPrimary(c) {
		if d.Top != plan.Resource {
			continue
		}
		warnings, isCertain := command.UnloggedTableWarning(ctx, env, d)
		if len(warnings) == 0 || !isCertain || r.Confirm == nil || r.Confirmed {
			env.Advise(warnings...)
		} else if err := r.Confirm(warnings[0].Text); err != nil {
			return err
		}
	}
	return nil
}

// prepareWithSlots is like prepare, but first waits for the replication slots that the target is about to get.
func (r SwitchOver) prepareWithSlots(ctx context.Context, env command.Env) (*switchover.Plan, *cib.Document, error) {
	deadline := time.Now().Add(min(postgresql.SlotCopyTime, cmp.Or(r.Timeout, command.DefaultWaitTimeout)))
	plan, doc, err := r.prepare(ctx, env)
	if err != nil || env.DryRun() || plan.PendingSlots() == "" {
		return plan, doc, err
	}
	env.Report(report.NewInfo(codeSwitchoverProgress, fmt.Sprintf("Waiting for %s to copy %s", plan.To, plan.PendingSlots())))
	for (err != nil || plan.PendingSlots() != "") && time.Now().Before(deadline) { // a new score makes the cluster busy for a moment
		if !ctxtime.Sleep(ctx, switchoverPollInterval) {
			return nil, nil, r.refusal(env, errors.New("interrupted"))
		}
		plan, doc, err = r.prepare(ctx, env)
	}
	return plan, doc, err
}

// prepare returns the plan and the CIB on which it is based.
func (r SwitchOver) prepare(ctx context.Context, env command.Env) (*switchover.Plan, *cib.Document, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := env.RequireWholeConfiguration(ctx); err != nil {
		return nil, nil, err
	}
	plan, err := switchover.Prepare(doc, r.Resource, r.Node, env.Clock())
	if err != nil {
		return nil, nil, r.refusal(env, err)
	}
	return plan, doc, nil
}

func (r SwitchOver) refusal(env command.Env, reason error) *command.Error {
	text := fmt.Sprintf("cannot switch over '%s': %v\n%s", r.Resource, reason, env.ChangeSummary())
	return &command.Error{Report: report.Stop(codeSwitchoverRefused, text).With(report.Payload{"resource_id": r.Resource})}
}

// previewSwitchover simulates the remaining steps of a switchover that has begun in a dry run.
func previewSwitchover(ctx context.Context, env command.Env, plan *switchover.Plan) error {
	if _, err := env.WaitIdle(ctx, command.DefaultWaitTimeout); err != nil {
		return err
	}
	env.Assume(plan.AssumeScores)
	if _, err := env.WaitIdle(ctx, command.DefaultWaitTimeout); err != nil {
		return err
	}
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { switchover.End(doc, plan.Resource); return nil })
}

// followSwitchover reports the phases of a switchover until its temporary constraints are removed.
func followSwitchover(ctx context.Context, env command.Env, plan *switchover.Plan, deadline time.Time) error {
	var reported switchover.Phase
	for phaseBegan, lastRead := time.Now(), time.Now(); ; {
		phase, constraints, err := advanceSwitchover(ctx, env, plan.Resource)
		if err == nil && len(constraints) == 0 {
			return nil
		}
		if err == nil {
			lastRead = time.Now()
			if phase > reported { // a demoted instance appears promoted again while it stops
				reported, phaseBegan = phase, lastRead
				reportPhase(env, plan, phase)
			}
		}
		switch expired := time.Now().After(deadline); {
		case ctx.Err() != nil:
			return unfinishedSwitchover(plan, "interrupted")
		case err != nil && (expired || time.Since(lastRead) > switchoverRetryTimeout):
			return unfinishedSwitchover(plan, err.Error())
		case phase == switchover.Holding && (expired || time.Since(phaseBegan) > plan.AgentTimeout):
			return heldSwitchover(ctx, env, plan)
		case expired:
			return unfinishedSwitchover(plan, "waiting timeout")
		}
		ctxtime.Sleep(ctx, switchoverPollInterval)
	}
}

// advanceSwitchover removes the temporary constraints that are no longer needed, and returns the IDs of the others.
func advanceSwitchover(ctx context.Context, env command.Env, id string) (phase switchover.Phase, constraints []string, err error) {
	var assessErr error
	err = env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if len(switchover.ConstraintIDs(doc, id)) > 0 {
			phase, assessErr = switchover.Advance(doc, id, env.Clock())
		}
		constraints = switchover.ConstraintIDs(doc, id)
		return nil
	})
	return phase, constraints, cmp.Or(err, assessErr)
}

func reportPhase(env command.Env, plan *switchover.Plan, phase switchover.Phase) {
	text := map[switchover.Phase]string{
		switchover.Leaving:   command.Choose(plan.Promoted, "Demoting on ", "Stopping on ") + plan.From,
		switchover.Vacant:    command.Choose(plan.Promoted, "Promoting on ", "Moving to ") + plan.To,
		switchover.Rejoining: "Moved. Waiting for the instance on " + plan.From,
		switchover.Holding:   "Moved. Waiting until it stays without the temporary constraint",
	}[phase]
	if phase == switchover.Vacant && plan.To == "" {
		text = "Waiting for the agent to elect a node"
	}
	env.Report(report.NewInfo(codeSwitchoverProgress, text))
}

// heldSwitchover returns the error for a switchover whose resource has moved, but still needs its constraints.
func heldSwitchover(ctx context.Context, env command.Env, plan *switchover.Plan) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return unfinishedSwitchover(plan, err.Error())
	}
	hold, err := switchover.DescribeHold(doc, plan.Resource, env.Clock())
	if err != nil {
		return unfinishedSwitchover(plan, err.Error())
	}
	return command.Errorf(codeSwitchoverUnfinished, nil, "%s", hold.Text)
}

func unfinishedSwitchover(plan *switchover.Plan, reason string) error {
	return command.Errorf(codeSwitchoverUnfinished, nil, "%s\nThe switchover of '%s' continues, "+
		"and the cluster removes its temporary constraints. See 'pcs status'", reason, plan.Resource)
}

// concludeSwitchover reports where the resource is, the outage, and the state of the old primary.
func concludeSwitchover(ctx context.Context, env command.Env, plan *switchover.Plan, began time.Time) error {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return err
	}
	o, err := plan.Outcome(doc, env.Clock())
	if err != nil {
		return err
	}
	role := command.Choose(plan.Promoted, "promoted", "running")
	payload := report.Payload{"resource_id": plan.Resource, "succeeded": o.Succeeded,
		"from_node": plan.From, "node": o.Primary}
	result := report.NewInfo(CodeSwitchoverResult, fmt.Sprintf("'%s' is %s on %s", plan.Resource, role, o.Primary))
	if !o.Succeeded {
		state := command.Choose(o.Primary != "", result.Text, "'"+plan.Resource+"' is not "+role+" on any node")
		result = report.Stop(CodeSwitchoverResult, fmt.Sprintf(
			"the switchover failed, and its temporary constraints are removed. %s. See 'pcs history'%s", state, o.Failures()))
	} else if outage, measured := measureOutage(ctx, env, o, began); measured {
		payload["outage_ms"] = outage.Length.Milliseconds()
		result.Text += fmt.Sprintf("\nOutage: %.2f s from the beginning of the %s to the end of the %s. "+
			"Clients may need longer to reconnect.", outage.Length.Seconds(), outage.First, outage.Last)
	} else {
		result.Text += "\nThe outage was not measured, because this node's history is unreadable or lacks the operations."
	}
	if plan.Promoted {
		payload["old_primary_running"] = o.OldPrimaryRunning || o.Primary == plan.From
	}
	reports := report.List{result.With(payload)}
	switch {
	case !plan.Promoted || o.Primary == plan.From:
	case o.OldPrimaryRunning:
		reports = append(reports, report.NewInfo(codeSwitchoverProgress, "The instance on "+plan.From+" is running unpromoted"))
	default:
		reports = append(reports, report.NewWarning("RESOURCE_SWITCHOVER_OLD_PRIMARY_DOWN", fmt.Sprintf(
			"The instance on %s is not running.%s\n%s", plan.From, command.Choose(o.Succeeded, o.Failures(), ""), o.RejoinAdvice())))
	}
	if ids := o.LeftDown(); len(ids) > 0 && o.Succeeded {
		reports = append(reports, report.Stop("RESOURCE_DOES_NOT_RUN", fmt.Sprintf(
			"%s did not come back after the switchover. See 'pcs why %s'", command.ResourceList(ids), ids[0])))
	}
	return env.Conclude(reports)
}

// measureOutage reads the outage from this node's history, which gpcsd writes in the background.
func measureOutage(ctx context.Context, env command.Env, o *switchover.Outcome, began time.Time) (switchover.Outage, bool) {
	archive := store.OpenArchive(env.RootDir())
	if days, err := archive.Days(); err != nil || len(days) == 0 {
		return switchover.Outage{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	for {
		h, _ := archive.History(began, env.Clock().Add(time.Minute), history.Action) // after an error, records are missing
		if outage, ok := o.Outage(h.Records, began); ok {
			return outage, true
		}
		if !ctxtime.Sleep(ctx, switchoverPollInterval) {
			return switchover.Outage{}, false
		}
	}
}

var _ = command.Declare(command.Plain, func(r *SwitchOver) command.Descriptor {
	const waitHelp = "Wait at most this many seconds. The switchover continues after that."
	return command.Descriptor{
		Name:    "resource switchover",
		Usage:   "<resource id> [node] [--yes] [--wait=n] [--output-format text|json]",
		Summary: "Move the promoted role, or a group, to another node with a single outage.",
		Details: "Without a node, the instance with the highest promotion score takes over. The command is refused if the " +
			"agent does not permit the promotion, or if the resource would move back. Unless the agent is known to end the " +
			"writes with a demotion, the old primary stops first. If the command is interrupted, the " +
			"cluster completes the switchover and removes its temporary constraints. On a terminal, the command asks before " +
			"it empties PostgreSQL's unlogged tables.",
		Examples:   []string{"db-clone", "db-clone node2 --output-format json"},
		Permission: auth.Write, Plan: command.PlanEffects, NotInPcs: true, Prose: true,
		Syntax: command.Syntax{command.Arg(&r.Resource), command.OptionalArg(&r.Node),
			command.Flag(opt.Yes.WithHelp("Do not prompt if unlogged tables would be emptied."), &r.Confirmed),
			command.TimeoutOption(opt.Wait.WithHelp(waitHelp), (*command.Input).WaitSeconds, &r.Timeout), command.Accepts(opt.TextOrJSON)},
		API: []command.API{command.NewAPI("resource.switchover", auth.Write, command.ResourceParam(&r.Resource),
			command.OptionalNodeParam(&r.Node).Help("The default is the best candidate."),
			param.Seconds("wait", &r.Timeout).Optional().Help(waitHelp)).RequireWholeCIB()},
	}
})
