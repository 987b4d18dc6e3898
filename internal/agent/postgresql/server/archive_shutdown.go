package server

import (
	"context"
	"slices"
	"strings"
	"time"
)

// archiveQueueTime is how long the archiver may begin further files after LeaveBacklog, once nothing else is left to do. Its
// last file gets the shutdown's whole timeout, because a command that is killed can leave a part of that in the archive.
const archiveQueueTime = time.Second

// LeaveBacklog makes Stop leave unarchived files to the next primary. PostgreSQL would first archive them all.
func (s *Server) LeaveBacklog() { s.leavesBacklog = s.HasBacklogFile() }

// awaitShutdown waits for a clean shutdown until limit has passed, and reports whether the server has exited.
func (s *Server) awaitShutdown(ctx context.Context, limit time.Duration) bool {
	var idleSince time.Time
	_, _ = PollFor(ctx, limit, func() (bool, error) { // the result is read again below
		switch {
		case !s.IsRunning():
			return true, nil
		case idleSince.IsZero():
			if s.leavesBacklog && s.awaitsOnlyArchiver(ctx) {
				idleSince = time.Now()
			}
		case time.Since(idleSince) > archiveQueueTime:
			_ = s.emptyQueue() // the timeout ends the archiver anyway
		}
		return false, nil
	})
	return !s.IsRunning()
}

// awaitsOnlyArchiver reports whether the server has written its last checkpoint, and has sent it to the standbys.
func (s *Server) awaitsOnlyArchiver(ctx context.Context) bool {
	if slices.ContainsFunc(s.processes(), func(p process) bool { return strings.Contains(p.title, " walsender") }) {
		return false
	}
	control, err := s.ReadControl(ctx)
	return err == nil && strings.HasPrefix(control.state(), "shut down")
}
