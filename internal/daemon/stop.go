package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/daemon/lifecycle"
	"gpcs/internal/engine/executor"
	"gpcs/internal/engine/health"
	"gpcs/internal/server"
)

// destroyStallTimeout is how long destroy keeps waiting for resources to stop while no action runs in the cluster.
const destroyStallTimeout = 30 * time.Second

// drainTimeout limits the wait for the departures of libcorosync clients before this node leaves the cluster.
const drainTimeout = 2 * time.Second

// stopServices stops this node's resources and then leaves the cluster. pcs requests the two steps separately, as the
// components "pacemaker" and "corosync". The second step includes the first, as it does under systemd. A node that left
// with managed resources would be fenced, or the resources would run twice.
func (d *Daemon) stopServices(ctx context.Context, c api.ClusterCommand) error {
	return d.evacuateAndLeave(ctx, c, c.Force || c.Unit) // systemd continues a shutdown whatever the result
}

// evacuateAndLeave implements stopServices. For mustLeave, see cedeVote.
func (d *Daemon) evacuateAndLeave(ctx context.Context, c api.ClusterCommand, mustLeave bool) error {
	for {
		if err := d.evacuate(ctx, c.Force); err != nil {
			return err
		}
		if d.awaitRecords(ctx, c); c.Component == "pacemaker" {
			return nil
		}
		d.awaitMembers(ctx)
		if err := d.withCommandLock(func() error { return d.leaveIfEvacuated(mustLeave) }); !errors.Is(err, errActiveAgain) {
			return err
		}
	}
}

// maxMemberWait keeps a stop within the timeout of corosync.service, whatever the tolerance.
const maxMemberWait = 15 * time.Second

// awaitMembers waits until enough members respond, or the silent ones have been excluded. Members whose daemons are
// restarting would miss this node's departure, and would later fence the node as unseen.
func (d *Daemon) awaitMembers(ctx context.Context) {
	i := d.current()
	if i == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, min(2*i.cluster.CachedState().Status.Tolerance, maxMemberWait))
	defer cancel()
	_, _ = i.cluster.Read(ctx) // the members acknowledge a read; the node leaves even if that fails
}

// errActiveAgain reports that a resource became active or managed on this node after the node was evacuated.
var errActiveAgain = errors.New("managed resources are active on the evacuated node")

// leaveIfEvacuated is like leave, but changes nothing unless the evacuation still holds. For mustLeave, see cedeVote.
// The caller must hold d.commands.
func (d *Daemon) leaveIfEvacuated(mustLeave bool) error {
	switch i := d.current(); {
	case d.ctx.Err() != nil: // the other nodes expect the next daemon
		return evacuation.ErrInterrupted
	case i == nil:
	case !i.resources.evacuator.Requested():
		return evacuation.ErrStarted
	case !i.resources.evacuator.Evacuated() || !i.resources.guard.mayLeave():
		return errActiveAgain
	default:
		if err := d.cedeVote(i, mustLeave); err != nil {
			return err
		}
	}
	return d.leave()
}

// depart stops this node's resources and then leaves the cluster.
func (d *Daemon) depart() {
	d.work.Go(func() {
		const mustLeave = true
		if err := d.evacuateAndLeave(d.ctx, api.ClusterCommand{}, mustLeave); err != nil {
			d.log.Error("failed to stop cluster services", "err", err)
		}
	})
}

// evacuate asks the cluster to stop or move all resources of this node, and waits until it has. Other commands may run
// in the meantime: a start cancels the evacuation, a kill ends the wait, and a restart resumes the evacuation. If ctx
// ends first, the evacuation continues, as it does in pcs after a client timeout. A later call waits for the same
// evacuation. force is as in api.ClusterCommand.
func (d *Daemon) evacuate(ctx context.Context, force bool) error {
	for isResumed := false; ; isResumed = true {
		var attempt *evacuation.Attempt
		err := d.withCommandLock(func() error {
			state := d.life.get()
			if i := d.current(); i != nil && (!isResumed || state.Evacuate) {
				attempt = i.resources.evacuator.Start(force)
			} else if isResumed && state.Phase != lifecycle.Stopped {
				return evacuation.ErrInterrupted
			}
			if err := d.checkUnsupervised(); err != nil || d.current() != nil || !state.WantsToRun() {
				return err
			}
			return d.leaveIfEvacuated(force) // a pending retry would start resources after the stop has succeeded
		})
		if attempt == nil {
			return err
		}
		select {
		case <-attempt.Done():
		case <-ctx.Done():
			return &api.Error{Code: api.CodeTimeout, Message: "resources on " + d.name + " have not stopped yet. The node is still " +
				"stopping them; run 'pcs cluster start' to cancel the shutdown" + d.describeRemaining()}
		}
		if !errors.Is(attempt.Err(), evacuation.ErrInterrupted) || d.ctx.Err() != nil {
			return attempt.Err()
		}
	}
}

