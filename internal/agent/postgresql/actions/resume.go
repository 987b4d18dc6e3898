package actions

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file keeps the unlogged tables across a clean stop and start of the primary. Its server stays stopped until the
// cluster has chosen the next primary. If that is the same node, the server starts without a recovery.

// keepsUnlogged reports whether the server must stay stopped, because a start as a standby would empty unlogged tables
// that this node may need again.
func (i *instance) keepsUnlogged(ctx context.Context, r postgresql.Record) bool {
	// Until a notification names the node to be promoted, it may be this one.
	successor := cmp.Or(strings.TrimSpace(i.meta("notify_promote_uname")), i.node())
	if r.Primary != i.node() || successor != i.node() {
		return false
	}
	_, ok := i.shutdownWithUnloggedData(ctx)
	return ok
}

// shutdownWithUnloggedData returns the control file of a primary that has shut down cleanly, and has unlogged data.
func (i *instance) shutdownWithUnloggedData(ctx context.Context) (control server.Control, ok bool) {
	if i.server.Processes.IsRunning() {
		return nil, false
	}
	control, err := i.server.Data.ReadControl(ctx)
	return control, err == nil && control.IsShutDown() && i.server.Data.HasUnloggedData()
}

// resumedRecord returns the record under which the elected candidate starts without a recovery, or false if it is
// promoted as usual. A resumed primary begins no new timeline, so nothing would show a fork. It therefore resumes only
// if that saves unlogged data, and if neither a node nor the archive has WAL from after its shutdown.
func (i *instance) resumedRecord(ctx context.Context, v *view, verdict postgresql.Verdict) (postgresql.Record, bool) {
	isFirstStart := !v.Record.HasPrimary()
	if !isFirstStart && v.Record.Primary != i.node() {
		return postgresql.Record{}, false
	}
	control, ok := i.shutdownWithUnloggedData(ctx)
	if !ok || control.HasMinimalWAL() { // prepareCandidate refuses the latter at a first start
		return postgresql.Record{}, false
	}
	e := i.bindingElection(v)
	if !e.CanResume(verdict, control.Checkpoint()) {
		i.logf("emptying the unlogged tables, because another node may have WAL from after this node's shutdown")
		return postgresql.Record{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, i.lastLookup().PromotionTimeout(v.Record, verdict, time.Now()))
	defer cancel()
	if i.server.Timelines.IsContinuedInArchive(ctx, control) {
		i.logf("emptying the unlogged tables, because the archive has WAL from after this node's shutdown")
		return postgresql.Record{}, false
	}
	if isFirstStart {
		return e.FirstResumption(control.Checkpoint()), true
	}
	return v.Record.Resumed(), true
}

// resume records that the primary runs again, and starts its server on the same timeline. The record comes first,
// because its final position would let another node take over without the commits that follow.
func (i *instance) resume(ctx context.Context, v *view, verdict postgresql.Verdict, next postgresql.Record) error {
	if err := errors.Join(i.cancelJob(ctx), i.kill(ctx, archiveProcess)); err != nil {
		return err
	}
	former := v.Record
	if err := i.recordPrimary(ctx, v, verdict, next); err != nil {
		return err
	}
	if err := i.startPrimary(ctx, v); err != nil {
		return errors.Join(err, i.noteFailedPromotion(v.Record))
	}
	if err := i.openForWrites(ctx, v, former); err != nil {
		return err
	}
	// Without a fork, no consumer can be ahead of the primary.
	return i.updateSession(func(s *session) { s.AwaitedSlots = "" })
}

// startPrimary starts the stopped server outside recovery. Its commits wait until openForWrites.
func (i *instance) startPrimary(ctx context.Context, v *view) error {
	if err := i.assertMayLeaveRecovery(v); err != nil {
		return err
	}
	sessionErr := i.updateSession(func(s *session) {
		s.PeerHosts = "" // the names are resolved again for each start
		s.ExpectsServer = true
	})
	// Detach also makes commits wait for a standby that does not exist.
	if err := errors.Join(sessionErr, i.server.Upstream.Detach()); err != nil {
		return err
	}
	if err := i.server.Data.MarkPrimary(); err != nil {
		return err
	}
	if err := i.launch(ctx); err != nil {
		return err
	}
	if err := i.allowPeers(ctx, server.Live{}); err != nil {
		i.logf("%v", err) // each monitor tries again, and the status has the error
	}
	err := server.Poll(ctx, func() (bool, error) {
		return i.server.Sessions.Ping(ctx) == server.Accepting, i.server.Processes.CheckAlive()
	})
	if err != nil {
		return err
	}
	port, err := i.server.Processes.Port()
	if err != nil || port == v.Record.Port {
		return err
	}
	next := v.Record
	next.Port = port // the standbys would try the old one
	return i.writeRecord(ctx, v, next)
}

// wouldKeepUnlogged reports whether an inspected server has unlogged tables, and would resume with them.
func (i *instance) wouldKeepUnlogged(ctx context.Context, found postgresql.Installation, control server.Control) bool {
	switch {
	case found.UnloggedBytes == 0:
		return false
	case i.isForExistingResource(): // an adoption begins a new timeline
		return false
	case found.IsRunning: // its shutdown will write WAL that no archive has
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, postgresql.LookupTimeout)
	defer cancel()
	return control.IsShutDown() && !i.server.Timelines.IsContinuedInArchive(ctx, control)
}
