package server

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"time"
)

// This file shortens a clean shutdown. PostgreSQL waits for every consumer of its WAL, and then archives all files.

const (
	// consumerTime is how long a shutdown waits for consumers after LeaveConsumers.
	consumerTime = 200 * time.Millisecond
	// consumerStallTime is how long any other shutdown waits for consumers that make no progress. Their virtual IP is
	// usually gone.
	consumerStallTime = 5 * time.Second
	// archiverTime is how long it waits for the archiver after LeaveBacklog, once nothing else is left to do.
	archiverTime = 300 * time.Millisecond
	// archiveCommandTime is how long an archive command may run on without its server.
	archiveCommandTime = 5 * time.Minute
)

// LeaveBacklog makes Stop leave unarchived files to the next primary.
func (l *Lifecycle) LeaveBacklog() { l.leavesBacklog = l.data.HasBacklogFile() }

// LeaveConsumers makes Stop wait only for the agent's standbys. All other consumers get the rest of the WAL from the
// next primary.
func (l *Lifecycle) LeaveConsumers() { l.leavesConsumers = true }

// awaitShutdown waits for a clean shutdown until limit has passed, and reports whether the server has exited.
func (l *Lifecycle) awaitShutdown(ctx context.Context, limit time.Duration) bool {
	began, advanced := time.Now(), time.Now()
	var idleSince time.Time
	var consumers []process                           // the title of a physical sender has its position
	_, _ = PollFor(ctx, limit, func() (bool, error) { // the result is read again below
		now := slices.DeleteFunc(l.processes.list(), func(p process) bool { return !p.servesConsumer() })
		if !slices.Equal(now, consumers) {
			consumers, advanced = now, time.Now()
		}
		areLeftToSuccessor := l.leavesConsumers && time.Since(began) > consumerTime
		haveStalled := time.Since(advanced) > consumerStallTime
		if len(consumers) > 0 && (areLeftToSuccessor || haveStalled) {
			// A sender that is blocked on a full connection needs a second signal, because it tries to report the
			// first.
			l.processes.signal(syscall.SIGTERM, process.servesConsumer)
		}
		switch {
		case !l.processes.IsRunning():
			return true, nil
		case idleSince.IsZero():
			if l.leavesBacklog && l.awaitsOnlyArchiver(ctx) {
				idleSince = time.Now()
			}
		case time.Since(idleSince) > archiverTime:
			l.archiver.kill()
		}
		return false, nil
	})
	return !l.processes.IsRunning()
}

func (p process) isSender() bool { return strings.Contains(p.title, ": walsender ") }

func (p process) servesConsumer() bool {
	return p.isSender() && !strings.Contains(p.title, " walsender "+Role+" ")
}

// awaitsOnlyArchiver reports whether the server has written its last checkpoint, and has sent it to the standbys.
func (l *Lifecycle) awaitsOnlyArchiver(ctx context.Context) bool {
	if slices.ContainsFunc(l.processes.list(), process.isSender) {
		return false
	}
	control, err := l.data.ReadControl(ctx)
	return err == nil && strings.HasPrefix(control.state(), "shut down")
}

// stuckShutdownTime limits the wait for a shutdown that had begun before the agent requested one.
const stuckShutdownTime = 20 * time.Second
