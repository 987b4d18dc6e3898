package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// upstreamGuard lets only the server of the managed data directory read upstreamFile.
//
// A copy of the database has the same configuration files. If it streamed under the node's name, it would confirm
// commits that the node lacks. No setting can tell the two apart, so each path to upstreamFile resolves only for
// certain processes:
//
//   - A server that the agent starts inherits a descriptor of the agent's directory, and uses /proc/self/fd.
//   - For any other server of the data directory, manualFile has paths through /proc/self/task/PID.
type upstreamGuard struct {
	*installation
	processes *Processes
}

// upstreamFile has primary_conninfo and primary_slot_name.
func (g *upstreamGuard) upstreamFile() string { return filepath.Join(g.Dir, "upstream.conf") }

// manualFile names the processes of a server that was started by hand. A reboot removes it.
func (g *upstreamGuard) manualFile() string { return filepath.Join(g.manualDir, "upstream.conf") }

// dirDescriptor is the file descriptor of Server.Dir in the servers that the agent starts.
const dirDescriptor = 3

// inheritedUpstream returns the line that includes upstreamFile through dirDescriptor.
func (g *upstreamGuard) inheritedUpstream() string {
	return optionalInclude(fmt.Sprintf("/proc/self/fd/%d/%s", dirDescriptor, filepath.Base(g.upstreamFile())))
}

// hasDirDescriptor reports whether a process descends from a start by the agent.
func (g *upstreamGuard) hasDirDescriptor(pid int) (found bool) {
	_ = AsRoot(func() error { // only a process that runs as root can fail to become root
		found = IsSameDir(fmt.Sprintf("/proc/%d/fd/%d", pid, dirDescriptor), g.Dir)
		return nil
	})
	return found
}

// manualReaders returns the IDs of the processes that need manualFile. The startup process makes the connection, and
// each new process inherits its settings from the main process.
func (g *upstreamGuard) manualReaders() (pids []int) {
	main := g.processes.readPIDFile().pid
	if main == 0 || g.hasDirDescriptor(main) {
		return nil
	}
	for _, p := range g.processes.list() {
		if p.pid == main || strings.Contains(p.title, ": startup") {
			pids = append(pids, p.pid)
		}
	}
	return pids
}

// updateManualUpstream makes manualFile name the current processes. It reports whether the server needs a reload.
func (g *upstreamGuard) updateManualUpstream() (changed bool, err error) {
	var text string
	for _, pid := range g.manualReaders() {
		text += optionalInclude(fmt.Sprint("/proc/self/task/", pid, "/root", g.upstreamFile()))
	}
	if filepath.Dir(g.manualDir) == socketDir && !exists(socketDir) {
		_ = g.makeSocketDir() // MkdirAll reports a failure
	}
	err = os.MkdirAll(g.manualDir, 0o700)
	if err == nil {
		// The file exists even without readers, because PostgreSQL logs a missing one each time that it reads its
		// settings.
		changed, err = editFile(g.manualFile(), func(string) string { return text + "\n" })
	}
	if text == "" { // the agent's own server does not depend on the file
		return false, nil
	}
	return changed, err
}

// withdrawManualUpstream removes manualFile before a stop, because process IDs are reused.
func (g *upstreamGuard) withdrawManualUpstream() { _ = os.RemoveAll(g.manualDir) } // a stop must not fail
