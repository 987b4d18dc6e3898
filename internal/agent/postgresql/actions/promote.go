package actions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// reportTime is how long a promotion waits for the sealed reports of the other instances.
const reportTime = 10 * time.Second

// promote holds the election, records its result, and then promotes the server. All that can fail without harm comes
// before the record, because afterwards no other node can take over until it has followed this one.
func (i *instance) promote(ctx context.Context) error {
	switch {
	case i.session == nil:
		return failure{notRunning, errors.New("the instance is not started")}
	case i.session.IsPrimary: // the scheduler can promote a running primary again after a reload
		return i.server.Processes.CheckAlive()
	}
	v, verdict, err := i.elect(ctx)
	if err != nil {
		return err
	}
	if next, ok := i.resumedRecord(ctx, v, verdict); ok {
		return i.resume(ctx, v, verdict, next)
	}
	if err := i.prepareCandidate(ctx, v, verdict); err != nil {
		return errors.Join(err, i.noteFailedPromotion(v.Record))
	}
	// The preparation can take long, and may have fetched WAL, so the election is repeated. That of a first start
	// is not, because the winner's server has changed its report by starting.
	if v.Record.HasPrimary() {
		v, verdict, err = i.elect(ctx)
		if err != nil {
			return err
		}
	}
	if verdict.Outcome == postgresql.Behind {
		return fmt.Errorf("%s still has later commits than this node", verdict.Source)
	}
	former := v.Record
	if err := i.recordPromotion(ctx, v, verdict); err != nil {
		return err
	}
	if err := i.promoteServer(ctx, v); err != nil {
		return err
	}
	if err := i.completePromotion(ctx, v); err != nil {
		return err
	}
	return i.openForWrites(ctx, v, former)
}

// prepareCandidate makes the server replay all of the elected WAL.
func (i *instance) prepareCandidate(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	if !v.Record.HasPrimary() { // once marked as a standby, such data would not start outside the cluster either
		if control, err := i.server.Data.ReadControl(ctx); err == nil && control.HasMinimalWAL() {
			return postgresql.ErrMinimalWAL
		}
	}
	if err := errors.Join(i.cancelJob(ctx), i.startStandby(ctx)); err != nil {
		return err
	}
	if verdict.Source != "" {
		// The administrator has accepted a loss, so a forced promotion continues without that WAL.
		if err := i.catchUp(ctx, v, verdict); err != nil && verdict.Outcome != postgresql.Forced {
			return err
		}
	}
	return i.awaitReplay(ctx, v.me.Status.Data.End)
}

// elect seals this instance and waits for a verdict. It returns an error unless that is Allowed, Forced or Behind.
func (i *instance) elect(ctx context.Context) (*view, postgresql.Verdict, error) {
	var v *view
	var verdict postgresql.Verdict
	_, err := server.PollFor(ctx, reportTime, func() (isDecided bool, err error) {
		v, err = i.syncCluster(ctx)
		if err != nil {
			return false, err
		}
		// The notification before the promotion has normally done this, but it can be lost, or the record can have
		// changed.
		hasSealedReport := v.me.Status.IsSealedUnder(v.Record) && i.isSealed(v)
		if !hasSealedReport || i.server.Processes.IsReceiving() {
			if err := i.seal(ctx, v); err != nil {
				return false, err
			}
		}
		i.consultWitness(ctx, v)
		verdict = i.bindingElection(v).Decide()
		return verdict.Outcome != postgresql.Undecided, nil
	})
	if err != nil {
		return v, verdict, err
	}
	if verdict.Outcome == postgresql.Refused || verdict.Outcome == postgresql.Undecided {
		// With its score, the scheduler would choose this node again.
		refusal := fmt.Errorf("not promoting, because %s", verdict.Reason)
		return v, verdict, errors.Join(refusal, i.setScore(ctx, v, postgresql.IneligibleScore))
	}
	return v, verdict, nil
}

// timelines returns the local WAL and the ID of its highest timeline. PostgreSQL gives a new timeline the next ID.
func (i *instance) timelines(ctx context.Context) (log wal.Log, highest uint32, err error) {
	control, err := i.server.Data.ReadControl(ctx)
	if err != nil {
		return log, 0, err
	}
	log = i.server.Data.WAL(control)
	ids, err := log.Timelines()
	return log, slices.Max(append(ids, log.CheckpointTimeline)), err
}

// recordPromotion stores this node as the primary, with the timeline that its promotion will begin. The record comes
// before the promotion, so that no other node begins a timeline with the same ID if this one crashes in between.
func (i *instance) recordPromotion(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	_, highest, err := i.timelines(ctx)
	if err != nil {
		return err
	}
	election := i.bindingElection(v)
	timeline := i.chooseTimeline(ctx, v.Record, verdict, highest)
	next := election.Promotion(verdict, i.params.Mode, timeline)
	next.Port, err = i.server.Processes.Port()
	if err != nil {
		return err
	}
	if verdict.Outcome == postgresql.Forced {
		i.logf("promoting on request, although acknowledged commits may be missing")
	}
	return i.recordPrimary(ctx, v, verdict, next)
}