// resumeEvacuation continues the stop of an earlier instance. It must be called before i starts, so that the DC gets the
// request together with the operation record.
func (d *Daemon) resumeEvacuation(i *instance) {
	d.log.Info("resuming the shutdown after a restart of cluster services")
	attempt := i.resources.evacuator.Start(false)
	d.work.Go(func() {
		if <-attempt.Done(); attempt.Err() != nil && i.life.ctx.Err() == nil {
			d.log.Warn("the shutdown has ended, and this node stays in the cluster", "err", attempt.Err())
		}
		d.units.Changed()
	})
}

// checkUnsupervised returns an error if resources may be running although cluster services have not restarted. Only
// the DC can stop them safely, because this node's CIB may be outdated. A kill removes the run marker, and thereby
// accepts that they keep running. The caller must hold d.commands.
func (d *Daemon) checkUnsupervised() error {
	if state := d.life.get(); d.current() != nil || !state.Supervises && state.Phase != lifecycle.Fenced {
		return nil
	}
	active, err := executor.NewStore(d.opts.Root).Active()
	what := report.Quote(active)
	switch {
	case err != nil:
		what = err.Error()
	case len(active) == 0:
		return nil
	}
	return fmt.Errorf("%s %s, and its cluster services have not restarted: %s. Run 'pcs status' on that node for the cause. "+
		"If you cannot fix it, stop the resources manually and run 'pcs cluster kill' there", api.ResourcesStillActive, d.name, what)
}

func (d *Daemon) describeRemaining() string {
	if i := d.current(); i != nil {
		return i.resources.evacuator.DescribeRemaining()
	}
	return ""
}

// leave ends cluster services. It announces a clean departure only if no managed resource may be active here.
// Otherwise the other nodes treat this node as lost.
func (d *Daemon) leave() error {
	switch i := d.current(); {
	case i == nil:
	case !i.resources.guard.mayLeave():
		d.log.Warn("not announcing a clean departure; the other nodes will treat this node as lost", "active", i.resources.guard.activeManaged())
		if i.resources.policy.MustWithdraw() {
			i.resources.executor.Withdraw()
		}
	default:
		i.resources.executor.Left()
		draining, cancelDrain := context.WithTimeout(d.ctx, drainTimeout)
		defer cancelDrain()
		i.ipcServer.Leave(draining)
		if err := i.cluster.Leave(d.ctx); err != nil {
			d.log.Warn("failed to announce departure to the other nodes", "err", err)
		}
	}
	return d.killServices(lifecycle.Ended{Phase: lifecycle.Stopped})
}

// destroy stops the resources of this node and removes the node from its cluster. Each stop gets its full timeout.
// If a managed resource stays active while other members could start it, destroy fails and changes nothing else.
func (d *Daemon) destroy(ctx context.Context) error {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	if i := d.current(); i != nil {
		go cancelWhenStalled(waiting, cancel, i.cluster.Document)
	}
	evacuateErr := d.evacuate(waiting, true)
	if evacuateErr != nil && ctx.Err() != nil {
		return evacuateErr
	}
	return d.withCommandLock(func() error {
		if err := d.checkUnsupervised(); err != nil {
			return err
		}
		if i := d.current(); i != nil && len(i.cluster.State().OnlinePeers()) > 0 {
			i.resources.guard.departing.Store(true) // the evacuation may have failed, so the DC may still send a start
			if active := i.resources.guard.activeManaged(); len(active) > 0 {
				i.resources.guard.departing.Store(false)
				return fmt.Errorf("%s %s: %s. Stop them and run 'pcs resource refresh', or run 'pcs cluster kill' on that node "+
					"to leave them running. Then try again", api.ResourcesStillActive, i.node.name, report.Quote(active))
			}
		}
		if evacuateErr != nil {
			d.log.Warn("failed to stop all resources before destroying the cluster", "err", evacuateErr)
		}
		if err := d.leave(); err != nil {
			return err
		}
		return errors.Join(d.enable(ctx, false), d.disableRemoteService(ctx), executor.NewStore(d.opts.Root).Remove(),
			backup.RollBackInterrupted(d.opts.Root), server.RemoveClusterFiles(d.opts.Root))
	})
}

// cancelWhenStalled calls cancel once the CIB has shown no pending action for destroyStallTimeout, in addition to the
// time for which the health endpoints may drain.
func cancelWhenStalled(ctx context.Context, cancel func(), document func() *cib.Document) {
	timeout := destroyStallTimeout
	if doc := document(); doc != nil && health.Mentions(doc, option.HealthDrainTime) {
		if c, err := model.UnpackConfiguration(doc, time.Now().Unix()); err == nil { // otherwise nothing drains
			timeout += health.LongestDrain(c)
		}
	}
	for lastBusy := time.Now(); time.Since(lastBusy) < timeout; {
		if !ctxtime.Sleep(ctx, time.Second) {
			return
		}
		if ophistory.HasPending(document()) {
			lastBusy = time.Now()
		}
	}
	cancel()
}

// disableRemoteService disables and stops pacemaker_remote, so that this host is no longer a remote node of any
// cluster.
func (d *Daemon) disableRemoteService(ctx context.Context) error {
	s, err := d.remote.Service(ctx)
	if err != nil || !s.Enabled && !s.Running {
		return err
	}
	return errors.Join(d.remote.Do(ctx, "disable"), d.remote.Do(ctx, "stop"))
}
