package sandbox

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Arguments in the command lines that start and identify the child processes, such as "gpcs sandbox hub DIR client" and
// "gpcs sandbox init DIR NODE".
const (
	argSandbox = "sandbox"
	argHub     = "hub"
	argInit    = "init"
	argBMC     = "bmc"
)

// process is the hub, the BMC process or a node's init. pid is its ID on the host.
type process struct {
	pid  int
	node string // Client for the hub
}

// findProcesses returns the hub, BMC and init processes of the sandbox in dir.
func findProcesses(dir string) []process {
	var found []process
	for _, pid := range allPids() {
		if node, ok := nodeOf(dir, pid); ok {
			found = append(found, process{pid, node})
		}
	}
	return found
}

// nodeOf returns the node of a process, if it is the hub, the BMC process or an init of the sandbox in dir.
func nodeOf(dir string, pid int) (node string, ok bool) {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return "", false
	}
	args := bytes.Split(bytes.TrimSuffix(line, []byte{0}), []byte{0})
	if len(args) != 5 || string(args[1]) != argSandbox || string(args[3]) != dir {
		return "", false
	}
	kind := string(args[2])
	return string(args[4]), (kind == argHub || kind == argInit || kind == argBMC) && ownedByRoot(pid)
}

// ownedByRoot reports whether a process belongs to root. The check prevents other users from posing as a node, because
// root runs commands in the namespaces of the processes that it finds.
func ownedByRoot(pid int) bool {
	var stat unix.Stat_t
	return unix.Stat(fmt.Sprintf("/proc/%d", pid), &stat) == nil && stat.Uid == 0
}

func running(dir string) bool { return len(findProcesses(dir)) > 0 }

// leader returns the ID of the process that keeps a node's namespaces alive.
func (s *Sandbox) leader(node string) (int, error) {
	if last, known := s.leaders.Load(node); known {
		if name, ok := nodeOf(s.dir, last.(int)); ok && name == node {
			return last.(int), nil
		}
	}
	for _, p := range findProcesses(s.dir) {
		if p.node == node {
			s.leaders.Store(node, p.pid)
			return p.pid, nil
		}
	}
	if node != Client {
		if _, err := s.number(node); err != nil {
			return 0, err
		}
	}
	return 0, fmt.Errorf("%w: %s. To power it on, run 'gpcs sandbox start %s'", ErrNotRunning, node, node)
}

func allPids() []int {
	entries, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return nil
	}
	pids := make([]int, 0, len(entries))
	for _, e := range entries {
		if pid, err := strconv.Atoi(filepath.Base(e)); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// namespacePIDs returns the processes that are in the same PID namespace as leader.
func namespacePIDs(leader int) ([]int, error) {
	ns, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", leader))
	if err != nil {
		return nil, err
	}
	var found []int
	for _, pid := range allPids() {
		if other, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/pid", pid)); err == nil && other == ns {
			found = append(found, pid)
		}
	}
	return found, nil
}

// stopped reports whether a process is stopped by a signal or has exited.
func stopped(pid int) bool { return inState(pid, "TtZX") }

// uninterruptibleOrStopped reports whether a process is in uninterruptible sleep, is stopped or has exited. A parent
// stays in uninterruptible sleep if its child was stopped between vfork and exec. It handles its pending signals before
// it runs again.
func uninterruptibleOrStopped(pid int) bool { return inState(pid, "DTtZX") }

// inState reports whether a process has exited or is in one of the given proc(5) states.
func inState(pid int, states string) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return true
	}
	_, after, _ := bytes.Cut(stat[bytes.LastIndexByte(stat, ')'):], []byte(" "))
	return len(after) > 0 && strings.IndexByte(states, after[0]) >= 0
}

// killAndWait kills a process and waits until it has exited. Killing PID 1 of a namespace also kills all other
// processes in it.
func killAndWait(pid int) error {
	fd, err := unix.PidfdOpen(pid, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	if err := unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return err
	}
	const timeout = 10 * time.Second
	deadline := time.Now().Add(timeout)
	for {
		poll := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		n, err := unix.Poll(poll, int(time.Until(deadline).Milliseconds()))
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case n == 0:
			return fmt.Errorf("still running %v after SIGKILL", timeout)
		default:
			return nil
		}
	}
}
