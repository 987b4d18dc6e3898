package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file connects a standby to the running primary, and reports its state.

const (
	// connectTime is how long a standby tries to connect before a job looks for the cause.
	connectTime = 2 * time.Second
	// quietTime is how long it tries before its status quotes the server's log.
	quietTime = 15 * time.Second
	// streamingWait is how long an action waits for a new connection, so that it can publish the state Streaming.
	streamingWait = time.Second
)

// follow takes the next step towards streaming from the running primary, and publishes the status and the score. It
// connects the server if that is known to be safe. Otherwise it starts a job, and a later call uses the result.
func (i *instance) follow(ctx context.Context, v *view) error {
	primary, err := i.peer(v.Record, v.Record.Primary)
	if err != nil {
		return i.reportStuck(ctx, v, err)
	}
	i.adoptPassword(ctx, primary, v.Node(v.Record.Primary).Status)
	isAttached, tlsProblem := i.isAttached(ctx, primary)
	if !isAttached && !i.currentJob().isActive {
		isAttached, err = i.attach(ctx, v, primary)
		if errors.Is(err, errInvariant) {
			return i.reportStuck(ctx, v, err)
		}
		if err != nil {
			return err
		}
	}
	status := postgresql.Status{State: postgresql.Connecting}
	if isAttached {
		i.startWatch()
		status, err = i.readStandby(ctx, v)
		if err != nil {
			return err
		}
	}
	if tlsProblem != nil && status.SurvivesFailover() {
		status.IsUnready = true
		status.IsAdvice = true
		status.Note = "it keeps its old connection, because sslmode or sslrootcert does not work: " + tlsProblem.Error()
	}
	isConnecting := status.State == postgresql.Connecting
	waited, err := i.disconnectedFor(isConnecting)
	if err != nil {
		return err
	}
	job := i.currentJob()
	var cleanupErr error
	switch {
	case isConnecting && i.awaitsDelay(ctx, v):
		status.DelaysReplay = true
		status.Note = ""
	case isConnecting:
		status, err = i.pursueConnection(v, status, job, isAttached, waited)
		if err != nil {
			return err
		}
	case job.Task != taskRejoin && job.Error != "": // a failed rejoin no longer matters to a connected standby
		status.Note = job.Error
	case !job.isActive && job.Task != "": // the job has ended, and has nothing more to report
		cleanupErr = i.runDir.remove(jobFile)
	}
	isSteady := status.State == postgresql.Streaming && !job.isActive
	if isSteady {
		i.tendArchive(v)
	}
	status.Slots = i.tendStandbySlots(v, isSteady)
	if err := errors.Join(cleanupErr, i.publish(ctx, v, status)); err != nil {
		return err
	}
	return i.setScore(ctx, v, postgresql.StandbyScore(v.Record, *v.me, i.params.MaxLag))
}

// pursueConnection handles a standby that has not been streaming for the time waited. It starts a job that finds out
// whether the data must be rewound or copied, and returns the status with the known cause. last is the latest job.
func (i *instance) pursueConnection(v *view, status postgresql.Status, last job, isAttached bool,
	waited time.Duration) (postgresql.Status, error) {
	// An attached server normally connects by itself. It cannot if the primary no longer has the WAL that it needs.
	needsJob := !isAttached || waited > connectTime
	if needsJob && last.isDue(v.Record) && !v.me.IsUnmanaged {
		if err := i.startJob(v, taskRejoin, postgresql.Connecting); err != nil {
			return status, err
		}
	}
	if last.isRejoinFor(v.Record) && last.Error != "" {
		status.State = postgresql.Stuck
		status.Note = last.Error
	} else if isAttached && waited > quietTime && status.Note == "" {
		status.Note = i.server.Log.ConnectionProblem()
	}
	return status, nil
}

// reportStuck publishes why the instance cannot follow the primary.
func (i *instance) reportStuck(ctx context.Context, v *view, cause error) error {
	return i.report(ctx, v, postgresql.Status{State: postgresql.Stuck, Note: cause.Error()}, postgresql.IneligibleScore)
}

// isAttached reports whether the server is set to follow the primary. If new values of sslmode or sslrootcert do not
// work, a connection with the old ones counts too, because commits may wait for this standby. tlsProblem then says why.
func (i *instance) isAttached(ctx context.Context, primary server.Peer) (isAttached bool, tlsProblem error) {
	if i.server.Processes.IsRunning() && i.server.Upstream.Follows(primary, i.node()) {
		return true, nil
	}
	if i.server.Processes.IsReceiving() && i.server.Upstream.FollowsWithOtherTLS(primary, i.node()) {
		tlsProblem = i.checkConnection(ctx, primary)
	}
	return tlsProblem != nil, tlsProblem
}

// attach connects the server to the primary if its data is known to be a prefix of the primary's. Either the record
// shows that, or a job has just compared the histories. PostgreSQL itself compares only timeline IDs and positions.
func (i *instance) attach(ctx context.Context, v *view, primary server.Peer) (isAttached bool, err error) {
	job := i.currentJob()
	// A job's comparison permits one connection. It says nothing about the data that the server has afterwards.
	isApproved := job.isRejoinFor(v.Record) && job.IsDone && !job.IsUsed
	data, _ := i.identify(ctx)
	if err := i.checkOwnership(v, data); err != nil || !data.IsUsed() {
		return false, err
	}
	if err := i.startStandby(ctx); err != nil {
		return false, err
	}
	if isApproved {
		if err := i.useJob(job); err != nil {
			return false, err
		}
	} else if !i.canFollowAtOnce(ctx, v.Record, primary) {
		return false, i.disconnect(ctx, v) // it may still be set to follow an earlier primary
	}
	// Other nodes must not count on the sealed report once this one can confirm commits.
	if err := i.publish(ctx, v, postgresql.Status{State: postgresql.Connecting, Slots: v.me.Status.Slots}); err != nil {
		return false, err
	}
	if err := i.connect(v, primary); err != nil {
		return false, err
	}
	_, err = server.PollFor(ctx, streamingWait, func() (bool, error) {
		state, _ := i.server.SQL.ReadProgress(ctx) // the caller reports an error
		return state.Streaming, nil
	})
	return true, err
}

