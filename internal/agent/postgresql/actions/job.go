package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/agent/postgresql"
)

// jobAction is the action with which the agent starts itself to run a job.
const jobAction = "run-job"

// The files in the run directory that hold the job, and the postgresql.Result of the last requested one.
const (
	jobFile    = "job"
	resultFile = "result"
)

type task string

const (
	taskRejoin     task = "rejoin" // compare the data with the primary's, and rewind or copy it if necessary
	taskRebuild    task = "rebuild"
	taskRestart    task = "restart"
	taskCheckpoint task = "checkpoint"
	taskBarrier    task = "barrier" // the checkpoint of postgresql.SyncChange
)

// job is the instance's current or last job. A job never connects a standby to a primary, which only an action may
// decide.
type job struct {
	Task   task
	Record postgresql.Record // when it started
	// Request is the postgresql.Result.Serial of the request, or 0 if the agent has started the job by itself.
	Request int64
	// State is what the instance is doing. The data and the server are untouched while it is Connecting.
	State    postgresql.State
	Progress int64
	Reason   string
	// SkipsDelay is true if a restart overrides recovery_min_apply_delay.
	SkipsDelay bool

	Ended  time.Time
	IsDone bool
	IsUsed bool // an action has connected the standby afterwards
	// Error and Failures remain during the next attempt.
	Error    string
	Failures int

	isActive bool
}

// isFor reports whether the job concerned the primary of a record.
func (j job) isFor(r postgresql.Record) bool {
	return j.Record.Primary == r.Primary && j.Record.Timeline == r.Timeline && j.Record.Overrides == r.Overrides
}

// isRejoinFor reports whether a standby's job compared or replaced the data, and concerned the primary of a record.
func (j job) isRejoinFor(r postgresql.Record) bool { return j.Task != taskRestart && j.isFor(r) }

// isRestarting reports whether the job is restarting the server.
func (j job) isRestarting() bool { return j.isActive && j.Task == taskRestart }

// isDue reports whether it is time for another attempt to rejoin. The pause doubles after each failed copy, because a
// copy burdens the primary.
func (j job) isDue(r postgresql.Record) bool {
	const shortest, longest = 3 * time.Second, 5 * time.Minute
	pause := min(shortest<<min(j.Failures, 10), longest)
	elapsed := time.Since(j.Ended)
	hasPaused := elapsed > pause || elapsed < 0 // the clock may have been set back
	return !j.isActive && (!j.isFor(r) || hasPaused)
}

func (i *instance) currentJob() (j job) {
	j.isActive = i.isActive(jobProcess)
	i.runDir.load(jobFile, &j)
	return j
}

func (i *instance) lastResult() (r postgresql.Result) {
	i.runDir.load(resultFile, &r)
	return r
}

// startRequestedJob replaces any job with the one that an administrator has requested, and removes the request.
func (i *instance) startRequestedJob(ctx context.Context, v *view, t task, state postgresql.State) error {
	serial := i.lastResult().Serial + 1
	if err := errors.Join(i.cancelJob(ctx), i.runDir.store(resultFile, postgresql.Result{Serial: serial})); err != nil {
		return err
	}
	if err := i.publish(ctx, v, postgresql.Status{State: state, Busy: true}); err != nil {
		return err
	}
	if err := i.setAttribute(ctx, postgresql.RequestAttribute(i.primitive()), ""); err != nil {
		return err
	}
	return i.spawnJob(job{Task: t, Record: v.Record, State: state, Request: serial})
}

// useJob notes that the result of a finished job has been used.
func (i *instance) useJob(j job) error {
	j.IsUsed = true
	return i.runDir.store(jobFile, j)
}

// startJob starts a job in its own session. On a standby, the job may stop the server.
func (i *instance) startJob(v *view, t task, state postgresql.State) error {
	next := job{Task: t, Record: v.Record, State: state}
	if last := i.currentJob(); t == taskRejoin && last.isRejoinFor(v.Record) {
		next.Error, next.Failures = last.Error, last.Failures
	}
	return i.spawnJob(next)
}

func (i *instance) spawnJob(j job) error {
	if err := i.updateSession(func(s *session) { s.ExpectsServer = s.IsPrimary }); err != nil {
		return err
	}
	return i.host.spawn(i, jobProcess, j)
}

// cancelJob kills all background work, and forgets it. The file origin.json tells what the job has left unfinished.
func (i *instance) cancelJob(ctx context.Context) error {
	err := i.kill(ctx, jobProcess)
	for _, round := range []background{archiveProcess, slotProcess, watchProcess, checkProcess} {
		if i.isActive(round) {
			err = errors.Join(err, i.kill(ctx, round))
		}
	}
	return err
}

// runJob is the main function of a job's process.
func (i *instance) runJob(ctx context.Context) error {
	w := &worker{instance: i}
	i.runDir.load(jobFile, &w.job)
	if i.session == nil || w.job.Task == "" {
		return fmt.Errorf("the action %s is only for the agent's own use", jobAction)
	}
	var err error
	switch w.job.Task {
	case taskRejoin, taskRebuild:
		err = w.rejoin(ctx)
	case taskRestart:
		err = w.restart(ctx)
	default:
		err = i.server.SQL.Checkpoint(ctx)
	}
	w.job.Ended = time.Now()
	w.job.IsDone = err == nil
	w.job.Error = ""
	if err != nil {
		i.logf("gpcs: %s: %v", w.job.Task, err)
		w.job.Error = err.Error()
	}
	if err != nil && w.job.Progress > 0 {
		w.job.Failures++
	}
	if w.job.Request != 0 {
		result := postgresql.Result{
			Serial: w.job.Request,
			IsDone: w.job.IsDone,
			Error:  fmt.Sprintf("%.600s", w.job.Error),
		}
		if err := i.runDir.store(resultFile, result); err != nil {
			return err
		}
	}
	return i.runDir.store(jobFile, w.job)
}
