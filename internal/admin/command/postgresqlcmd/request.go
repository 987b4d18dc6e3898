package postgresqlcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
)

// This file delivers requests to the instances of a PostgreSQL database, and follows them.

const (
	codeDatabaseRefused  = "POSTGRESQL_REQUEST_REFUSED"
	codeDatabaseProgress = "POSTGRESQL_PROGRESS"
	codeDatabaseFailed   = "POSTGRESQL_REQUEST_FAILED"
	codeUnreachable      = "POSTGRESQL_UNREACHABLE"

	// databasePollInterval must be shorter than the agent's monitor interval, for which an instance stays busy.
	databasePollInterval = 250 * time.Millisecond
	// databaseRetryTimeout is how long a command tolerates errors, as during the election of a DC.
	databaseRetryTimeout = 30 * time.Second
	// statusGapTimeout is how long the CIB may lack the status of a node before a command believes that.
	statusGapTimeout = 15 * time.Second
	// unreadyTimeout is how long a streaming standby may fail the agent's checks before a command stops waiting for it.
	unreadyTimeout = 15 * time.Second
	// withdrawTimeout limits the removal of a request after the command has been interrupted.
	withdrawTimeout = 5 * time.Second
)

// Task is a command in progress on one database.
type Task struct {
	env  command.Env
	verb string // for messages, such as "restart"
	// Database and now are the latest state, and began is the first.
	*database.Database
	now, began *command.Snapshot
	deadline   time.Time
}

// BeginTask reads the database with the given ID. A timeout of zero selects DefaultWaitTimeout.
func BeginTask(ctx context.Context, env command.Env, verb, id string, timeout time.Duration) (*Task, error) {
	now, err := command.Observe(ctx, env)
	if err == nil {
		err = env.RequireWholeConfiguration(ctx)
	}
	if err != nil {
		return nil, err
	}
	d, err := database.Find(now.Cluster, id)
	if err != nil {
		return nil, command.Errorf(codeDatabaseRefused, report.Payload{"resource_id": id}, "%v", err)
	}
	return &Task{env, verb, d, now, now, time.Now().Add(cmp.Or(timeout, command.DefaultWaitTimeout))}, nil
}

func (t *Task) refusal(reason error) error {
	return command.Errorf(codeDatabaseRefused, report.Payload{"resource_id": t.Primitive}, "cannot %s '%s': %v", t.verb, t.Primitive, reason)
}

func (t *Task) failure(node string, reason error) error {
	return command.Errorf(codeDatabaseFailed, report.Payload{"resource_id": t.Primitive, "node": node},
		"the request to %s '%s' on %s did not complete: %v", t.verb, t.Primitive, node, reason)
}

func (t *Task) progress(format string, args ...any) {
	t.env.Report(report.NewInfo(codeDatabaseProgress, fmt.Sprintf(format, args...)))
}

func (t *Task) refresh(ctx context.Context) error {
	now, err := command.Observe(ctx, t.env)
	if err != nil {
		return err
	}
	d, err := database.Find(now.Cluster, t.Primitive)
	if err == nil {
		t.Database, t.now = d, now
	}
	return err
}

// send gives a request to the instance on a node.
func (t *Task) send(ctx context.Context, node string, request postgresql.Request) error {
	return t.env.SetTransientAttribute(ctx, t.now.Cluster.Node(node), postgresql.RequestAttribute(t.Primitive), string(request),
		fmt.Sprintf("tell the instance of %s to %s", t.Primitive, t.verb))
}

// abandon removes a request that the instance has not taken, so that it does not take effect later. It returns the error
// of the command.
func (t *Task) abandon(ctx context.Context, node string, reason error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
	defer cancel()
	if err := t.refresh(ctx); err == nil && t.Node(node).Online && t.Node(node).Request == "" {
		return t.failure(node, reason)
	}
	if t.now.Cluster.Node(node) == nil || t.send(ctx, node, "") != nil {
		return t.failure(node, fmt.Errorf("%w\nThe request may still take effect. See 'pcs postgresql status'", reason))
	}
	return t.failure(node, fmt.Errorf("%w\nThe request is withdrawn", reason))
}

// Await refreshes the state until done returns true or an error. It also fails if the node or its instance does.
func (t *Task) Await(ctx context.Context, node string, done func() (bool, error)) error {
	err := t.poll(ctx, func() (bool, error) {
		if err := t.checkAlive(node); err != nil {
			return false, err
		}
		return done()
	})
	switch {
	case errors.Is(err, errDatabaseInterrupted):
		return fmt.Errorf("%w. The instance was %s", err, t.Describe(node))
	case errors.Is(err, errDatabaseTimeout):
		return fmt.Errorf("%w. The instance is %s", err, t.Describe(node))
	}
	return err
}

