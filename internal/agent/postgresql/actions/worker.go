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

// shutdownTime is how long a job waits for a clean shutdown.
const shutdownTime = 5 * time.Minute

// worker runs a job.
type worker struct {
	*instance
	job job
	// keep selects the files that survive a copy or rewind.
	keep server.Keep
}

// begin announces the step that is about to stop the server.
func (w *worker) begin(state postgresql.State, reason string) error {
	w.logf("gpcs: %s, because %s", state, reason)
	w.job.State = state
	w.job.Reason = reason
	w.job.Progress = 0
	return w.runDir.store(jobFile, w.job)
}

// progress stores a percentage. Each change of the status makes the scheduler run, so it is rounded.
func (w *worker) progress(percent int64) {
	const step = 5
	if rounded := max(percent/step*step, 1); rounded != w.job.Progress {
		w.job.Progress = rounded
		_ = w.runDir.store(jobFile, w.job) // the transfer matters more than its progress
	}
}

// restart restarts the server in its role. It leaves a server running whose configuration would prevent the start.
func (w *worker) restart(ctx context.Context) error {
	if err := errors.Join(w.server.Config.CheckRestart(ctx), w.server.Access.CheckRules(ctx)); err != nil {
		return fmt.Errorf("the restart was refused: %w", err)
	}
	_ = w.server.SQL.Checkpoint(ctx) // it only shortens the shutdown
	if err := w.server.Service.Stop(ctx, shutdownTime); err != nil {
		return err
	}
	var settings []string
	if w.job.SkipsDelay {
		settings = append(settings, server.NoDelay)
	}
	if err := errors.Join(w.kill(ctx, archiveProcess), w.launch(ctx, settings...)); err != nil {
		return err
	}
	_, err := server.PollFor(ctx, shutdownTime, func() (bool, error) {
		return w.server.Sessions.Ping(ctx) == server.Accepting, w.server.Processes.CheckAlive()
	})
	return err
}

// rejoin makes the data a prefix of the primary's.
func (w *worker) rejoin(ctx context.Context) error {
	record := w.job.Record
	primary, err := w.peer(record, record.Primary)
	if err == nil {
		err = w.saveInitialPassword()
	}
	if err != nil {
		return err
	}
	// The data is read first, because it can advance in the meantime, and must not seem to be ahead of the primary.
	data, dataErr := w.readSettledData(ctx)
	upstream, err := w.register(ctx, primary)
	if err != nil {
		return err
	}
	w.keep, err = w.findKeep(ctx, data)
	if err != nil {
		return err
	}
	if w.job.Task == taskRebuild {
		return w.copy(ctx, primary, "an administrator has requested it")
	}
	isInterrupted := w.checkFinished() != nil || w.server.Copier.HasPartialCopy()
	// The agent replaces unreadable data only if one of its own jobs has left it so.
	isUnreadable := data.End == 0 && data.Kind != postgresql.Empty
	if (isUnreadable && !isInterrupted) || record.IsForeign(data) {
		return fmt.Errorf("%s is not a readable copy of the database: %v. "+
			"'pcs postgresql rebuild %s %s' moves it aside",
			w.server.DataDir, dataErr, w.primitive(), w.node())
	}
	plan, err := w.verifyPlan(ctx, primary, data, record.PlanRejoin(data, upstream.Upstream))
	if err != nil {
		return err
	}
	if plan.Method == postgresql.Rewind {
		if err := w.checkRewind(record, data, plan.Fork); err != nil {
			return err
		}
		err := w.rewind(ctx, primary, plan)
		if errors.Is(err, server.ErrNoSession) { // a copy needs only replication connections
			if obstacle := w.server.Mover.CheckRoomForCopy(); obstacle != nil {
				return fmt.Errorf("%w. End a session there. The node cannot get a new copy instead, because %w",
					err, obstacle)
			}
		} else if err == nil || w.canRewindAgain(err) {
			return err
		}
		if _, lost := w.register(ctx, primary); lost != nil { // a copy would fail too, after moving the data aside
			return err
		}
		plan = postgresql.Rejoin{Method: postgresql.Copy, Reason: "the rewind has failed: " + err.Error()}
	}
	if plan.Method == postgresql.Copy {
		return w.copy(ctx, primary, plan.Reason)
	}
	return nil
}

