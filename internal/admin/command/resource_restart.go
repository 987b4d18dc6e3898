package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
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
func (r RestartResource) Run(ctx context.Context, env Env) error {
	if !r.Exact {
		if err := CheckKind(ctx, env, []string{r.ID}, false, ""); err != nil {
			return err
		}
	}
	before, err := observe(ctx, env)
	if err != nil {
		return err
	}
	// A ban would make the cluster fail over, and back.
	if d, err := database.Find(before.cluster, r.ID); err == nil && r.Node != "" && d.Primary() == r.Node &&
		len(before.running(d.Top).names()) == 1 {
		return RestartDatabase{ID: r.ID, Node: r.Node, Timeout: r.Timeout}.Run(ctx, env)
	}
	if outer := resource.CloneOrBundleOf(before.doc, r.ID); outer != "" && !r.Exact {
		env.Report(report.NewWarning("RESOURCE_IN_CLONE", fmt.Sprintf(
			"using %s... (if a resource is a clone or bundle you must use the clone or bundle name)", outer)))
		r.ID = outer
	}
	if err := r.checkRunning(ctx, env, before.doc); err != nil {
		return err
	}
	stop, start := r.steps(before.doc)
	affected, err := r.checkPossible(env, before, stop, start)
	if err != nil {
		return err
	}
	warnAboutObstacles(ctx, env, affected, false)
	var stopped *snapshot
	var stopErr error
	isStopped := func(now *snapshot) bool {
		return len(now.active(r.ID).on(r.Node)) == 0 && r.isSettled(affected, now) && !awaitsProbe(affected, now)
	}
	err = env.Temporarily(ctx, quietly(stop), quietly(start), func() { stopped, stopErr = r.await(ctx, env, isStopped) })
	if err := cmp.Or(err, stopErr); err != nil {
		return err
	}
	if stuck := stopped.active(r.ID).on(r.Node).names(); len(stuck) > 0 {
		return r.failure("%s did not stop. The configuration has been restored.%s", resourceList(stuck), stopped.why(stuck...))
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
	return Errorf(codeRestartError, r.payload(), "Error restarting resource: "+format, args...)
}

func (r RestartResource) checkRunning(ctx context.Context, env Env, doc *cib.Document) error {
	where, err := locate(ctx, env, r.ID)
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
		return Errorf(codeRestartError, r.payload(), "%s is not running on %s and so cannot be restarted there: %s",
			r.ID, r.Node, where.Text(r.ID))
	}
	return nil
}

// checkPossible fails if the cluster would not stop the resource, or would not start it again. It returns the running
// instances of the primitives that the restart interrupts, except for those that the cluster is about to stop anyway.
func (r RestartResource) checkPossible(env Env, before *snapshot, stop, start Edit) (affected instances, err error) {
	undisturbed, err := before.predict(env, func(*cib.Document) report.List { return nil })
	if err != nil {
		return nil, err
	}
	stopped, err := before.predict(env, stop)
	if err != nil {
		return nil, err
	}
	if stuck := stopped.active(r.ID).on(r.Node).names(); stopped.reliable && len(stuck) > 0 {
		return nil, r.failure("the cluster would not stop %s. %s%s", resourceList(stuck), env.ChangeSummary(), stopped.why(stuck...))
	}
	running := before.running("")
	interrupted := append(running.fewerIn(stopped.running("")), before.running(r.ID).names()...)
	stopping := running.fewerIn(undisturbed.running(""))
	affected = running.where(func(i instance) bool {
		return slices.Contains(interrupted, i.primitive) && !slices.Contains(stopping, i.primitive)
	})
	started, err := stopped.predict(env, start)
	if err != nil {
		return nil, err
	}
	if down := r.stillDown(affected, started); started.reliable && len(down) > 0 {
		return nil, r.failure("the cluster would not start %s again. %s%s", resourceList(down), env.ChangeSummary(), started.why(down...))
	}
	return affected, nil
}

// stillDown returns the affected primitives that have lost a running instance.
func (r RestartResource) stillDown(affected instances, now *snapshot) []string {
	down := affected.fewerIn(now.running(""))
	if len(down) == 0 && len(now.running(r.ID).on(r.Node)) == 0 {
		return []string{r.ID}
	}
	return down
}

// await waits until the cluster is idle, or until two consecutive polls find that a step is done. A slow or failing
// resource elsewhere can keep the cluster busy for any length of time, and must not keep this resource stopped.
func (r RestartResource) await(ctx context.Context, env Env, done func(*snapshot) bool) (*snapshot, error) {
	waitCtx, cancel := context.WithCancel(ctx)
	var idle bool
	var waitErr error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		idle, waitErr = env.WaitIdle(waitCtx, cmp.Or(r.Timeout, DefaultWaitTimeout))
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
				return nil, r.failure("waiting timeout%s", PendingActions(ctx, env))
			}
			return observe(ctx, env)
		case <-poll:
		}
		now, err := observe(ctx, env) // if the error persists, it also ends the wait
		isDone := err == nil && done(now)
		if isDone && wasDone {
			return now, nil
		}
		wasDone = isDone
	}
}

