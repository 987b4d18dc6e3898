package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// tendStandby does the next step for an instance that is not the primary, and publishes its status and score.
func (i *instance) tendStandby(ctx context.Context, v *view) error {
	job := i.currentJob()
	if job.isActive && job.State != postgresql.Connecting {
		return i.reportJob(ctx, v, job)
	}
	if v.me.IsUnmanaged && !i.server.Processes.IsRunning() { // an administrator may be working on the files
		return nil
	}
	if taken, err := i.takeRequest(ctx, v); taken || err != nil {
		return err
	}
	if !job.isActive && job.Task == taskRestart && !i.session.ExpectsServer {
		if err := i.startStandby(ctx); err != nil {
			return err
		}
	}
	switch {
	case v.HasRunningPrimary() && v.Record.Primary != i.node() && !i.isSealed(v):
		return i.follow(ctx, v)
	case slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.Name != i.node() && n.Status.State == postgresql.Promoting }) &&
		v.me.Status.State != "":
		return nil // the promoting node relies on the report
	}
	return i.awaitPrimary(ctx, v)
}

// reportJob publishes the progress of a job that has stopped the server.
func (i *instance) reportJob(ctx context.Context, v *view, j job) error {
	status := postgresql.Status{State: j.State, Progress: j.Progress, Note: j.Reason, Busy: j.Task != taskRejoin}
	if !v.HasRunningPrimary() {
		status.Data.Kind = postgresql.Incomplete
	}
	return i.report(ctx, v, status, postgresql.IneligibleScore)
}

// awaitPrimary publishes the node's data, and sets the score that an election would justify.
func (i *instance) awaitPrimary(ctx context.Context, v *view) error {
	if i.session.ExpectsServer && !i.server.Processes.IsReceiving() { // it would try to connect several times a second
		if err := i.server.Upstream.Detach(); err != nil {
			i.logf("%v", err)
		}
	}
	var fault error
	var isHeld bool
	if data, _ := i.identify(ctx); v.Record.HasPrimary() && !i.session.ExpectsServer && data.IsUsed() &&
		!v.Record.IsForeign(data) && !i.currentJob().isActive && !i.isAboutToStop() && !v.isDeleted() {
		if isHeld = i.keepsUnlogged(ctx, v.Record); isHeld {
			fault = i.server.Config.Check(ctx)
		} else {
			fault = i.startStandby(ctx)
		}
	}
	if fault == nil && i.session.ExpectsServer {
		fault = i.checkSessions(ctx)
	}
	data, lag, err := i.describe(ctx, v.Record)
	if err != nil {
		i.logf("%v", err)
	}
	if isHeld && fault == nil { // the server starts before another node is promoted
		data.IsServed = true
	}
	status := postgresql.Status{State: postgresql.Waiting, Data: data, Lag: postgresql.RoundLag(lag, i.params.MaxLag), Note: v.me.Status.Note}
	if status.IsBroken = fault != nil; status.IsBroken {
		status.Note = fmt.Sprintf("on %s, %v", i.node(), fault)
	} else if v.me.Status.State != postgresql.Waiting || v.me.Status.IsBroken {
		status.Note = ""
	}
	status.IsUnready, status.Slots.IsIncomplete, status.DelaysReplay = v.me.Status.IsUnready, v.me.Status.Slots.IsIncomplete, v.me.Status.DelaysReplay
	status.HasConfigError = v.me.Status.HasConfigError && i.server.Config.Check(ctx) != nil
	if err := i.publish(ctx, v, status); err != nil {
		return err
	}
	_, err = i.forecast(ctx, v)
	return err
}

// forecast sets the score and the note from the published reports.
func (i *instance) forecast(ctx context.Context, v *view) (postgresql.Verdict, error) {
	election, status := i.election(v, false), v.me.Status
	verdict := election.Decide()
	if verdict.Outcome != postgresql.Undecided && !status.IsBroken {
		status.Note = verdict.Reason
	}
	return verdict, i.report(ctx, v, status, election.Score(verdict, i.params.MaxLag))
}

