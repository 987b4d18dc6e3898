package actions

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// start starts the instance as a standby. It does not wait for a recovery, a rewind or a copy.
func (i *instance) start(ctx context.Context) error {
	if i.session == nil && i.server.SQL.RunsUnused(ctx) { // a new package has started it, and it has nothing to lose
		if err := i.shutDown(ctx); err != nil {
			return err
		}
	}
	if i.isPromoted() && !i.server.Processes.IsRunning() { // the node has killed it at the end of its lease
		if err := i.endSession(ctx); err != nil {
			return err
		}
	}
	if i.isPromoted() || i.acceptsWrites() {
		return errors.New("PostgreSQL is already running as a primary")
	}
	v, err := i.awaitCluster(ctx)
	if err != nil {
		return err
	}
	data, _ := i.identify(ctx)
	if err := i.refuseRival(i.configuredRival(ctx, v, data)); err != nil {
		return err
	}
	if err := i.checkOwnership(v, data); err != nil {
		return err
	}
	if err := i.claimDirectory(); err != nil {
		return err
	}
	i.adoptService(ctx, v.Record)
	// Before the first promotion, it is unknown which directories hold the database, so none is touched.
	// While no primary runs, awaitPrimary starts the server, and reports the position even if that fails.
	keepsData := data.IsUsed() && v.me.Request != postgresql.Rebuild
	if v.HasRunningPrimary() && keepsData && !i.currentJob().isActive {
		if err := i.startStandby(ctx); err != nil {
			return err
		}
	}
	return i.tolerate(i.tendStandby(ctx, v))
}

// endSession removes what is left of an instance that the cluster has recorded as stopped without running its stop.
func (i *instance) endSession(ctx context.Context) error {
	if err := i.shutDown(ctx); err != nil {
		return err
	}
	i.session = nil
	return i.runDir.remove("")
}

// acceptsWrites reports whether the server is running, and is not a standby.
func (i *instance) acceptsWrites() bool {
	return i.server.Processes.IsRunning() && !i.server.Data.IsStandby()
}

// awaitCluster repeats syncCluster until the cluster responds, or the action's time is up.
func (i *instance) awaitCluster(ctx context.Context) (v *view, err error) {
	_ = server.Poll(ctx, func() (bool, error) { // err has the last result
		v, err = i.syncCluster(ctx)
		return !errors.Is(err, errNoCluster), nil
	})
	return v, err
}

// checkOwnership refuses a directory of another database.
func (i *instance) checkOwnership(v *view, data postgresql.Data) error {
	if !v.Record.IsForeign(data) || v.me.Request == postgresql.Rebuild {
		return nil
	}
	return fmt.Errorf("%s "+postgresql.ForeignData+" (system %s instead of %s). "+
		"If it is the upgraded or restored one, %s. Otherwise, set pgdata or run 'pcs postgresql rebuild %s %s'",
		i.server.DataDir, data.System, v.Record.System,
		postgresql.AdoptionAdvice(i.primitive(), i.node()), i.primitive(), i.node())
}

// tolerate drops an error in reaching the cluster, and a step that the witness or an assertion has refused. None of
// them says anything about the server, so they must not cause a recovery. The next monitor repeats the work.
func (i *instance) tolerate(err error) error {
	if errors.Is(err, errNoCluster) || errors.Is(err, errNoSwap) || errors.Is(err, errInvariant) {
		i.logf("%v", err)
		return nil
	}
	return err
}

// startTime is how long an action waits for the server to accept connections.
const startTime = 2 * time.Second

// abortAtOnce is the limit with which Lifecycle.Stop does not wait for a clean shutdown.
const abortAtOnce time.Duration = 0

// launch configures and starts the stopped server in the role that its data directory has. Each of the settings has the
// form name=value, and is added to the server's command line.
func (i *instance) launch(ctx context.Context, settings ...string) error {
	if err := i.server.Lifecycle.Stop(ctx, abortAtOnce); err != nil { // a killed server can leave processes
		return err
	}
	control, err := i.server.Data.ReadControl(ctx)
	if err == nil {
		err = i.saveInitialPassword()
	}
	if err != nil {
		return err
	}
	enforced, err := i.server.Lifecycle.Configure(ctx, i.params, control)
	if err != nil {
		return err
	}
	return i.server.Lifecycle.Start(ctx, startTime, append(enforced, settings...)...)
}

