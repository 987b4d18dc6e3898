package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"gpcs/internal/sandbox"
)

// This file runs on the target. It starts the real worker with ptrace, and stops it after a number of steps.

// The files in sandbox.SharedMount.
const (
	tracerFile    = "tracer"
	remainingFile = "remaining" // counts the steps down
	stoppedFile   = "stopped"   // describes the last step
)

const realProgram = "/run/gpcs-untraced"

// installTracer puts this program in the place of gpcs, until the node reboots.
const installTracer = "gpcs=$(realpath /usr/sbin/gpcs) && touch " + realProgram + " && mount --bind $gpcs " + realProgram +
	" && mount --bind " + sandbox.SharedMount + "/" + tracerFile + " $gpcs"

// changingCalls maps the system calls that change a disk to their names, and to the argument with the file or directory.
var changingCalls = map[uint64]struct {
	name       string
	descriptor int
}{
	unix.SYS_WRITE: {"write", 0}, unix.SYS_FSYNC: {"fsync", 0}, unix.SYS_FCHOWN: {"chown", 0}, unix.SYS_FCHMOD: {"chmod", 0},
	unix.SYS_MKDIRAT: {"mkdir", 0}, unix.SYS_UNLINKAT: {"unlink", 0}, unix.SYS_SYMLINKAT: {"symlink", 1},
	unix.SYS_RENAMEAT: {"rename", 0}, unix.SYS_RENAMEAT2: {"rename", 0},
}

// syscallInfo is struct ptrace_syscall_info. At the exit of a call, number holds the return value.
type syscallInfo struct {
	op     uint8
	_      [23]byte
	number uint64
	args   [6]uint64
}

// traceWorker returns the exit status of the worker. It does not return once the worker has taken the last step.
func traceWorker() int {
	status, err := trace()
	if err != nil {
		fmt.Fprintln(os.Stderr, "trace the worker:", err)
		return 1
	}
	return status
}

func trace() (status int, err error) {
	runtime.LockOSThread() // only this thread may send requests
	worker, err := syscall.ForkExec(realProgram, os.Args, &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2},
		Sys: &syscall.SysProcAttr{Ptrace: true}})
	if err != nil {
		return 0, err
	}
	_, err = unix.Wait4(worker, nil, 0, nil)
	err = errors.Join(err, unix.PtraceSetOptions(worker, unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_TRACESYSGOOD|unix.PTRACE_O_EXITKILL),
		unix.PtraceSyscall(worker, 0))
	calls := map[int]string{} // the step that each thread is in
	for err == nil {
		var state unix.WaitStatus
		thread, waitErr := unix.Wait4(-1, &state, unix.WALL, nil)
		signal := state.StopSignal()
		switch {
		case waitErr == unix.EINTR:
			continue
		case waitErr != nil:
			return 0, waitErr
		case !state.Stopped() && thread == worker:
			return state.ExitStatus(), nil
		case signal == unix.SIGTRAP|0x80:
			signal, err = 0, handleCall(thread, calls)
		case signal == unix.SIGTRAP || signal == unix.SIGSTOP: // a new thread
			signal = 0
		}
		_ = unix.PtraceSyscall(thread, int(signal)) // the thread may have exited
	}
	return 0, err
}

// handleCall handles the entry to a system call, or the exit from it.
func handleCall(thread int, calls map[int]string) error {
	var info syscallInfo
	_, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_GET_SYSCALL_INFO, uintptr(thread), unsafe.Sizeof(info), uintptr(unsafe.Pointer(&info)), 0, 0)
	step := calls[thread]
	delete(calls, thread)
	switch call, changes := changingCalls[info.number]; {
	case errno != 0 && errno != unix.ESRCH:
		return errno
	case info.op == unix.PTRACE_SYSCALL_INFO_ENTRY && changes:
		name, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", thread, info.args[call.descriptor])) // AT_FDCWD has no link
		if !strings.Contains(name, ":[") {                                                        // a pipe or an event counter
			calls[thread] = call.name + " " + strings.TrimPrefix(name, "/var/lib/gpcs/files/root/")
		}
	case info.op == unix.PTRACE_SYSCALL_INFO_EXIT && step != "" && int64(info.number) >= 0:
		return countStep(step)
	}
	return nil
}

func countStep(step string) error {
	name := filepath.Join(sandbox.SharedMount, remainingFile)
	text, err := os.ReadFile(name)
	remaining, parseErr := strconv.Atoi(string(text))
	if err = errors.Join(err, parseErr); err != nil {
		return err
	} else if remaining > 1 {
		return os.WriteFile(name, fmt.Append(nil, remaining-1), 0o600)
	}
	if err := os.WriteFile(filepath.Join(sandbox.SharedMount, stoppedFile), []byte(step), 0o600); err != nil {
		return err
	}
	time.Sleep(timeout) // the power loss ends this process
	return errors.New("the power was not cut")
}
