package resourcecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/override"
)

// RestartResource stops a resource and starts it again. It restores the configuration even if the stop times out.
// If the resource is in a clone or bundle, the whole clone or bundle is restarted. The restart fails unless every
// instance that it stopped is running again, including those of resources that depend on this one.
type RestartResource struct {
	ID      string
	Node    string        // restart only the instance on this node
	Timeout time.Duration // applies to the stop and the start separately; zero selects DefaultWaitTimeout
	// Exact restarts ID itself, as crm_resource does, even if it is in a clone or is a fence device.
	Exact bool
}

const codeRestartError = "RESOURCE_RESTART_ERROR"

// An agent may set its promotion score in a recurring monitor, after the cluster has become idle.
const (
	promotionTimeout      = 2 * time.Minute
	promotionPollInterval = time.Second
)

// busyPollInterval is the time between checks of the resources while the cluster is not idle.
const busyPollInterval = time.Second

// Run implements Change.
func (r RestartResource) Run(ctx context.Context, env command.Env) error {
	if !r.Exact {
		if err := CheckKind(ctx, env, []string{r.ID}, false, ""); err != nil {
			return err
		}
	}
	before, err := command.Observe(ctx, env)
	if err != nil {
		return err
	}
	// A ban would make the cluster fail over, and back.
	if d, err := database.Find(before.Cluster, r.ID); err == nil && r.Node != "" && d.Primary() == r.Node &&
		len(before.Running(d.Top).Names()) == 1 {
		return postgresqlcmd.RestartDatabase{ID: r.ID, Node: r.Node, Timeout: r.Timeout}.Run(ctx, env)
	}
	if outer := resource.CloneOrBundleOf(before.Doc, r.ID); outer != "" && !r.Exact {
		env.Report(report.NewWarning("RESOURCE_IN_CLONE", fmt.Sprintf(
			"using %s... (if a resource is a clone or bundle you must use the clone or bundle name)", outer)))
		r.ID = outer
	}
	if err := r.checkRunning(ctx, env, before.Doc); err != nil {
		return err
	}
	stop, start := r.steps(before.Doc)
	affected, err := r.checkPossible(env, before, stop, start)
	if err != nil {
		return err
	}
	command.WarnAboutObstacles(ctx, env, affected, false)
	var stopped *command.Snapshot
	var stopErr error
	isStopped := func(now *command.Snapshot) bool {
		return len(now.Active(r.ID).On(r.Node)) == 0 && r.isSettled(affected, now) && !awaitsProbe(affected, now)
	}
	interrupt := func(doc *cib.Document) report.List {
		override.MarkRestart(doc)
		return stop(doc)
	}
	err = env.Temporarily(ctx, command.Quietly(interrupt), command.Quietly(start), func() { stopped, stopErr = r.await(ctx, env, isStopped) })
	if err := cmp.Or(err, stopErr); err != nil {
		return err
	}
	if stuck := stopped.Active(r.ID).On(r.Node).Names(); len(stuck) > 0 {
		return r.failure("%s did not stop. The configuration has been restored.%s", command.ResourceList(stuck), stopped.Why(stuck...))
	}
	if err := r.awaitStart(ctx, env, before, affected); err != nil {
		return err
	}
	env.Report(report.NewInfo("RESOURCE_RESTARTED", r.ID+" successfully restarted").With(r.payload()))
	return nil
}

func (r RestartResource) payload() report.Payload {
	return report.Payload{"resource": r.ID, "node": r.Node}
}

func (r RestartResource) failure(format string, args ...any) error {
	return command.Errorf(codeRestartError, r.payload(), "Error restarting resource: "+format, args...)
}

