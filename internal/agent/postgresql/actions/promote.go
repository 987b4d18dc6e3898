package actions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// reportTime is how long a promotion waits for the sealed reports of the other instances.
const reportTime = 10 * time.Second

// promote holds the election, records its result, and then promotes the server. All that can fail without harm comes before
// the record, because afterwards no other node can take over until it has followed this one.
func (i *instance) promote(ctx context.Context) error {
	switch {
	case i.session == nil:
		return failure{notRunning, errors.New("the instance is not started")}
	case i.session.IsPrimary:
		return i.server.Processes.CheckAlive()
	}
	v, verdict, err := i.elect(ctx)
	if err != nil {
		return err
	}
	if next, ok := i.resumedRecord(ctx, v, verdict); ok {
		return i.resume(ctx, v, next)
	}
	if err := i.prepareCandidate(ctx, v, verdict); err != nil {
		return errors.Join(err, i.noteFailedPromotion(v.Record))
	}
	if v.Record.HasPrimary() { // the first primary's server has changed its report by starting
		if v, verdict, err = i.elect(ctx); err != nil {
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
	// Only now is it certain that this server follows no other primary, whose timeline could have one of the skipped IDs.
	if err := i.server.Timelines.Skip(v.Record.Parent.ID, v.Record.Timeline.ID); err != nil {
		return err
	}
	if err := i.server.Lifecycle.Promote(ctx); err != nil {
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
		if err := i.catchUp(ctx, v, verdict); err != nil && verdict.Outcome != postgresql.Forced {
			return err
		}
	}
	return i.awaitReplay(ctx, v.me.Status.Data.End)
}

// elect seals this instance and waits for a verdict. It returns an error unless the promotion may continue.
func (i *instance) elect(ctx context.Context) (v *view, verdict postgresql.Verdict, err error) {
	_, err = server.PollFor(ctx, reportTime, func() (bool, error) {
		if v, err = i.syncCluster(ctx); err != nil {
			return false, err
		}
		if own := v.me.Status; !own.Sealed || own.SealedAt != v.Record.Generation || !i.isSealed(v) || i.server.Processes.IsReceiving() {
			if err := i.seal(ctx, v); err != nil {
				return false, err
			}
		}
		verdict = i.election(v, true).Decide()
		return verdict.Outcome != postgresql.Undecided, nil
	})
	if err == nil && (verdict.Outcome == postgresql.Refused || verdict.Outcome == postgresql.Undecided) {
		err = errors.Join(fmt.Errorf("not promoting, because %s", verdict.Reason), i.setScore(ctx, v, postgresql.IneligibleScore))
	}
	return v, verdict, err
}

// timelines returns the local WAL and the ID of its highest timeline.
func (i *instance) timelines(ctx context.Context) (log wal.Log, highest uint32, err error) {
	control, err := i.server.Data.ReadControl(ctx)
	if err != nil {
		return log, 0, err
	}
	log = i.server.Data.WAL(control)
	ids, err := log.Timelines()
	return log, slices.Max(append(ids, log.CheckpointTimeline)), err
}

// recordPromotion stores this node as the primary, with the timeline that its promotion will begin.
func (i *instance) recordPromotion(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	_, highest, err := i.timelines(ctx)
	if err != nil {
		return err
	}
	next := i.election(v, true).Promotion(verdict, i.params.Mode, i.chooseTimeline(ctx, v.Record, verdict, highest))
	if next.Port, err = i.server.Processes.Port(); err != nil {
		return err
	}
	if verdict.Outcome == postgresql.Forced {
		i.logf("promoting on request, although acknowledged commits may be missing")
	}
	return i.recordPrimary(ctx, v, next)
}

// recordPrimary stores a record that names this node as the primary, and makes it the origin of the data.
func (i *instance) recordPrimary(ctx context.Context, v *view, next postgresql.Record) error {
	if next.ID == "" {
		next.ID = postgresql.NewRecordID(rand.Text())
	}
	if err := i.publish(ctx, v, postgresql.Status{State: postgresql.Promoting}); err != nil {
		return err
	}
	if err := i.writeRecord(ctx, v, next); err != nil {
		return err
	}
	if o, _ := i.origin(); o != (origin{RecordID: next.ID, Overrides: next.Overrides}) {
		return i.storeFile(originFile, origin{RecordID: next.ID, Overrides: next.Overrides})
	}
	return nil
}

// completePromotion checks and records the timeline that the server has begun.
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
		return errors.Join(err, i.server.Lifecycle.Stop(ctx, 0))
	}
	completed := v.Record
	completed.Timeline, completed.IsPending = history.Last(), false
	return i.writeRecord(ctx, v, completed)
}

