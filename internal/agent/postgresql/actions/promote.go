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

const (
	// reportTime is how long a promotion waits for the sealed reports of the other instances.
	reportTime = 10 * time.Second
	// stallTime is how long it waits for a fetch or a replay that makes no progress.
	stallTime = 5 * time.Second
)

// promote holds the election, records its result, and then promotes the server. All that can fail without harm comes before
// the record, because afterwards no other node can take over until it has followed this one.
func (i *instance) promote(ctx context.Context) error {
	switch {
	case i.session == nil:
		return failure{notRunning, errors.New("the instance is not started")}
	case i.session.IsPrimary:
		return i.server.CheckAlive()
	}
	v, verdict, err := i.elect(ctx)
	if err != nil {
		return err
	}
	if !v.Record.HasPrimary() { // once marked as a standby, such data would not start outside the cluster either
		if control, err := i.server.ReadControl(ctx); err == nil && control.HasMinimalWAL() {
			return postgresql.ErrMinimalWAL
		}
	}
	if err := errors.Join(i.cancelJob(ctx), i.startStandby(ctx)); err != nil {
		return err
	}
	if err := i.server.CheckConfiguration(ctx); err != nil { // the server would ignore the synchronous set
		return err
	}
	if verdict.Source != "" {
		if err := i.catchUp(ctx, v, verdict); err != nil && verdict.Outcome != postgresql.Forced {
			return err
		}
	}
	if err := i.awaitReplay(ctx, v.me.Status.Data.End); err != nil {
		return err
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
	if err := i.server.Promote(ctx); err != nil {
		return err
	}
	return i.openForWrites(ctx, v, former)
}

// elect seals this instance and waits for a verdict. It returns an error unless the promotion may continue.
func (i *instance) elect(ctx context.Context) (v *view, verdict postgresql.Verdict, err error) {
	_, err = server.PollFor(ctx, reportTime, func() (bool, error) {
		if v, err = i.syncCluster(ctx); err != nil {
			return false, err
		}
		if own := v.me.Status; !own.Sealed || own.SealedAt != v.Record.Generation || !i.isSealed(v) || i.server.IsReceiving() {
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

// awaitProgress waits until read returns the target. It returns false if the position has stalled.
func (i *instance) awaitProgress(ctx context.Context, target wal.LSN, read func() (wal.LSN, error)) (bool, error) {
	var reached wal.LSN
	advanced := time.Now()
	err := server.Poll(ctx, func() (bool, error) {
		position, err := read()
		if position > reached {
			reached, advanced = position, time.Now()
		}
		return reached >= target || time.Since(advanced) > stallTime, errors.Join(err, i.server.CheckAlive())
	})
	return reached >= target, err
}

// catchUp fetches the WAL that another standby has and this one lacks, and seals the instance again.
func (i *instance) catchUp(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	i.logf("fetching the WAL up to %s from %s", verdict.Target, verdict.Source)
	source, err := i.peer(v.Record, verdict.Source)
	if err == nil {
		err = i.awaitReplay(ctx, v.me.Status.Data.End) // a standby connects only when it has replayed its own WAL
	}
	if err == nil {
		err = i.server.FetchFrom(source)
	}
	if err != nil {
		return err
	}
	isDone, err := i.awaitProgress(ctx, verdict.Target, func() (wal.LSN, error) {
		data, _, _ := i.describe(ctx, v.Record) // an error counts as no progress
		return data.End, nil
	})
	if err == nil && !isDone {
		err = fmt.Errorf("cannot fetch the latest commits from %s: %s", verdict.Source, i.server.ConnectionProblem())
	}
	return errors.Join(err, i.seal(ctx, v))
}

// awaitReplay waits until the server can be promoted, and as long as it makes progress in replaying the WAL up to end. The
// promotion itself finishes a replay that is paused.
func (i *instance) awaitReplay(ctx context.Context, end wal.LSN) error {
	err := server.Poll(ctx, func() (bool, error) {
		control, err := i.server.ReadControl(ctx)
		return control.IsRecovering(), errors.Join(err, i.server.CheckAlive())
	})
	if err != nil {
		return err
	}
	_, err = i.awaitProgress(ctx, end, i.replayed(ctx))
	return err
}

// replayed returns a function that reads the replay position. That is 0 while the server accepts no connections.
func (i *instance) replayed(ctx context.Context) func() (wal.LSN, error) {
	return func() (wal.LSN, error) {
		state, err := i.server.ReadStandby(ctx)
		if err != nil && i.server.Ping(ctx) == server.Accepting {
			if state, err = i.server.ReadStandby(ctx); err != nil {
				return 0, fmt.Errorf("the user %s cannot query PostgreSQL: %w", i.params.User, err)
			}
		}
		return state.Replayed, nil
	}
}

// timelines returns the local WAL and the ID of its highest timeline.
func (i *instance) timelines(ctx context.Context) (log wal.Log, highest uint32, err error) {
	control, err := i.server.ReadControl(ctx)
	if err != nil {
		return log, 0, err
	}
	log = i.server.Log(control)
	ids, err := log.Timelines()
	return log, slices.Max(append(ids, log.CheckpointTimeline)), err
}

// recordPromotion stores this node as the primary, with the timeline that its promotion will begin.
func (i *instance) recordPromotion(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	_, highest, err := i.timelines(ctx)
	if err != nil {
		return err
	}
	next := i.election(v, true).Promotion(verdict, i.params.Mode, highest+1)
	if next.Port, err = i.server.Port(); err != nil {
		return err
	}
	if next.ID == "" {
		next.ID = postgresql.NewRecordID(rand.Text())
	}
	if verdict.Outcome == postgresql.Forced {
		i.logf("promoting on request, although acknowledged commits may be missing")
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

// openForWrites lets the promoted server acknowledge commits. Until now, they have waited for a standby that does not exist.
func (i *instance) openForWrites(ctx context.Context, v *view, former postgresql.Record) error {
	log, highest, err := i.timelines(ctx)
	if err != nil {
		return err
	}
	history, err := log.History(highest)
	if err != nil {
		return err
	}
	if actual := v.Record; actual.Timeline != history.Last() && len(history) > 1 { // restore_command can supply more than is local
		actual.Timeline, actual.Parent = history.Last(), history[len(history)-2]
		if err := i.writeRecord(ctx, v, actual); err != nil {
			return err
		}
	}
	var followers []string
	for _, n := range v.Nodes {
		if n.Name != i.node() && (n.Started || n.Name == former.Primary || slices.Contains(former.Standbys, n.Name)) {
			followers = append(followers, n.Name)
		}
	}
	if err := i.server.PrepareForStandbys(ctx, i.params.Password, followers); err != nil {
		return fmt.Errorf("create the role %s and the replication slots: %s", server.Role, strings.ReplaceAll(err.Error(), i.params.Password, "***"))
	}
	if err := i.server.WaitFor(v.Record.Standbys); err != nil {
		return err
	}
	err = i.updateSession(func(s *session) { s.IsPrimary, s.Sealed, s.DisconnectedSince = true, false, time.Time{} })
	if err != nil {
		return err
	}
	return i.tolerate(i.report(ctx, v, postgresql.Status{State: postgresql.Primary}, postgresql.PrimaryScore))
}

// demote shuts the primary down, which sends its last WAL to the standbys, and starts it as a standby.
func (i *instance) demote(ctx context.Context) error {
	wasHealthy := i.session != nil && i.session.IsPrimary && i.server.IsRunning()
	if i.session != nil && !i.session.IsPrimary && i.server.IsStandby() && i.server.IsRunning() {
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
	control, controlErr := i.server.ReadControl(ctx)
	if err := i.server.MarkStandby(); err != nil {
		i.logf("%v", err) // the next start tries again
	}
	v, err := i.syncCluster(ctx)
	if err != nil {
		return i.tolerate(err)
	}
	if final := v.Record; controlErr == nil && control.IsShutDown() && v.Quorate && final.Primary == i.node() && i.session.Written == final.String() {
		final.Final = control.Checkpoint()
		err = i.writeRecord(ctx, v, final)
	}
	if wasHealthy && !i.isAboutToStop() {
		if err := i.startStandby(ctx); err != nil {
			return err
		}
	} else if err := i.updateSession(func(s *session) { s.ExpectsServer = false }); err != nil {
		return err
	}
	data, _, _ := i.describe(ctx, v.Record) // the kind shows an error
	return i.tolerate(errors.Join(err, i.publish(ctx, v, postgresql.Status{State: postgresql.Waiting, Data: data})))
}

// isAboutToStop reports whether the current transition stops this instance.
func (i *instance) isAboutToStop() bool {
	return slices.Contains(strings.Fields(i.meta("notify_stop_uname")), i.node())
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
		_ = i.server.DisconnectAllBut(ctx, present) // the shutdown then takes longer
	}
}