// awaitForecast repeats the forecast until the other instances, which have the same notification, have reported.
func (i *instance) awaitForecast(ctx context.Context, v *view) error {
	if i.election(v, false).Decide().Outcome != postgresql.Undecided || v.HasRunningPrimary() {
		return nil
	}
	_, err := server.PollFor(ctx, time.Second, func() (bool, error) {
		v, err := i.readCluster(ctx)
		if err != nil || v.me.Status.State != postgresql.Waiting {
			return false, err
		}
		verdict, err := i.forecast(ctx, v)
		return verdict.Outcome != postgresql.Undecided, err
	})
	return err
}

// seal disconnects the standby, and publishes its final position under the current record.
func (i *instance) seal(ctx context.Context, v *view) error {
	if v.HasOtherCopy(i.node()) {
		if err := i.withdrawSoleClaim(); err != nil {
			return err
		}
	}
	if err := i.updateSession(func(s *session) { s.Sealed, s.SealedAt = true, v.Record.Generation }); err != nil {
		return err
	}
	if job := i.currentJob(); job.isActive && (job.State == postgresql.Connecting || job.State == postgresql.Restarting) {
		if err := i.cancelJob(ctx); err != nil {
			return err
		}
	} else if job.isActive {
		return i.reportJob(ctx, v, job)
	}
	if err := i.disconnect(ctx, v); err != nil {
		return errors.Join(err, i.updateSession(func(s *session) { s.Sealed = false }))
	}
	if i.session.ExpectsServer && i.session.PeerHosts != "" {
		_ = i.allowPeers(ctx, server.Live{}) // the candidate may fetch WAL from this node, and reports a refusal
	}
	return i.awaitPrimary(ctx, v)
}

// disconnect makes sure that the server receives no WAL. It stops the server if nothing else works, as with a full disk.
func (i *instance) disconnect(ctx context.Context, v *view) error {
	if !i.server.Processes.IsRunning() {
		return nil
	}
	err := i.server.Upstream.Detach()
	if err == nil {
		var isDisconnected bool
		isDisconnected, err = server.PollFor(ctx, 5*time.Second, func() (bool, error) {
			short, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			state, err := i.server.SQL.ReadStandby(short)
			if err != nil { // it accepts no connections, and has ignored the change if its files have an error
				return !i.server.Processes.IsReceiving(), i.server.Config.Check(ctx)
			}
			if state.Upstream != "" && state.ConfigError != "" {
				return false, errors.New(state.ConfigError)
			}
			// A standby that confirms no commit may connect once more, so its reports and its delay need not end.
			if state.Upstream == "" && state.IsHeld() && v.me.IsReporting && !v.Record.Names(i.node()) {
				i.server.Upstream.EndReceiver()
			}
			return state.Upstream == "" && !i.server.Processes.IsReceiving(), nil
		})
		if isDisconnected {
			return nil
		}
	}
	i.logf("stopping PostgreSQL, because it does not disconnect: %v", err)
	if err := i.server.Lifecycle.Stop(ctx, 0); err != nil {
		return err
	}
	return i.updateSession(func(s *session) { s.ExpectsServer = false })
}

const (
	// connectTime is how long a standby tries to connect before a job looks for the cause.
	connectTime = 2 * time.Second
	// quietTime is how long it tries before its status quotes the server's log.
	quietTime = 15 * time.Second
)