func (r RestartResource) checkRunning(ctx context.Context, env command.Env, doc *cib.Document) error {
	where, err := command.Locate(ctx, env, r.ID)
	if err != nil {
		return err
	}
	if r.Node == "" {
		if len(where.Nodes(false)) == 0 {
			return r.failure("%s", where.Text(r.ID))
		}
		return nil
	}
	if reports := resource.BanTemporarily(doc.Copy(), r.ID, r.Node); reports.Failed() {
		return env.Conclude(reports)
	}
	if !slices.Contains(where.Nodes(false), r.Node) {
		return command.Errorf(codeRestartError, r.payload(), "%s is not running on %s and so cannot be restarted there: %s",
			r.ID, r.Node, where.Text(r.ID))
	}
	return nil
}

// checkPossible fails if the cluster would not stop the resource, or would not start it again. It returns the running
// instances of the primitives that the restart interrupts, except for those that the cluster is about to stop anyway.
func (r RestartResource) checkPossible(env command.Env, before *command.Snapshot, stop, start command.Edit) (affected command.Instances, err error) {
	undisturbed, err := before.Predict(env, func(*cib.Document) report.List { return nil })
	if err != nil {
		return nil, err
	}
	stopped, err := before.Predict(env, stop)
	if err != nil {
		return nil, err
	}
	if stuck := stopped.Active(r.ID).On(r.Node).Names(); stopped.Reliable && len(stuck) > 0 {
		return nil, r.failure("the cluster would not stop %s. %s%s", command.ResourceList(stuck), env.ChangeSummary(), stopped.Why(stuck...))
	}
	running := before.Running("")
	interrupted := append(running.FewerIn(stopped.Running("")), before.Running(r.ID).Names()...)
	stopping := running.FewerIn(undisturbed.Running(""))
	affected = running.Where(func(i command.Instance) bool {
		return slices.Contains(interrupted, i.Primitive) && !slices.Contains(stopping, i.Primitive)
	})
	started, err := stopped.Predict(env, start)
	if err != nil {
		return nil, err
	}
	if down := r.stillDown(affected, started); started.Reliable && len(down) > 0 {
		return nil, r.failure("the cluster would not start %s again. %s%s", command.ResourceList(down), env.ChangeSummary(), started.Why(down...))
	}
	return affected, nil
}

// stillDown returns the affected primitives that have lost a running instance.
func (r RestartResource) stillDown(affected command.Instances, now *command.Snapshot) []string {
	down := affected.FewerIn(now.Running(""))
	if len(down) == 0 && len(now.Running(r.ID).On(r.Node)) == 0 {
		return []string{r.ID}
	}
	return down
}

// await waits until the cluster is idle, or until two consecutive polls find that a step is done. A slow or failing
// resource elsewhere can keep the cluster busy for any length of time, and must not keep this resource stopped.
func (r RestartResource) await(ctx context.Context, env command.Env, done func(*command.Snapshot) bool) (*command.Snapshot, error) {
	waitCtx, cancel := context.WithCancel(ctx)
	var idle bool
	var waitErr error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		idle, waitErr = env.WaitIdle(waitCtx, cmp.Or(r.Timeout, command.DefaultWaitTimeout))
	}()
	defer func() { cancel(); <-ended }()
	for wasDone := false; ; {
		var poll <-chan time.Time
		if !env.DryRun() {
			poll = time.After(busyPollInterval)
		}
		select {
		case <-ended:
			if waitErr != nil {
				return nil, waitErr
			}
			if !idle {
				return nil, r.failure("waiting timeout%s", command.PendingActions(ctx, env))
			}
			return command.Observe(ctx, env)
		case <-poll:
		}
		now, err := command.Observe(ctx, env) // if the error persists, it also ends the wait
		isDone := err == nil && done(now)
		if isDone && wasDone {
			return now, nil
		}
		wasDone = isDone
	}
}

// isSettled reports whether no operation is in flight for the resource or for the affected primitives.
func (r RestartResource) isSettled(affected command.Instances, now *command.Snapshot) bool {
	ids := affected.Names()
	return !slices.ContainsFunc(now.Primitives(""), func(p *model.Resource) bool {
		return p.PendingTask != "" && (command.IsWithin(p, r.ID) || slices.Contains(ids, p.ConfiguredID()))
	})
}

