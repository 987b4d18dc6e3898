package selffence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/priority"
)

// Command is the first argument with which the daemon's binary is started as a self-fencing
// process. The binary must then call Main.
const Command = "selffence"

// role identifies a self-fencing process: it is the index of a disk, or watchdogRole. Each process locks one byte of
// the state file, and uses its role as the offset.
type role int

const watchdogRole role = 100

// stateFD is the descriptor on which a process inherits the state file and its lock.
const stateFD = 3

func (r role) processName() string {
	if r == watchdogRole {
		return "gpcsd-watchdog"
	}
	return "gpcsd-disk"
}

// spawn starts the process for a role, and returns its PID. It returns 0 if the process is already running.
//
// The role's lock is taken before the start, and the process inherits it. The lock belongs to the open file, so it is
// held until that process exits. A role therefore never has two processes, even across restarts of the daemon.
func (s *Session) spawn(r role) (int, error) {
	root := s.opts.Root
	f, err := os.OpenFile(statePath(root), os.O_RDWR, 0)
	if err != nil {
		return 0, fmt.Errorf("start %s: %w", r.processName(), err)
	}
	defer f.Close()
	roleLock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(r), Len: 1}
	err = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &roleLock)
	if errors.Is(err, unix.EAGAIN) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("start %s: lock %s: %w", r.processName(), f.Name(), err)
	}
	cmd := &launch.Cmd{
		Path:       "/proc/self/exe",
		Args:       []string{r.processName(), Command, strconv.Itoa(int(r))},
		Dir:        "/",
		Env:        []string{paths.Env + "=" + string(root)},
		ExtraFiles: []*os.File{f}, // becomes stateFD
		Setsid:     true,
	}
	child, err := s.opts.Machine.Start(context.Background(), cmd)
	if err != nil {
		return 0, fmt.Errorf("start %s: %w", r.processName(), err)
	}
	go func() { _ = child.Wait(context.Background()) }() // failures are reported in the state file
	return child.PID(), nil
}

// Main runs a self-fencing process. args are the arguments after Command.
func Main(root paths.Root, args []string) error {
	return MainOn(machine.Local, root, os.NewFile(stateFD, statePath(root)), args)
}

// MainOn is like Main, on any machine. f is the inherited state file. A simulated machine has no SBD disks.
func MainOn(m machine.Machine, root paths.Root, f *os.File, args []string) error {
	errUsage := errors.New("this command is internal to gpcsd; enable self-fencing with 'pcs stonith sbd enable'")
	if len(args) != 1 {
		return errUsage
	}
	n, err := strconv.Atoi(args[0])
	if err != nil {
		return errUsage
	}
	// The memory mapping keeps the file open, so the role's lock is held until the process exits.
	s, err := mapState(m, f)
	if err != nil {
		return errUsage
	}
	defer f.Close()
	r := role(n)
	isDisk := m.HasKernel() && 0 <= n && n < len(s.Disks)
	if r != watchdogRole && !isDisk {
		return errUsage
	}
	if m.HasKernel() {
		protectProcess(r)
	}
	if r == watchdogRole {
		return runWatchdog(m, root, s)
	}
	runDisk(root, s, n)
	return nil
}

// protectProcess names this process, and shields it from signals, the OOM killer and paging. If the process exits or
// stalls, the watchdog can reset a healthy node.
func protectProcess(r role) {
	signal.Ignore(unix.SIGTERM, unix.SIGINT, unix.SIGHUP)
	// These calls are best effort. The process also works without the privileges that they need.
	_ = os.WriteFile("/proc/self/comm", []byte(r.processName()), 0)
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0)
	lockMemory()
}

// lockMemory loads the whole program and keeps it in memory, so that the process does not
// depend on the system disk. Without CAP_IPC_LOCK, the lock would make allocations fail.
func lockMemory() {
	if !mayLockUnlimitedMemory() {
		return
	}
	_ = unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
	maps, _ := os.ReadFile("/proc/self/maps")
	for line := range strings.Lines(string(maps)) {
		var start, end uintptr
		_, err := fmt.Sscanf(line, "%x-%x", &start, &end)
		mapsFile := strings.Contains(line, " /")
		if err == nil && mapsFile {
			_, _, _ = unix.Syscall(unix.SYS_MLOCK, start, end-start, 0) // unlike MCL_ONFAULT, this loads the pages now
		}
	}
}

// mayLockUnlimitedMemory reports whether this process has CAP_IPC_LOCK.
func mayLockUnlimitedMemory() bool {
	var caps [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0])
	return err == nil && caps[0].Effective&(1<<unix.CAP_IPC_LOCK) != 0
}

// takeRealTimePriority binds the goroutine to its thread, and gives that thread real-time priority. The garbage
// collector must be off.
//
// The runtime's monitor thread gets the same priority. The goroutine may have to wait for the monitor when it returns
// from a system call, and it would spin if the monitor could not get its CPU; see priority.RealTime.
func takeRealTimePriority() {
	runtime.LockOSThread()
	attr := &unix.SchedAttr{
		Size:     unix.SizeofSchedAttr,
		Policy:   unix.SCHED_RR,
		Priority: 99,
		Flags:    unix.SCHED_FLAG_RESET_ON_FORK,
	}
	if monitor, err := priority.MonitorThread(); err == nil {
		_ = unix.SchedSetAttr(monitor, attr, 0)
	}
	_ = unix.SchedSetAttr(0, attr, 0) // fails in a cgroup without a real-time budget
}
