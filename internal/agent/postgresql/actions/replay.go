package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// This file makes a standby receive and replay the WAL up to a position.

// stallTime is how long to wait for a fetch that makes no progress, or for a server that accepts no connections.
const stallTime = 5 * time.Second

// awaitProgress waits until read returns the target. It returns false if the position has stalled.
func (i *instance) awaitProgress(ctx context.Context, target wal.LSN, read func() (wal.LSN, error)) (bool, error) {
	var reached wal.LSN
	advanced := time.Now()
	err := server.Poll(ctx, func() (bool, error) {
		position, err := read()
		if position > reached {
			reached = position
			advanced = time.Now()
		}
		hasStalled := time.Since(advanced) > stallTime
		return reached >= target || hasStalled, errors.Join(err, i.server.Processes.CheckAlive())
	})
	return reached >= target, err
}

// catchUp fetches the WAL that another standby has and this one lacks, and seals the instance again.
func (i *instance) catchUp(ctx context.Context, v *view, verdict postgresql.Verdict) error {
	i.logf("fetching the WAL up to %s from %s", verdict.Target, verdict.Source)
	source, err := i.peer(v.Record, verdict.Source)
	if err != nil {
		return err
	}
	// A standby connects only when it has replayed its own WAL.
	if err := i.awaitReplay(ctx, v.me.Status.Data.End); err != nil {
		return err
	}
	i.adoptPassword(ctx, source, postgresql.Status{})
	// This connection confirms no commit, so the seal still holds.
	if err := i.server.Upstream.FetchFrom(source); err != nil {
		return err
	}
	isDone, err := i.awaitProgress(ctx, verdict.Target, func() (wal.LSN, error) {
		data, _, _ := i.describe(ctx, v.Record) // an error counts as no progress
		return data.End, nil
	})
	if err == nil && !isDone {
		err = fmt.Errorf("cannot fetch the latest commits from %s: %s",
			verdict.Source, i.server.Log.ConnectionProblem())
	}
	return errors.Join(err, i.seal(ctx, v))
}

// awaitReplay waits until the server has replayed the WAL up to end, and removes whatever holds the replay up. A
// promotion can otherwise begin its timeline before commits that the server has received.
func (i *instance) awaitReplay(ctx context.Context, end wal.LSN) error {
	err := server.Poll(ctx, func() (bool, error) { // a former primary first finishes its crash recovery
		control, err := i.server.Data.ReadControl(ctx)
		return control.IsRecovering(), errors.Join(err, i.server.Processes.CheckAlive())
	})
	if err != nil {
		return err
	}
	var replay observation
	return server.Poll(ctx, func() (bool, error) {
		state, err := i.replayState(ctx)
		stalled := replay.observe(state.Replayed.String())
		if err := errors.Join(err, i.server.Processes.CheckAlive()); err != nil {
			return false, err
		}
		switch {
		case state.Replayed == 0 && stalled > stallTime:
			// A standby can lack the snapshot that it needs to accept connections. Only the check after the promotion
			// applies then.
			return true, i.server.Config.Check(ctx)
		case state.ConfigError != "": // the server would ignore the synchronous set
			return false, errors.New(state.ConfigError)
		case state.ReplayNeedsRestart() || state.IsDelayed:
			replay = observation{}
			return i.restartForReplay(ctx, state)
		case state.Replayed >= end && !state.IsPaused:
			return true, nil
		case stalled > 2*postgresql.ReplayStallTime:
			return false, fmt.Errorf("the replay has stopped at %s, before the last commits at %s", state.Replayed, end)
		case state.IsPaused || state.IsBlocked:
			return false, i.server.SQL.ReleaseReplay(ctx)
		}
		return false, nil
	})
}

// restartForReplay restarts a server whose settings hold up its replay, unless it would not start again. isDone is true
// if the promotion can do without the restart.
func (i *instance) restartForReplay(ctx context.Context, state server.StandbyState) (isDone bool, err error) {
	if problem := i.server.Access.Inspect(ctx, state.Live).FileError; problem != "" {
		if state.ReplayNeedsRestart() {
			return false, errors.New(problem)
		}
		return true, nil // the promotion itself ends a delay
	}
	i.logf("restarting PostgreSQL, because its settings hold up the replay")
	if err := i.server.Service.Stop(ctx, i.timeout()/2); err != nil {
		return false, err
	}
	return false, i.launch(ctx, server.NoDelay)
}

// holdTime is how long a disconnected standby may hold up its replay while commits wait. Another member can reconnect
// in that time.
const holdTime = 5 * time.Second

// releaseForReconnect returns the status of a disconnected standby whose replay is held up by a query, a pause or a
// delay. PostgreSQL reconnects only after it has replayed all of its WAL, so the hold is ended if commits wait for this
// standby.
func (i *instance) releaseForReconnect(ctx context.Context, v *view, state server.StandbyState,
	status postgresql.Status) (postgresql.Status, error) {
	if status.Note == "" { // a pause has its own note
		cause := "a query"
		if state.IsDelayed {
			cause = "recovery_min_apply_delay"
		}
		status.Note = "it reconnects only after its replay has caught up, which waits for " + cause
	}
	const isDisconnected = true
	waited, err := i.disconnectedFor(isDisconnected)
	if err != nil {
		return status, err
	}
	blocksCommits := waited >= holdTime && v.CommitsWaitFor(i.node())
	switch {
	case !blocksCommits, v.me.IsUnmanaged:
		return status, nil
	case state.IsPaused || state.IsBlocked:
		i.logf("ending the queries and any pause that hold up the replay, because commits wait for this standby")
		if err := i.server.SQL.ReleaseReplay(ctx); err != nil {
			status.Note = err.Error()
		}
	case status.IsSound() && !i.currentJob().isActive: // the agent overrides a delay on the command line
		const note = "commits wait for this standby, which delays its replay"
		restart := job{Task: taskRestart, Record: v.Record, State: postgresql.Restarting, SkipsDelay: true}
		return postgresql.Status{State: postgresql.Restarting, Note: note}, i.spawnJob(restart)
	}
	return status, nil
}

// replayState queries the standby. The state is empty while the server accepts no connections.
func (i *instance) replayState(ctx context.Context) (server.StandbyState, error) {
	state, err := i.server.SQL.ReadStandby(ctx)
	if err == nil || i.server.Sessions.Ping(ctx) != server.Accepting {
		return state, nil
	}
	// The server may have begun to accept connections after the first query.
	state, err = i.server.SQL.ReadStandby(ctx)
	if err != nil {
		return state, fmt.Errorf("the user %s cannot query PostgreSQL: %w", i.params.User, err)
	}
	return state, nil
}

// replayed returns a function that reads the replay position. That is 0 while the server accepts no connections.
func (i *instance) replayed(ctx context.Context) func() (wal.LSN, error) {
	return func() (wal.LSN, error) {
		state, err := i.replayState(ctx)
		return state.Replayed, err
	}
}
