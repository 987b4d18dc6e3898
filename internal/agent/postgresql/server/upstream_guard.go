package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// This file lets only the server of the managed data directory read upstreamFile.
//
// A copy of the database has the same configuration files. If it streamed under the node's name, it would confirm commits
// that the node lacks. No setting can tell the two apart, so each path to upstreamFile resolves only for certain processes:
//
//   - A server that the agent starts inherits a descriptor of the agent's directory, and uses /proc/self/fd.
//   - For any other server of the data directory, manualFile has paths through /proc/self/task/PID.

// upstreamFile has primary_conninfo and primary_slot_name.
func (s *Server) upstreamFile() string { return filepath.Join(s.Dir, "upstream.conf") }

// manualFile names the processes of a server that was started by hand. A reboot removes it.
func (s *Server) manualFile() string { return filepath.Join(s.manualDir, "upstream.conf") }

// dirDescriptor is the file descriptor of Server.Dir in the servers that the agent starts.
const dirDescriptor = 3

// inheritedUpstream returns the line that includes upstreamFile through dirDescriptor.
func (s *Server) inheritedUpstream() string {
	return optionalInclude(fmt.Sprintf("/proc/self/fd/%d/%s", dirDescriptor, filepath.Base(s.upstreamFile())))
}

// hasDirDescriptor reports whether a process descends from a start by the agent.
func (s *Server) hasDirDescriptor(pid int) (found bool) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		found = IsSameDir(fmt.Sprintf("/proc/%d/fd/%d", pid, dirDescriptor), s.Dir)
		return nil
	})
	return found
}

// manualReaders returns the IDs of the processes that need manualFile. The startup process makes the connection, and each
// new process inherits its settings from the main process.
func (s *Server) manualReaders() (pids []int) {
	main := s.readPIDFile().pid
	if main == 0 || s.hasDirDescriptor(main) {
		return nil
	}
	for _, p := range s.processes() {
		if p.pid == main || strings.Contains(p.title, ": startup") {
			pids = append(pids, p.pid)
		}
	}
	return pids
}

// updateManualUpstream makes manualFile name the current processes. It reports whether the server needs a reload.
func (s *Server) updateManualUpstream() (changed bool, err error) {
	var text string
	for _, pid := range s.manualReaders() {
		text += optionalInclude(fmt.Sprint("/proc/self/task/", pid, "/root", s.upstreamFile()))
	}
	if filepath.Dir(s.manualDir) == socketDir && !exists(socketDir) {
		_ = s.makeSocketDir() // MkdirAll reports a failure
	}
	if err = os.MkdirAll(s.manualDir, 0o700); err == nil {
		// The file exists even without readers, because PostgreSQL logs a missing one each time that it reads its settings.
		changed, err = editFile(s.manualFile(), func(string) string { return text + "\n" })
	}
	if text == "" { // the agent's own server does not depend on the file
		return false, nil
	}
	return changed, err
}

// withdrawManualUpstream removes manualFile before a stop, because process IDs are reused.
func (s *Server) withdrawManualUpstream() { _ = os.RemoveAll(s.manualDir) } // a stop must not fail

// WatchManualStarts keeps manualFile current until the context ends. No monitor runs in maintenance mode, which is when
// administrators start servers by hand. It never changes upstreamFile, so it cannot undo a seal.
func (s *Server) WatchManualStarts(ctx context.Context) {
	const interval = 500 * time.Millisecond
	for {
		if changed, err := s.updateManualUpstream(); changed && err == nil { // a monitor reports the error
			_ = s.reload() // the server may have exited
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
	}
}