// awaitsProbe reports whether the state of an instance is unknown, because gpcsd has restarted on its node. It then only looks
// stopped.
func awaitsProbe(affected command.Instances, now *command.Snapshot) bool {
	return slices.ContainsFunc(affected, func(i command.Instance) bool {
		state := cib.NodeStateByName(now.Doc, i.Node)
		isOfInstance := func(history *cib.Element) bool {
			primitive, _, _ := strings.Cut(cib.ID(history), ":")
			return primitive == i.Primitive && len(cib.Operations(history)) > 0
		}
		return state != nil && cib.RecordedUp(state) && !slices.ContainsFunc(cib.Histories(state), isOfInstance)
	})
}

// awaitStart waits until all instances that the restart stopped are running again.
func (r RestartResource) awaitStart(ctx context.Context, env command.Env, before *command.Snapshot, affected command.Instances) error {
	deadline := time.Now().Add(min(cmp.Or(r.Timeout, command.DefaultWaitTimeout), promotionTimeout))
	isStarted := func(now *command.Snapshot) bool {
		return len(r.stillDown(affected, now)) == 0 && len(affected.Promoted().FewerIn(now.Running("").Promoted())) == 0 &&
			r.isSettled(affected, now)
	}
	for {
		now, err := r.await(ctx, env, isStarted)
		if err != nil {
			return err
		}
		down, unpromoted := r.stillDown(affected, now), affected.Promoted().FewerIn(now.Running("").Promoted())
		failed := now.FailedSince(before)
		hasFailed := func(id string) bool { return slices.Contains(failed, id) }
		isEnabled := func(p *model.Resource) bool { return p.TargetRole != model.RoleStopped }
		switch own := now.Primitives(r.ID); {
		case len(down) > 0 && len(own) > 0 && !slices.ContainsFunc(own, isEnabled):
			return r.failure("%s was disabled during the restart, and stays stopped. See 'pcs history'", r.ID)
		case len(unpromoted) > 0 && !slices.ContainsFunc(unpromoted, hasFailed) && !env.DryRun() && time.Now().Before(deadline):
		case len(down) > 0:
			return r.failure("%s did not start again%s", command.ResourceList(down), now.Why(down...))
		case len(unpromoted) > 0:
			return r.failure("%s not promoted again%s", command.ResourcesAre(unpromoted), now.Why(unpromoted...))
		default:
			return nil
		}
		if !ctxtime.Sleep(ctx, promotionPollInterval) {
			return ctx.Err()
		}
	}
}

// steps returns the edits that stop and start the resource.
func (r RestartResource) steps(doc *cib.Document) (stop, start command.Edit) {
	if r.Node == "" {
		roles := resource.SaveTargetRoles(doc, []string{r.ID})
		return roles.Stop, roles.Restore
	}
	return func(doc *cib.Document) report.List { return resource.BanTemporarily(doc, r.ID, r.Node) },
		func(doc *cib.Document) report.List { return resource.RemoveTemporaryBan(doc, r.ID, r.Node) }
}

var _ = command.Declare(command.Plain, func(r *RestartResource) command.Descriptor {
	var wait command.Wait
	return command.Descriptor{
		Name:    "resource restart",
		Usage:   "<resource id> [node] [--wait=n]",
		Summary: "Stop a resource and start it again.",
		Details: "For a clone or a bundle, name a node to restart only the instance on that node. The command fails " +
			"if a resource that it stopped does not start again. A primary of ocf:gpcs:postgresql restarts in place.",
		Examples:   []string{"web", "db-clone node2 --wait=120"},
		Permission: auth.Write, Plan: command.PlanEffects,
		Syntax: command.Syntax{command.Arg(&r.ID), command.OptionalArg(&r.Node),
			command.TimeoutOption(opt.Wait.WithHelp("Wait at most this long for the restart."), (*command.Input).WaitSeconds, &r.Timeout)},
		API: []command.API{command.NewAPI("resource.restart", auth.Write, command.ResourceParam(&r.ID), command.WaitParam(&wait),
			param.Implicit(func(*param.Values) { r.Timeout = wait.Timeout }))},
	}
})
