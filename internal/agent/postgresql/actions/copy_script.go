package actions

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// This file builds a standby with the administrator's script. The node may still be in the synchronous set, and a
// backup lacks commits that the node has confirmed. Its data therefore counts as incomplete until it has all WAL that
// the primary had when the old data was moved aside.

const (
	// catchUpStallTime is how long a restored server may make no progress.
	catchUpStallTime = time.Minute
	// scriptFailureFile is in the agent's directory. It has the error of the script's last run.
	scriptFailureFile = "copy-failure.json"
)

// copyByScript fills the empty data directory, and leaves the server stopped.
func (w *worker) copyByScript(ctx context.Context, primary server.Peer, walDir string) error {
	unfinished := origin{
		RecordID:    w.job.Record.ID,
		Overrides:   w.job.Record.Overrides,
		IsRewinding: true,
		WALDir:      walDir,
	}
	if err := w.storeFile(originFile, unfinished); err != nil {
		return err
	}
	w.progress(0)
	up, err := w.register(ctx, primary)
	if err == nil {
		err = w.server.Copier.CopyByScript(ctx, primary, up, walDir)
	}
	if err == nil {
		up, err = w.register(ctx, primary) // a long restore can have cost the node its slot
	}
	if err == nil {
		err = w.catchUpBackup(ctx, primary, up.End)
	}
	if err := errors.Join(err, w.stopServer(ctx)); err != nil {
		return err
	}
	data, err := w.server.Data.Describe(ctx, 0)
	if err == nil {
		up, err = w.register(ctx, primary)
	}
	if err != nil {
		return err
	}
	return w.job.Record.CheckRestored(data, up.Upstream)
}

// catchUpBackup replays the WAL up to end. It comes from the archive, and the rest from the primary, through a
// connection that confirms no commit.
func (w *worker) catchUpBackup(ctx context.Context, primary server.Peer, end wal.LSN) error {
	settings, err := w.server.Copier.CatchUpSettings(ctx, w.job.Record.Timeline.ID)
	if err == nil {
		err = w.launch(ctx, settings...)
	}
	if err == nil {
		err = w.server.Upstream.FetchFrom(primary)
	}
	if err != nil {
		return err
	}
	var progress observation
	var first wal.LSN
	return server.Poll(ctx, func() (bool, error) {
		state, _ := w.server.SQL.ReadStandby(ctx) // it accepts no connections before it is consistent
		if first == 0 {
			first = state.Replayed
		}
		switch {
		case state.Replayed >= end:
			return true, nil
		case state.IsOutgrown: // the next start has the higher limits
			err := errors.Join(w.stopServer(ctx), w.launch(ctx, settings...), w.server.Upstream.FetchFrom(primary))
			if err != nil {
				return false, err
			}
		case state.Replayed > first:
			w.progress(50 + int64(50*(state.Replayed-first)/(end-first)))
		}
		if progress.observe(fmt.Sprint(state.Replayed, w.server.Archive.List().NewestMarked())) > catchUpStallTime {
			return false, fmt.Errorf("the backup does not catch up with the primary. Check restore_command: %s",
				w.server.Log.ConnectionProblem())
		}
		return false, w.server.Processes.CheckAlive()
	})
}

// noteScriptResult stores or removes the error of the script.
func (w *worker) noteScriptResult(err error) error {
	if err == nil {
		return w.host.removeAll(filepath.Join(w.server.Dir, scriptFailureFile))
	}
	return w.storeFile(scriptFailureFile, fmt.Sprintf("%.400s", err))
}

// scriptAdvice returns a note for the status of a standby whose script has failed.
func (i *instance) scriptAdvice() string {
	var problem string
	file := filepath.Join(i.server.Dir, scriptFailureFile)
	if i.session.IsPrimary || !i.server.Copier.HasScript() || loadJSON(i.host, file, &problem) != nil {
		return ""
	}
	return fmt.Sprintf("it was copied from the primary, because %s. Correct that, and delete %s", problem, file)
}

// tryScript reports whether the script has built the standby. Otherwise the data directory is empty again, unless there
// is an error.
func (w *worker) tryScript(ctx context.Context, primary server.Peer, walDir string) (isDone bool, err error) {
	failure := w.copyByScript(ctx, primary, walDir)
	if failure == nil {
		return true, w.noteScriptResult(nil)
	}
	if _, err := w.register(ctx, primary); err != nil { // the script may not be at fault
		return false, errors.Join(failure, err)
	}
	failure = fmt.Errorf("%s has failed: %w", w.server.Copier.Script(), failure)
	w.job.Failures++ // a further attempt does not fill the disk with another backup
	if err := errors.Join(w.noteScriptResult(failure), w.begin(postgresql.Copying, failure.Error())); err != nil {
		return false, err
	}
	_, err = w.vacate(ctx)
	return false, err
}