// recordPrimary stores a record that names this node as the primary, and makes it the origin of the data. Without that
// origin, the data could count as written outside the cluster once another node is the primary, and be replaced.
func (i *instance) recordPrimary(ctx context.Context, v *view, verdict postgresql.Verdict,
	next postgresql.Record) error {
	if err := i.assertElected(v, verdict); err != nil {
		return err
	}
	if next.ID == "" {
		next.ID = postgresql.NewRecordID(rand.Text())
	}
	// From here on, the other instances keep their reports, and none of them wins an election.
	if err := i.publish(ctx, v, postgresql.Status{State: postgresql.Promoting}); err != nil {
		return err
	}
	if err := i.writeRecord(ctx, v, next); err != nil {
		return err
	}
	return i.storeOrigin(next)
}

// storeOrigin makes a record that names this node as the primary the origin of the data.
func (i *instance) storeOrigin(r postgresql.Record) error {
	wanted := origin{RecordID: r.ID, Overrides: r.Overrides}
	if stored, _ := i.origin(); stored != wanted {
		return i.storeFile(originFile, wanted)
	}
	return nil
}

// promoteServer makes the server end its recovery, and begin the timeline of the pending record. Its commits wait until
// openForWrites.
func (i *instance) promoteServer(ctx context.Context, v *view) error {
	if err := i.assertMayLeaveRecovery(v); err != nil {
		return err
	}
	// Only now is it certain that this server follows no other primary, whose timeline could have one of the skipped
	// IDs.
	if err := i.server.Timelines.Skip(v.Record.Parent.ID, v.Record.Timeline.ID); err != nil {
		return err
	}
	return i.server.Lifecycle.Promote(ctx)
}

// completePromotion checks and records the timeline that the server has begun. It stops a server that has left out some
// of the elected WAL, before any node follows it.
func (i *instance) completePromotion(ctx context.Context, v *view) error {
	log, highest, err := i.timelines(ctx)
	if err != nil {
		return err
	}
	history, err := log.History(highest)
	if err != nil {
		return err
	}
	if err := v.Record.CheckFork(history); err != nil {
		return errors.Join(err, i.server.Lifecycle.Stop(ctx, abortAtOnce))
	}
	completed := v.Record
	completed.Timeline = history.Last()
	completed.IsPending = false
	return i.writeRecord(ctx, v, completed)
}

// openForWrites lets the new primary acknowledge commits. Until now, they have waited for a standby that does not
// exist. former is the record from before the promotion.
func (i *instance) openForWrites(ctx context.Context, v *view, former postgresql.Record) error {
	if err := i.prepareForFollowers(ctx, v, former); err != nil {
		return err
	}
	if err := i.makeCommitsWait(v, v.Record.Standbys); err != nil {
		return err
	}
	err := i.updateSession(func(s *session) {
		s.IsPrimary = true
		s.Sealed = false
		s.PromotedAt = time.Now()
		s.AwaitedSlots = postgresql.NamesOf(i.server.Slots.ConsumerNames())
		// These measurements are from the time as a standby, or from an earlier time as the primary.
		s.DisconnectedSince = time.Time{}
		s.Stopping = ""
		s.Sample = 0
		s.Refusal = observation{}
		s.HasFailed, s.HasFailedDisk = false, false
		s.Stall = postgresql.Stall{}
		s.WALStall = postgresql.WALStall{}
		s.Full = observation{}
		s.Disconnected = observation{}
	})
	if err != nil {
		return err
	}
	defer i.tendArchive(v)
	return i.tolerate(i.report(ctx, v, postgresql.Status{State: postgresql.Primary}, postgresql.PrimaryScore))
}

// prepareForFollowers creates the role for replication, and a slot for each node that is expected to follow. The slots
// keep the WAL for those that are down.
func (i *instance) prepareForFollowers(ctx context.Context, v *view, former postgresql.Record) error {
	var followers []string
	for _, n := range v.Nodes {
		if n.Name != i.node() && (n.Started || former.Names(n.Name)) {
			followers = append(followers, n.Name)
		}
	}
	isFirstPrimary := !former.HasPrimary()
	password := i.passwords.AtPromotion(v.Cluster, i.node(), i.server.Credentials.StoredPassword(), isFirstPrimary)
	err := i.prepareRole(ctx, password, followers)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("create the role %s and the replication slots: %w", server.Role, err)
	if isFirstPrimary || !i.server.Processes.IsRunning() {
		return err
	}
	// No other node can take over now, and another promotion would fail in the same way. The role normally exists
	// already, and a standby creates its own slot.
	i.logf("%v", err)
	return nil
}