// follow makes the instance a standby of the running primary.
func (i *instance) follow(ctx context.Context, v *view) error {
	primary, err := i.peer(v.Record, v.Record.Primary)
	if err != nil {
		return i.report(ctx, v, postgresql.Status{State: postgresql.Stuck, Note: err.Error()}, postgresql.IneligibleScore)
	}
	i.adoptPassword(ctx, primary, v.Node(v.Record.Primary).Status)
	isAttached := i.server.Processes.IsRunning() && i.server.Upstream.Follows(primary, i.node())
	var tlsProblem error
	if !isAttached && i.server.Processes.IsReceiving() && i.server.Upstream.FollowsWithOtherTLS(primary, i.node()) {
		tlsProblem = i.checkConnection(ctx, primary)
		isAttached = tlsProblem != nil // commits may wait for this standby
	}
	if !isAttached && !i.currentJob().isActive {
		if isAttached, err = i.attach(ctx, v, primary); err != nil {
			return err
		}
	}
	status := postgresql.Status{State: postgresql.Connecting}
	if isAttached {
		i.startWatch()
		if status, err = i.readStandby(ctx, v); err != nil {
			return err
		}
	}
	if tlsProblem != nil && status.SurvivesFailover() {
		status.IsUnready, status.IsAdvice, status.Note = true, true, "it keeps its old connection, because sslmode or sslrootcert does not work: "+tlsProblem.Error()
	}
	waited, err := i.disconnectedFor(status.State == postgresql.Connecting)
	if err != nil {
		return err
	}
	job := i.currentJob()
	if status.State == postgresql.Connecting && i.awaitsDelay(ctx, v) {
		status.DelaysReplay, status.Note = true, ""
	} else if status.State == postgresql.Connecting {
		if (!isAttached || waited > connectTime) && job.isDue(v.Record) && !v.me.IsUnmanaged {
			if err := i.startJob(v, taskRejoin, postgresql.Connecting); err != nil {
				return err
			}
		}
		if job.Task != taskRestart && job.Error != "" && job.isFor(v.Record) {
			status.State, status.Note = postgresql.Stuck, job.Error
		} else if isAttached && waited > quietTime && status.Note == "" {
			status.Note = i.server.Log.ConnectionProblem()
		}
	} else if job.Task != taskRejoin && job.Error != "" {
		status.Note = job.Error
	} else if !job.isActive && job.Task != "" {
		err = i.runDir.remove(jobFile)
	}
	if status.State == postgresql.Streaming && !job.isActive {
		i.tendArchive(v)
	}
	status.Slots = i.tendStandbySlots(v, status.State == postgresql.Streaming && !job.isActive)
	if err := errors.Join(err, i.publish(ctx, v, status)); err != nil {
		return err
	}
	return i.setScore(ctx, v, postgresql.StandbyScore(v.Record, *v.me, i.params.MaxLag))
}

// startWatch makes sure that a server that is started by hand in place of this one gets its upstream.
func (i *instance) startWatch() {
	if i.isActive(watchProcess) {
		return
	}
	if err := i.host.spawn(i, watchProcess, nil); err != nil {
		i.logf("%v", err) // the next monitor tries again
	}
}

// runWatch is the main function of watchProcess.
func (i *instance) runWatch(ctx context.Context) error {
	if i.session == nil {
		return fmt.Errorf("the action %s is only for the agent's own use", watchProcess.action)
	}
	i.server.Upstream.WatchManualStarts(ctx)
	return nil
}

// checkConnection tries the current values of sslmode and sslrootcert.
func (i *instance) checkConnection(ctx context.Context, primary server.Peer) error {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	return i.server.Peers.CheckConnection(ctx, primary)
}

// awaitsDelay reports whether a reporting standby still has delayed WAL to replay. It cannot connect before that, and a rewind would
// end the delay.
func (i *instance) awaitsDelay(ctx context.Context, v *view) bool {
	if !v.me.IsReporting || v.Record.Names(i.node()) || !i.server.Processes.IsRunning() {
		return false
	}
	state, err := i.server.SQL.ReadStandby(ctx)
	return err == nil && state.IsDelayed
}

// attach connects the server to the primary if its data is known to be a prefix of the primary's.
func (i *instance) attach(ctx context.Context, v *view, primary server.Peer) (isAttached bool, err error) {
	job := i.currentJob()
	isApproved := job.Task != taskRestart && job.isFor(v.Record) && job.IsDone && !job.IsUsed
	data, _ := i.identify(ctx)
	if err := i.checkOwnership(v, data); err != nil || !data.IsUsed() {
		return false, err
	}
	if err := i.startStandby(ctx); err != nil {
		return false, err
	}
	if !isApproved {
		if data, _, _ = i.describe(ctx, v.Record); !v.Record.CanFollowAtOnce(data) {
			return false, i.disconnect(ctx, v)
		}
	} else if err := i.useJob(job); err != nil {
		return false, err
	}
	// Other nodes must not count on the sealed report once this one can confirm commits.
	if err := i.publish(ctx, v, postgresql.Status{State: postgresql.Connecting, Slots: v.me.Status.Slots}); err != nil {
		return false, err
	}
	if err := errors.Join(i.server.Upstream.Follow(primary, i.node()), i.updateSession(func(s *session) { s.DisconnectedSince = time.Time{} })); err != nil {
		return false, err
	}
	_, err = server.PollFor(ctx, time.Second, func() (bool, error) {
		state, _ := i.server.SQL.ReadStandby(ctx) // the caller reports an error
		return state.Streaming, nil
	})
	return true, err
}

