package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// This file shortens a clean shutdown. PostgreSQL waits for every consumer of its WAL, and then archives all files.

const (
	// consumerTime is how long a shutdown waits for consumers after LeaveConsumers.
	consumerTime = 200 * time.Millisecond
	// consumerStallTime is how long any other shutdown waits for consumers that make no progress. Their virtual IP is usually gone.
	consumerStallTime = 5 * time.Second
	// archiverTime is how long it waits for the archiver after LeaveBacklog, once nothing else is left to do.
	archiverTime = 300 * time.Millisecond
	// archiveCommandTime is how long an archive command may run on without its server.
	archiveCommandTime = 5 * time.Minute
)

// LeaveBacklog makes Stop leave unarchived files to the next primary.
func (s *Server) LeaveBacklog() { s.leavesBacklog = s.HasBacklogFile() }

// LeaveConsumers makes Stop wait only for the agent's standbys. All other consumers get the rest of the WAL from the next primary.
func (s *Server) LeaveConsumers() { s.leavesConsumers = true }

// awaitShutdown waits for a clean shutdown until limit has passed, and reports whether the server has exited.
func (s *Server) awaitShutdown(ctx context.Context, limit time.Duration) bool {
	began, advanced := time.Now(), time.Now()
	var idleSince time.Time
	var consumers []process                           // the title of a physical sender has its position
	_, _ = PollFor(ctx, limit, func() (bool, error) { // the result is read again below
		if now := slices.DeleteFunc(s.processes(), func(p process) bool { return !p.servesConsumer() }); !slices.Equal(now, consumers) {
			consumers, advanced = now, time.Now()
		}
		if len(consumers) > 0 && (s.leavesConsumers && time.Since(began) > consumerTime || time.Since(advanced) > consumerStallTime) {
			// A sender that is blocked on a full connection needs a second signal, because it tries to report the first.
			s.signal(syscall.SIGTERM, process.servesConsumer)
		}
		switch {
		case !s.IsRunning():
			return true, nil
		case idleSince.IsZero():
			if s.leavesBacklog && s.awaitsOnlyArchiver(ctx) {
				idleSince = time.Now()
			}
		case time.Since(idleSince) > archiverTime:
			s.endArchiver()
		}
		return false, nil
	})
	return !s.IsRunning()
}

func (p process) isSender() bool { return strings.Contains(p.title, ": walsender ") }

func (p process) servesConsumer() bool {
	return p.isSender() && !strings.Contains(p.title, " walsender "+Role+" ")
}

// signal sends a signal to the processes of the server that match.
func (s *Server) signal(sig syscall.Signal, matches func(process) bool) {
	for _, p := range s.processes() {
		if matches(p) {
			_ = syscall.Kill(p.pid, sig) // it may have exited
		}
	}
}

// awaitsOnlyArchiver reports whether the server has written its last checkpoint, and has sent it to the standbys.
func (s *Server) awaitsOnlyArchiver(ctx context.Context) bool {
	if slices.ContainsFunc(s.processes(), process.isSender) {
		return false
	}
	control, err := s.ReadControl(ctx)
	return err == nil && strings.HasPrefix(control.state(), "shut down")
}

// archiverFile holds the process ID of the last archiver that endArchiver has killed. That is also the ID of its process group.
func (s *Server) archiverFile() string { return filepath.Join(s.Dir, "last-archiver") }

// endArchiver kills the archiver, but not its command, which could leave a part of a file in the archive. The archiver reacts to
// no other signal while it runs a command. The control file still says "shut down" afterwards.
func (s *Server) endArchiver() {
	s.signal(syscall.SIGKILL, func(p process) bool {
		if !strings.Contains(p.title, ": archiver") {
			return false
		}
		s.endArchiveCommand(0)
		_, _ = editFile(s.archiverFile(), func(string) string { return strconv.Itoa(p.pid) }) // without it, only the limit is lost
		if log, err := s.OpenLog(); err == nil {
			defer log.Close()
			fmt.Fprintln(log, "gpcs: the shutdown is complete; ending the archiver, because the next primary archives the remaining files")
		}
		return true
	})
}

// endArchiveCommand kills the command of the last killed archiver if that was at least age ago. A command that hangs could otherwise
// read its file after the server has reused it.
func (s *Server) endArchiveCommand(age time.Duration) {
	text, err := os.ReadFile(s.archiverFile())
	if err != nil || time.Since(modified(s.archiverFile())).Abs() < age {
		return
	}
	// The ID of a group is not reused while it has a member. After that, a process with the ID would lead the new group.
	if group, _ := strconv.Atoi(string(text)); group > 1 && unix.Kill(group, 0) == unix.ESRCH {
		dirs, _ := filepath.Glob("/proc/[0-9]*")
		for _, dir := range dirs {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			if found, _ := unix.Getpgid(pid); found == group && s.isWorkingDirOf(dir) {
				_ = syscall.Kill(-group, syscall.SIGKILL) // it may have exited
				break
			}
		}
	}
	_ = os.Remove(s.archiverFile()) // the next monitor tries again
}

// isWorkingDirOf reports whether the process with the given directory in /proc works in the data directory.
func (s *Server) isWorkingDirOf(proc string) (isSame bool) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		isSame = IsSameDir(proc+"/cwd", s.DataDir)
		return nil
	})
	return isSame
}