var (
	errDatabaseInterrupted = errors.New("interrupted")
	errDatabaseTimeout     = errors.New("waiting timeout")
)

// poll refreshes the state until done returns true or an error. It skips the states that a restart of gpcsd causes.
func (t *Task) poll(ctx context.Context, done func() (bool, error)) error {
	accepted, acceptedAt := t.Database, time.Now()
	for lastRead := time.Now(); ; {
		err := t.refresh(ctx)
		if err == nil {
			lastRead = time.Now()
		} else { // the gap follows the restart
			acceptedAt = time.Now()
		}
		if err == nil && (!t.HasStatusGap(accepted) || time.Since(acceptedAt) > statusGapTimeout) {
			accepted, acceptedAt = t.Database, time.Now()
			if isDone, err := done(); isDone || err != nil {
				return err
			}
		}
		switch {
		case ctx.Err() != nil:
			return errDatabaseInterrupted
		case time.Since(lastRead) > databaseRetryTimeout:
			return err
		case time.Now().After(t.deadline):
			return errDatabaseTimeout
		}
		ctxtime.Sleep(ctx, databasePollInterval)
	}
}

// checkAlive returns an error if the node has left, or if an operation of its instance has failed during the command.
func (t *Task) checkAlive(node string) error {
	if !t.Node(node).Online {
		return fmt.Errorf("%s has left the cluster", node)
	}
	for _, f := range t.now.FailuresSince(t.began) {
		if f.Node.Name == node && f.Resource.ConfiguredID() == t.Primitive {
			return fmt.Errorf("its %s operation failed: %s. See 'pcs why %s'", f.Entry.Task, cmp.Or(f.Entry.ExitReason, "no reason was given"), t.Top)
		}
	}
	return nil
}

// carryOut sends a request to restart or rebuild an instance, and returns the result of its job. afterSend may be nil.
func (t *Task) carryOut(ctx context.Context, node string, request postgresql.Request, afterSend func() error) error {
	earlier := t.Node(node).Status.Result.Serial
	if err := t.send(ctx, node, request); err != nil {
		return err
	}
	if afterSend != nil {
		if err := afterSend(); err != nil {
			return t.abandon(ctx, node, err)
		}
	}
	wasBusy, wasStarted, reported := false, false, int64(0)
	err := t.Await(ctx, node, func() (bool, error) {
		n := t.Node(node)
		if n.Status.Progress > reported {
			t.progress("%s: %s (%d%%)", node, n.Status.State, n.Status.Progress)
			reported = n.Status.Progress
		}
		wasBusy, wasStarted = wasBusy || n.Status.Busy || n.Status.Result.Serial > earlier, wasStarted || n.Started
		switch {
		case wasStarted && !n.Started:
			return false, fmt.Errorf("the cluster has stopped the instance. See 'pcs why %s'", t.Top)
		case n.Request == "" && !wasBusy:
			return false, errors.New("the instance did not confirm it. See 'pcs postgresql status'")
		}
		return n.Request == "" && !n.Status.Busy, nil
	})
	if err != nil {
		return t.abandon(ctx, node, err)
	}
	if err := t.JobError(node); err != nil {
		return t.failure(node, err)
	}
	return nil
}

// standbyGoal is a state of the standby on a node for which a command waits.
type standbyGoal func(d *database.Database, node string) bool

func isReady(d *database.Database, node string) bool { return d.IsReady(node) }

// awaitStandby waits until the standby on a node has reached a goal. check may end the wait with an error.
func (t *Task) awaitStandby(ctx context.Context, node string, goal standbyGoal, check func() error) error {
	lastSound := time.Now()
	err := t.Await(ctx, node, func() (bool, error) {
		n := t.Node(node)
		if n.Status.State != postgresql.Streaming || !n.Status.IsUnready {
			lastSound = time.Now()
		}
		if !n.Started || n.Status.State == postgresql.Stuck || t.Primary() == "" || t.Primary() == node ||
			time.Since(lastSound) > unreadyTimeout {
			return false, fmt.Errorf("the instance is %s", t.Describe(node))
		}
		return goal(t.Database, node), check()
	})
	if err != nil {
		return t.failure(node, err)
	}
	return nil
}

func noCheck() error { return nil }

const databaseWaitHelp = "Wait at most this many seconds. The default is one hour."

func databaseWaitOption(field *time.Duration) command.Term {
	return command.TimeoutOption(opt.Wait.WithHelp(databaseWaitHelp), (*command.Input).WaitSeconds, field)
}

func databaseWaitParam(field *time.Duration) param.Param {
	return param.Seconds("wait", field).Optional().Help(databaseWaitHelp)
}