// verifyPlan replaces a plan by a copy if the WAL that it would keep is not the primary's. A server that was started
// outside the cluster, or a clone of a node, writes other records on the same timeline.
func (w *worker) verifyPlan(ctx context.Context, primary server.Peer, data postgresql.Data,
	plan postgresql.Rejoin) (postgresql.Rejoin, error) {
	if plan.Method == postgresql.Copy {
		return plan, nil
	}
	keptEnd := data.End
	if plan.Method == postgresql.Rewind {
		keptEnd = plan.Fork
	}
	differs, err := w.server.Peers.HasOtherWAL(ctx, primary, data.Timeline.ID, keptEnd)
	if err != nil {
		return plan, fmt.Errorf("cannot compare the WAL with the primary's: %w", err)
	}
	if differs {
		reason := fmt.Sprintf("the node's WAL before %s differs from the primary's, so it may have other commits", keptEnd)
		return postgresql.Rejoin{Method: postgresql.Copy, Reason: reason}, nil
	}
	return plan, nil
}

// canRewindAgain reports whether a failed rewind has left the data unchanged, and may succeed in a later attempt.
func (w *worker) canRewindAgain(err error) bool {
	return !errors.Is(err, server.ErrWALMissing) && w.checkFinished() == nil
}

// findKeep returns what a copy or rewind must keep of the given data. That includes the unarchived WAL that the primary
// lacks. The node fetches the rest again afterwards.
func (w *worker) findKeep(ctx context.Context, data postgresql.Data) (server.Keep, error) {
	record := w.job.Record
	keep := server.Keep{Configuration: record.KeepsConfiguration(data)}
	if data.System != record.System || !w.server.Data.HasBacklogFile() {
		return keep, nil
	}
	primary, err := w.readPeerArchive(ctx, record, record.Primary)
	if err != nil {
		return keep, fmt.Errorf("cannot query the primary %s: %w", record.Primary, err)
	}
	keep.WAL = w.server.Data.CompleteWAL(ctx, slices.DeleteFunc(primary.Backlog().Pending, primary.HasComplete))
	return keep, nil
}

// stopServer stops the server before its data is replaced.
func (w *worker) stopServer(ctx context.Context) error {
	w.server.Lifecycle.LeaveBacklog()
	return errors.Join(w.kill(ctx, archiveProcess), w.server.Service.Stop(ctx, shutdownTime))
}

// readSettledData describes the data once the server has finished its crash recovery, which pg_rewind needs.
func (w *worker) readSettledData(ctx context.Context) (postgresql.Data, error) {
	err := server.Poll(ctx, func() (bool, error) {
		if w.checkFinished() != nil { // the server of an interrupted job may never settle
			return true, nil
		}
		control, err := w.server.Data.ReadControl(ctx)
		if w.job.Task == taskRebuild || !w.server.Processes.IsRunning() {
			return true, err
		}
		return control.IsRecovering() && !w.server.Data.AwaitsFirstStart(), err
	})
	data, _, describeErr := w.describe(ctx, w.job.Record)
	return data, errors.Join(describeErr, err)
}

// register contacts the primary, and checks that it is the one of the record.
func (w *worker) register(ctx context.Context, primary server.Peer) (server.PeerState, error) {
	record := w.job.Record
	state, err := w.server.Peers.Register(ctx, primary, w.node())
	if err != nil {
		return state, fmt.Errorf("cannot query the primary %s: %w", record.Primary, err)
	}
	if state.System != record.System || state.History.Last() != record.Timeline {
		return state, fmt.Errorf("the server at %s:%d is not the recorded primary", primary.Host, primary.Port)
	}
	return state, nil
}