// canFollowAtOnce reports whether the data is known to be a prefix of the primary's without a job. Its timeline and
// position show that only if no other server has written to it, so the WAL itself is compared after each start.
func (i *instance) canFollowAtOnce(ctx context.Context, r postgresql.Record, primary server.Peer) bool {
	data, _, _ := i.describe(ctx, r)
	if !r.CanFollowAtOnce(data) {
		return false
	}
	if !i.session.MustCompareWAL {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	differs, err := i.server.Peers.HasOtherWAL(ctx, primary, data.Timeline.ID, data.End)
	return err == nil && !differs // the job tries again, and reports an error
}

// connect makes the server stream from the primary under this node's name, with which it can confirm commits.
func (i *instance) connect(v *view, primary server.Peer) error {
	if err := i.assertMayFollow(v); err != nil {
		return err
	}
	err := i.server.Upstream.Follow(primary, i.node())
	return errors.Join(err, i.updateSession(func(s *session) {
		s.DisconnectedSince = time.Time{}
		s.MustCompareWAL = false
	}))
}

// readStandby returns the status of a standby that is set to follow the primary. It also restarts a server whose
// settings keep it from following. An error fails the monitor.
func (i *instance) readStandby(ctx context.Context, v *view) (postgresql.Status, error) {
	if !i.currentJob().isActive {
		if err := i.startStandby(ctx); err != nil {
			return postgresql.Status{}, err
		}
	}
	state, err := i.server.SQL.ReadStandby(ctx)
	refusal, lasted := i.refusal(ctx, err)
	if err != nil {
		availability := i.server.Sessions.Ping(ctx)
		if err := i.checkUnqueryableStandby(err, availability, refusal, lasted); err != nil {
			return postgresql.Status{}, err
		}
		if availability != server.Accepting { // it is still recovering
			return postgresql.Status{State: postgresql.Connecting}, nil
		}
	}
	status := postgresql.Status{
		State:        postgresql.Connecting,
		NeedsRestart: state.NeedsRestart,
		IsBroken:     refusal == postgresql.Damaged,
		DelaysReplay: state.HasDelay,
	}
	if state.IsPaused && !state.ReplayNeedsRestart() {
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
		status = postgresql.Status{State: postgresql.Restarting, Note: reason}
		return status, i.startJob(v, taskRestart, postgresql.Restarting)
	case state.Streaming:
		status.State = postgresql.Streaming
		status.Lag = postgresql.RoundLag(int64(state.Known-state.Replayed), i.params.MaxLag)
	case state.IsHeld() && !state.ReplayNeedsRestart(): // it does not reconnect until its replay continues
		return i.releaseForReconnect(ctx, v, state, status)
	}
	return status, nil
}

// checkUnqueryableStandby returns an error if a standby whose query has failed needs a recovery by the cluster. That is
// so only if it is stuck in a shutdown, or does not respond at all. One that refuses sessions may still be
// recovering, which a restart would only prolong. lasted is for how long it has refused them in the same way.
func (i *instance) checkUnqueryableStandby(queryErr error, availability server.Availability,
	refusal postgresql.Refusal, lasted time.Duration) error {
	switch {
	case !i.session.ExpectsServer: // a job may have stopped it
		return nil
	case refusal == postgresql.Stopping && lasted > postgresql.RefusalTime:
		return errors.New("PostgreSQL was told to stop outside the cluster")
	case availability == server.Silent:
		return errors.Join(i.server.Processes.CheckAlive(), fmt.Errorf("PostgreSQL does not respond: %w", queryErr))
	}
	return nil
}

// startWatch makes sure that a server that is started by hand in place of this one gets its upstream. The agent hides
// that setting from other servers, because a copy of the database could confirm commits in this node's name.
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

// awaitsDelay reports whether a reporting standby still has delayed WAL to replay. It cannot connect before that, and a
// rewind would end the delay.
func (i *instance) awaitsDelay(ctx context.Context, v *view) bool {
	if !v.servesOnlyReports() || !i.server.Processes.IsRunning() {
		return false
	}
	state, err := i.server.SQL.ReadStandby(ctx)
	return err == nil && state.IsDelayed
}

// restartReason returns why a standby must restart, or "". A standby with a problem in its configuration or data may
// not start again, so it restarts only if it can no longer replay anyway.
func restartReason(state server.StandbyState, status postgresql.Status) string {
	switch {
	case state.IsOutgrown: // PostgreSQL has paused the replay, and a start raises the limit
		return "the primary has raised a limit that must not be lower on a standby"
	case state.HasTarget && status.IsSound():
		return "a recovery target would end the replay"
	case state.IsStartedByHand && status.IsSound():
		// It lacks the settings that the agent enforces. With its own restore_command, it could advance after a seal.
		return "PostgreSQL was started outside the cluster"
	}
	return ""
}