// launchStandby starts the stopped server as a standby without an upstream.
func (i *instance) launchStandby(ctx context.Context) error {
	err := errors.Join(
		i.server.Lifecycle.Stop(ctx, abortAtOnce),
		i.server.Data.MarkStandby(),
		i.server.Slots.RemoveStandbySlots(),
		i.server.Stash.Restore(),
	)
	if err != nil {
		return err
	}
	i.closeArchive(ctx)
	return i.launch(ctx)
}

// startStandby makes sure that the server runs as a standby, and that a later exit counts as a failure.
func (i *instance) startStandby(ctx context.Context) error {
	if !i.server.Processes.IsRunning() {
		sessionErr := i.updateSession(func(s *session) {
			s.PeerHosts = "" // the names are resolved again for each start
			s.ExpectsServer = false
			s.MustCompareWAL = true
		})
		if err := errors.Join(sessionErr, i.launchStandby(ctx)); err != nil {
			return err
		}
	}
	if !i.session.ExpectsServer {
		if err := i.allowPeers(ctx, server.Live{}); err != nil {
			i.logf("%v", err) // each monitor tries again, and the status has the error
		}
	}
	return i.updateSession(func(s *session) { s.ExpectsServer = true })
}

// shutDown ends any job and stops the server. A clean shutdown may take two thirds of the action's timeout.
func (i *instance) shutDown(ctx context.Context) error {
	limit := i.timeout() * 2 / 3
	if i.hasFailedDisk() { // a clean shutdown has to write WAL
		limit = abortAtOnce
	}
	return errors.Join(i.cancelJob(ctx), i.server.Service.Stop(ctx, limit))
}

// hasFailedDisk reports whether the primary's monitor has failed because the server could not write its WAL. session.WALStall does not
// show that, because one reading of a busy server can set it.
func (i *instance) hasFailedDisk() bool { return i.isPromoted() && i.session.HasFailedDisk }

// stop succeeds as soon as no process is left, whatever the state of the data or of the cluster. A failed stop would
// get the node fenced.
func (i *instance) stop(ctx context.Context) error {
	wasPrimary := i.isRunningPrimary()
	if err := i.shutDown(ctx); err != nil {
		return err
	}
	if i.session == nil {
		return nil
	}
	if err := i.runDir.remove(""); err != nil {
		return err
	}
	return i.tolerate(i.leaveCluster(ctx, wasPrimary))
}

// leaveCluster deletes the attributes of a stopped instance. The status goes last, because saveMembership reads it.
// wasPrimary is true if the server ran as the primary until this action.
func (i *instance) leaveCluster(ctx context.Context, wasPrimary bool) error {
	if err := i.setAttribute(ctx, i.scoreAttribute(), ""); err != nil {
		return err
	}
	if i.session.HasReadScore {
		if err := i.setAttribute(ctx, postgresql.ReadAttribute(i.primitive()), ""); err != nil {
			return err
		}
	}
	switch v, err := i.readCluster(ctx); {
	case err != nil:
		i.logf("%v", err)
	case v.isDeleted():
		i.releaseOrphan(ctx, v, wasPrimary)
		if err := i.publishNonceMark(ctx, v); err != nil { // the CIB has no record, so this deletes the mark
			i.logf("%v", err)
		}
	default:
		if err := i.saveMembership(ctx, v); err != nil {
			i.logf("%v", err) // the next start may then wait for absent nodes
		}
	}
	return i.setAttribute(ctx, postgresql.StatusAttribute(i.primitive()), "")
}