// rewind saves the WAL that only this node has, and undoes its changes.
func (w *worker) rewind(ctx context.Context, primary server.Peer, plan postgresql.Rejoin) error {
	err := server.Poll(ctx, func() (bool, error) {
		state, err := w.register(ctx, primary)
		return state.IsRewindSource, err
	})
	if err == nil {
		err = w.server.Peers.AwaitSession(ctx, primary)
	}
	if err == nil {
		err = w.begin(postgresql.Rewinding, plan.Reason)
	}
	if err != nil {
		return err
	}
	data, _, _ := w.describe(ctx, w.job.Record) // the plan was made from the same data
	// pg_rewind sees only the changes that have been replayed.
	if _, err := w.awaitProgress(ctx, data.End, w.replayed(ctx)); err != nil {
		return err
	}
	if err := w.stopServer(ctx); err != nil {
		return err
	}
	control, err := w.server.Data.ReadControl(ctx)
	if err != nil {
		return err
	}
	if err := w.server.Stash.Save(ctx, w.keep); err != nil {
		return err
	}
	saved, err := w.server.Rewinder.SaveWAL(control, plan.Fork, data.End)
	if err != nil {
		return err
	}
	w.logf("gpcs: saved the WAL from %s to %s in %s", plan.Fork, data.End, saved)
	return w.undoChanges(ctx, primary)
}

// undoChanges runs pg_rewind on the stopped server, and starts the server.
func (w *worker) undoChanges(ctx context.Context, primary server.Peer) error {
	finished := origin{RecordID: w.job.Record.ID, Overrides: w.job.Record.Overrides}
	unfinished := finished
	unfinished.IsRewinding = true
	if err := w.storeFile(originFile, unfinished); err != nil {
		return err
	}
	if err := w.server.Rewinder.Rewind(ctx, primary, w.progress); errors.Is(err, server.ErrNoSession) {
		return errors.Join(err, w.storeFile(originFile, finished))
	} else if err != nil {
		return err
	}
	// Only the first start shows whether the WAL that the rewound data needs is there.
	if err := w.launchStandby(ctx); err != nil {
		return err
	}
	err := server.Poll(ctx, func() (bool, error) {
		return !w.server.Data.AwaitsFirstStart(), w.server.Processes.CheckAlive()
	})
	if err != nil {
		return err
	}
	return w.storeFile(originFile, finished)
}

// copy moves the data aside, and replaces it with the result of the administrator's script or with a copy of the
// primary's.
func (w *worker) copy(ctx context.Context, primary server.Peer, reason string) error {
	if err := w.server.Mover.CheckRenamable(); err != nil {
		return fmt.Errorf("the node needs a new copy, but %w. Stop its instance, and move its data, "+
			"WAL and tablespaces aside", err)
	}
	if err := w.begin(postgresql.Copying, reason); err != nil {
		return err
	}
	walDir, err := w.vacate(ctx)
	isDone := false
	if err == nil && w.job.Failures == 0 && w.server.Copier.HasScript() {
		isDone, err = w.tryScript(ctx, primary, walDir)
	}
	if err == nil && !isDone {
		err = w.server.Copier.Copy(ctx, primary, w.node(), walDir, w.progress)
	}
	if err != nil {
		return err
	}
	return w.storeFile(originFile, origin{RecordID: w.job.Record.ID, Overrides: w.job.Record.Overrides})
}

// vacate stops the server and moves its data aside. walDir is as for moveAside.
func (w *worker) vacate(ctx context.Context) (walDir string, err error) {
	if err := w.stopServer(ctx); err != nil {
		return "", err
	}
	if err := w.server.Stash.Save(ctx, w.keep); err != nil {
		return "", err
	}
	_, walDir, err = w.moveAside()
	return walDir, err
}

// moveAside moves the data of the stopped server aside. It returns the new name, or "" if the directory was empty,
// and the separate directory into which the next copy must put the WAL, if there is one.
func (i *instance) moveAside() (moved, walDir string, err error) {
	o, err := i.origin()
	if dir := i.server.Volumes.WALDir(); err == nil && dir != "" && dir != o.WALDir {
		o.WALDir = dir
		err = i.storeFile(originFile, o)
	}
	if err != nil {
		return "", "", err
	}
	moved, err = i.server.Mover.MoveAside(o.WALDir)
	if err != nil {
		return "", "", err
	}
	if moved != "" {
		i.logf("gpcs: moved the data directory to %s", moved)
	}
	if o.IsRewinding {
		o.IsRewinding = false
		err = i.storeFile(originFile, o)
	}
	return moved, o.WALDir, err
}