// openForWrites lets the new primary acknowledge commits. Until now, they have waited for a standby that does not exist.
func (i *instance) openForWrites(ctx context.Context, v *view, former postgresql.Record) error {
	var followers []string
	for _, n := range v.Nodes {
		if n.Name != i.node() && (n.Started || n.Name == former.Primary || slices.Contains(former.Standbys, n.Name)) {
			followers = append(followers, n.Name)
		}
	}
	password := i.passwords.AtPromotion(v.Cluster, i.node(), i.server.Credentials.StoredPassword(), !former.HasPrimary())
	if err := i.prepareRole(ctx, password, followers); err != nil {
		err = fmt.Errorf("create the role %s and the replication slots: %w", server.Role, err)
		if !former.HasPrimary() || !i.server.Processes.IsRunning() {
			return err
		}
		// No other node can take over now, and another promotion would fail in the same way. The role normally exists
		// already, and a standby creates its own slot.
		i.logf("%v", err)
	}
	if err := i.server.Settings.WaitFor(v.Record.Standbys); err != nil {
		return err
	}
	err := i.updateSession(func(s *session) {
		s.IsPrimary, s.Sealed, s.DisconnectedSince, s.Sample, s.Refusal = true, false, time.Time{}, 0, observation{}
		s.HasFailed, s.Stall, s.Full = false, postgresql.Stall{}, observation{}
		s.AwaitedSlots, s.PromotedAt = postgresql.NamesOf(i.server.Slots.ConsumerNames()), time.Now()
	})
	if err != nil {
		return err
	}
	defer i.tendArchive(v)
	return i.tolerate(i.report(ctx, v, postgresql.Status{State: postgresql.Primary}, postgresql.PrimaryScore))
}

// isRunningPrimary reports whether the cluster has promoted this instance, and its server is running.
func (i *instance) isRunningPrimary() bool {
	return i.session != nil && i.session.IsPrimary && i.server.Processes.IsRunning()
}

// demote shuts the primary down, which sends its last WAL to the standbys, and starts it as a standby; see
// keepsUnlogged for the exception.
func (i *instance) demote(ctx context.Context) error {
	wasHealthy := i.isRunningPrimary()
	if i.session != nil && !i.session.IsPrimary && i.server.Data.IsStandby() && i.server.Processes.IsRunning() {
		return nil
	}
	if wasHealthy {
		i.disconnectAbsentStandbys(ctx)
	}
	if err := i.shutDown(ctx); err != nil || i.session == nil {
		return err
	}
	if err := i.updateSession(func(s *session) { s.IsPrimary = false }); err != nil {
		return err
	}
	control, controlErr := i.server.Data.ReadControl(ctx)
	if err := i.server.Data.MarkStandby(); err != nil {
		i.logf("%v", err) // the next start tries again
	}
	v, err := i.syncCluster(ctx)
	if err != nil {
		return i.tolerate(err)
	}
	if v.isDeleted() {
		i.releaseOrphan(ctx, v, wasHealthy)
		return i.updateSession(func(s *session) { s.ExpectsServer = false })
	}
	if final := v.Record; controlErr == nil && control.IsShutDown() && v.Quorate && final.Primary == i.node() && i.session.Written == final.Decision() {
		final.Final = control.Checkpoint()
		err = i.writeRecord(ctx, v, final)
	}
	if wasHealthy && !i.isAboutToStop() && !i.keepsUnlogged(ctx, v.Record) {
		if err := i.startStandby(ctx); err != nil {
			i.logf("%v", err) // the next notification or monitor tries again, and reports the result
		}
	} else if err := i.updateSession(func(s *session) { s.ExpectsServer = false }); err != nil {
		return err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	return i.tolerate(errors.Join(err, i.publish(ctx, v, postgresql.Status{State: postgresql.Waiting, Data: data})))
}

// isAboutToStop reports whether the current transition has yet to stop this instance. In a restart, the later
// actions have the same list of nodes.
func (i *instance) isAboutToStop() bool {
	isBeforeStop := i.Action == "demote" || i.meta("notify_operation") == "demote"
	return isBeforeStop && slices.Contains(strings.Fields(i.meta("notify_stop_uname")), i.node())
}

// disconnectAbsentStandbys ends the connections for which a shutdown would wait in vain.
func (i *instance) disconnectAbsentStandbys(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var present []string
	if v, err := i.readCluster(ctx); err == nil {
		for _, n := range v.Nodes {
			if n.Status.State == postgresql.Streaming || n.Status.State == postgresql.Connecting {
				present = append(present, n.Name)
			}
		}
		i.leaveWorkToSuccessor(v)
		_ = i.server.SQL.DisconnectAllBut(ctx, present) // the shutdown then takes longer
	}
}