// monitor checks the server, and then does the next step towards full redundancy. A probe leaves the server alone.
func (i *instance) monitor(ctx context.Context) error {
	i.keepLayout()
	job := i.currentJob()
	isRunning := i.server.Processes.IsRunning()
	isStarted := i.session != nil
	isPromoted := i.isPromoted()
	// While a job replaces a standby's data, the directory may lack the file that marks a standby.
	hasStandbyJob := job.isActive && !isPromoted
	switch {
	case isPromoted && job.isRestarting(): // a requested restart must not cause a failover
		i.exitCode = runningPromoted
		return nil
	case !isStarted && !isRunning && i.server.Processes.Exist():
		return errors.New("the main process of PostgreSQL has exited, but others are left")
	case !isStarted && (!isRunning || i.server.SQL.RunsUnused(ctx)): // the server of a new package is not an instance
		i.exitCode = notRunning
		return nil
	case !isRunning && isPromoted:
		return failure{failedPromoted, i.server.Processes.CheckAlive()}
	case !isRunning && i.session.ExpectsServer:
		return i.server.Processes.CheckAlive()
	case isRunning && !i.server.Data.IsStandby() && !hasStandbyJob:
		return i.monitorPrimary(ctx)
	case isPromoted:
		return failure{failedPromoted, errors.New("the primary has been made a standby outside the cluster")}
	case !isStarted:
		return errors.New("PostgreSQL was started outside the cluster, and must restart to get the agent's settings")
	case i.isProbe():
		return nil
	}
	v, err := i.syncCluster(ctx)
	if err == nil {
		err = i.tendStandby(ctx, v)
	}
	return i.tolerate(err)
}

// reload applies the reloadable parameters. The primary's next monitor applies synchronous, and a derived password.
func (i *instance) reload(ctx context.Context) error {
	if i.session == nil || !i.session.ExpectsServer {
		return nil
	}
	if err := errors.Join(i.saveInitialPassword(), i.server.Settings.ApplyParams(i.params)); err != nil {
		return err
	}
	if !i.session.IsPrimary || !i.passwords.IsChosen {
		return nil
	}
	return i.prepareRole(ctx, i.passwords.Wanted, nil)
}

// notify does at once what the next monitor would do, and seals the standbys before a promotion.
func (i *instance) notify(ctx context.Context) error {
	event := i.meta("notify_type") + "-" + i.meta("notify_operation")
	if i.session == nil || event == "pre-start" {
		return nil
	}
	if i.session.IsPrimary {
		return i.notifyPrimary(ctx, event)
	}
	if event == "pre-stop" {
		return nil
	}
	if i.acceptsWrites() { // the cluster has not promoted it, so its monitor fails
		return nil
	}
	v, err := i.syncCluster(ctx)
	switch {
	case err != nil:
		return err
	case event == "pre-demote":
		i.updateSlotsNow(ctx, v)
		return i.reassess(ctx, v)
	case (event == "post-demote" || event == "post-stop") && i.announcesHandover(v):
		return nil // the notification before that promotion reports the data, and sets the score
	case event == "pre-promote" && !i.announcesRunningPrimary(v):
		err = i.seal(ctx, v)
	default:
		err = i.tendStandby(ctx, v)
	}
	// Without a primary, the scheduler needs this instance's score before the next monitor.
	needsScore := v.me.Status.State == postgresql.Waiting && event != "post-promote"
	if err != nil || !needsScore {
		return err
	}
	return i.awaitForecast(ctx, v)
}

// announcesHandover reports whether the primary has shut down cleanly, and the current transition promotes a node.
func (i *instance) announcesHandover(v *view) bool {
	return v.Record.Final != 0 && strings.TrimSpace(i.meta("notify_promote_uname")) != ""
}

// announcesRunningPrimary reports whether a notification announces the promotion of the node that is the primary
// already. The history records a reload as a start, so the scheduler can take a reloaded primary for a standby. That
// promotion holds no election, and a seal would only make the commits wait.
func (i *instance) announcesRunningPrimary(v *view) bool {
	return v.HasRunningPrimary() && strings.TrimSpace(i.meta("notify_promote_uname")) == v.Record.Primary
}
