package actions

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file seals an instance before a promotion. A sealed instance confirms no further commit under the current
// record, so its report stays true even if the old primary is still running.

// disconnectTime is how long a standby may take to end its connection before its server is stopped instead.
const disconnectTime = 5 * time.Second

// isSealed reports whether this instance must not follow a primary under the current record.
func (i *instance) isSealed(v *view) bool {
	return i.session.Sealed && i.session.SealedAt == v.Record.Generation
}

// seal disconnects the standby, and then publishes the end of its WAL as a sealed report. In the other order, the
// standby could confirm a commit that its report does not show, and the election would promote a node without that
// commit.
func (i *instance) seal(ctx context.Context, v *view) error {
	if v.HasOtherCopy(i.node()) { // the sealed report of a lone primary lets another node take over
		if err := i.withdrawSoleClaim(); err != nil {
			return err
		}
	}
	// The session comes first, so that no later action connects the server again if this one is interrupted.
	err := i.updateSession(func(s *session) {
		s.Sealed = true
		s.SealedAt = v.Record.Generation
	})
	if err != nil {
		return err
	}
	if job := i.currentJob(); job.isActive {
		replacesData := job.State != postgresql.Connecting && job.State != postgresql.Restarting
		if replacesData { // the node has no position to report
			return i.reportJob(ctx, v, job)
		}
		// The job has not touched the data. It must not go on to do so once the position has been reported.
		if err := i.cancelJob(ctx); err != nil {
			return err
		}
	}
	if err := i.disconnect(ctx, v); err != nil { // the server may still confirm commits
		return errors.Join(err, i.updateSession(func(s *session) { s.Sealed = false }))
	}
	if i.session.ExpectsServer && i.session.PeerHosts != "" {
		_ = i.allowPeers(ctx, server.Live{}) // the candidate may fetch WAL from this node, and reports a refusal
	}
	return i.awaitPrimary(ctx, v)
}

// disconnect makes sure that the server receives no WAL. It stops the server if nothing else works, as with a full
// disk.
func (i *instance) disconnect(ctx context.Context, v *view) error {
	if !i.server.Processes.IsRunning() {
		return nil
	}
	err := i.server.Upstream.Detach()
	if err == nil {
		var isDone bool
		isDone, err = server.PollFor(ctx, disconnectTime, func() (bool, error) { return i.hasDisconnected(ctx, v) })
		if isDone {
			return nil
		}
	}
	i.logf("stopping PostgreSQL, because it does not disconnect: %v", err)
	if err := i.server.Lifecycle.Stop(ctx, abortAtOnce); err != nil {
		return err
	}
	return i.leaveServerStopped()
}

// hasDisconnected reports whether the detached server has dropped its upstream, and its connection has ended. The error
// says why it never will.
func (i *instance) hasDisconnected(ctx context.Context, v *view) (bool, error) {
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	state, err := i.server.SQL.ReadStandby(short)
	if err != nil { // it accepts no connections, and has ignored the change if its files have an error
		return !i.server.Processes.IsReceiving(), i.server.Config.Check(ctx)
	}
	if state.Upstream != "" {
		if state.ConfigError != "" { // it ignores every reload
			return false, errors.New(state.ConfigError)
		}
		return false, nil
	}
	// A standby that confirms no commit may connect once more, so its reports and its delay need not end.
	if state.IsHeld() && v.servesOnlyReports() {
		i.server.Upstream.EndReceiver()
	}
	return !i.server.Processes.IsReceiving(), nil
}

// servesOnlyReports reports whether this node is a reporting standby that has left the synchronous set.
func (v *view) servesOnlyReports() bool { return v.me.IsReporting && !v.Record.Names(v.me.Name) }