// readStandby returns the status of a standby that is set to follow the primary.
func (i *instance) readStandby(ctx context.Context, v *view) (postgresql.Status, error) {
	if !i.currentJob().isActive {
		if err := i.startStandby(ctx); err != nil {
			return postgresql.Status{}, err
		}
	}
	state, err := i.server.SQL.ReadStandby(ctx)
	refusal, lasted := i.refusal(ctx, err)
	if err != nil {
		switch availability := i.server.Sessions.Ping(ctx); {
		case refusal == postgresql.Stopping && lasted > postgresql.RefusalTime && i.session.ExpectsServer:
			return postgresql.Status{}, errors.New("PostgreSQL was told to stop outside the cluster")
		case availability == server.Silent && i.session.ExpectsServer:
			return postgresql.Status{}, errors.Join(i.server.Processes.CheckAlive(), fmt.Errorf("PostgreSQL does not respond: %w", err))
		case availability != server.Accepting: // it is still recovering
			return postgresql.Status{State: postgresql.Connecting}, nil
		}
	}
	status := postgresql.Status{State: postgresql.Connecting, NeedsRestart: state.NeedsRestart, IsBroken: refusal == postgresql.Damaged,
		DelaysReplay: state.HasDelay}
	if state.IsPaused && !state.HasTarget && !state.IsOutgrown {
		status.Note = "the replay is paused; pg_wal_replay_resume() continues it"
	}
	if err == nil {
		err = i.server.Settings.Reassert(state.Live)
		i.assessStandby(ctx, v, state, &status)
	}
	switch reason := restartReason(state, status); {
	case err != nil && !state.Streaming:
		status.Note = err.Error()
	case reason != "" && !v.me.IsUnmanaged && !i.currentJob().isActive:
		return postgresql.Status{State: postgresql.Restarting, Note: reason}, i.startJob(v, taskRestart, postgresql.Restarting)
	case state.Streaming:
		status.State, status.Lag = postgresql.Streaming, postgresql.RoundLag(int64(state.Known-state.Replayed), i.params.MaxLag)
	case state.IsHeld() && !state.HasTarget && !state.IsOutgrown:
		return i.releaseForReconnect(ctx, v, state, status)
	}
	return status, nil
}

// restartReason returns why a standby must restart, or "".
func restartReason(state server.StandbyState, status postgresql.Status) string {
	switch {
	case state.IsOutgrown:
		return "the primary has raised a limit that must not be lower on a standby"
	case state.HasTarget && status.IsSound():
		return "a recovery target would end the replay"
	case state.IsStartedByHand && status.IsSound():
		return "PostgreSQL was started outside the cluster"
	}
	return ""
}

// takeRequest starts the job that an administrator has requested. It reports whether it has done so.
func (i *instance) takeRequest(ctx context.Context, v *view) (bool, error) {
	task, state := taskRestart, postgresql.Restarting
	switch request := v.me.Request; {
	case request == "" || request == postgresql.ForcePromotion(v.Record):
		return false, nil
	case request == postgresql.Rebuild && v.HasRunningPrimary() && v.IsLeavingSyncSet(i.node()):
		return false, nil
	case request == postgresql.Restart && i.session.IsPrimary:
		state = postgresql.Primary
	case request == postgresql.Restart && i.server.Processes.IsRunning():
	case request == postgresql.Rebuild && !i.session.IsPrimary && v.HasRunningPrimary() && v.Record.Primary != i.node():
		task, state = taskRebuild, postgresql.Copying
	default:
		i.logf("ignoring the request %q, which does not apply now", request)
		return false, i.setAttribute(ctx, postgresql.RequestAttribute(i.primitive()), "")
	}
	if err := i.startRequestedJob(ctx, v, task, state); err != nil || i.session.IsPrimary {
		return true, err
	}
	return true, i.setScore(ctx, v, postgresql.IneligibleScore)
}