// isSettled reports whether no operation is in flight for the resource or for the affected primitives.
func (r RestartResource) isSettled(affected instances, now *snapshot) bool {
	ids := affected.names()
	return !slices.ContainsFunc(now.primitives(""), func(p *model.Resource) bool {
		return p.PendingTask != "" && (isWithin(p, r.ID) || slices.Contains(ids, p.ConfiguredID()))
	})
}

// awaitsProbe reports whether the state of an instance is unknown, because gpcsd has restarted on its node. It then only looks
// stopped.
func awaitsProbe(affected instances, now *snapshot) bool {
	return slices.ContainsFunc(affected, func(i instance) bool {
		state := cib.NodeStateByName(now.doc, i.node)
		isOfInstance := func(history *cib.Element) bool {
			primitive, _, _ := strings.Cut(cib.ID(history), ":")
			return primitive == i.primitive && len(cib.Operations(history)) > 0
		}
		return state != nil && cib.RecordedUp(state) && !slices.ContainsFunc(cib.Histories(state), isOfInstance)
	})
}

// awaitStart waits until all instances that the restart stopped are running again.
func (r RestartResource) awaitStart(ctx context.Context, env Env, before *snapshot, affected instances) error {
	deadline := time.Now().Add(min(cmp.Or(r.Timeout, DefaultWaitTimeout), promotionTimeout))
	isStarted := func(now *snapshot) bool {
		return len(r.stillDown(affected, now)) == 0 && len(affected.promoted().fewerIn(now.running("").promoted())) == 0 &&
			r.isSettled(affected, now)
	}
	for {
		now, err := r.await(ctx, env, isStarted)
		if err != nil {
			return err
		}
		down, unpromoted := r.stillDown(affected, now), affected.promoted().fewerIn(now.running("").promoted())
		failed := now.failedSince(before)
		hasFailed := func(id string) bool { return slices.Contains(failed, id) }
		isEnabled := func(p *model.Resource) bool { return p.TargetRole != model.RoleStopped }
		switch own := now.primitives(r.ID); {
		case len(down) > 0 && len(own) > 0 && !slices.ContainsFunc(own, isEnabled):
			return r.failure("%s was disabled during the restart, and stays stopped. See 'pcs history'", r.ID)
		case len(unpromoted) > 0 && !slices.ContainsFunc(unpromoted, hasFailed) && !env.DryRun() && time.Now().Before(deadline):
		case len(down) > 0:
			return r.failure("%s did not start again%s", resourceList(down), now.why(down...))
		case len(unpromoted) > 0:
			return r.failure("%s not promoted again%s", resourcesAre(unpromoted), now.why(unpromoted...))
		default:
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(promotionPollInterval):
		}
	}
}

// steps returns the edits that stop and start the resource.
func (r RestartResource) steps(doc *cib.Document) (stop, start Edit) {
	if r.Node == "" {
		roles := resource.SaveTargetRoles(doc, []string{r.ID})
		return roles.Stop, roles.Restore
	}
	return func(doc *cib.Document) report.List { return resource.BanTemporarily(doc, r.ID, r.Node) },
		func(doc *cib.Document) report.List { return resource.RemoveTemporaryBan(doc, r.ID, r.Node) }
}

var _ = declare(plain, func(r *RestartResource) Descriptor {
	var wait Wait
	return Descriptor{
		Name:    "resource restart",
		Usage:   "<resource id> [node] [--wait=n]",
		Summary: "Stop a resource and start it again.",
		Details: "For a clone or a bundle, name a node to restart only the instance on that node. The command fails " +
			"if a resource that it stopped does not start again. A primary of ocf:gpcs:postgresql restarts in place.",
		Examples:   []string{"web", "db-clone node2 --wait=120"},
		Permission: auth.Write, Plan: PlanEffects,
		Syntax: Syntax{arg(&r.ID), optionalArg(&r.Node),
			timeoutOption(opt.Wait.WithHelp("Wait at most this long for the restart."), (*Input).WaitSeconds, &r.Timeout)},
		API: []API{endpoint("resource.restart", auth.Write, resourceParam(&r.ID), waitParam(&wait),
			param.Implicit(func(*param.Values) { r.Timeout = wait.Timeout }))},
	}
})

// RestoreTargetRoles undoes the temporary stop of a restart or a deletion. A command of release 0.3.0 that is interrupted during
// an upgrade leaves this request to the new executable.
type RestoreTargetRoles struct{ Roles resource.TargetRoles }

// Run implements Change.
func (r RestoreTargetRoles) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, r.Roles.Restore)
}

var _ = declare(plain, func(r *RestoreTargetRoles) Descriptor {
	return Descriptor{
		Print: func() Line { return pcs("resource", "enable").arg(r.Roles.IDs()...) },
	}
})
