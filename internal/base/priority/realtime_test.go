package priority

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// spin yields until done is set or the thread has used the given CPU time. It reports whether the thread then still has
// real-time priority and done is not set. Like the runtime's own loops, it cannot be preempted by the Go scheduler.
//
//go:nosplit
func spin(begun, done *atomic.Bool, limit time.Duration) (stuck bool) {
	const resetOnFork = 0x40000000
	var used unix.Timespec
	for begun.Store(true); !done.Load(); {
		syscall.RawSyscall6(unix.SYS_SCHED_YIELD, 0, 0, 0, 0, 0, 0)
		syscall.RawSyscall6(unix.SYS_CLOCK_GETTIME, unix.CLOCK_THREAD_CPUTIME_ID, uintptr(unsafe.Pointer(&used)), 0, 0, 0, 0)
		if used.Sec*1e9+used.Nsec > int64(limit) {
			policy, _, _ := syscall.RawSyscall6(unix.SYS_SCHED_GETSCHEDULER, 0, 0, 0, 0, 0, 0)
			return policy&^resetOnFork == unix.SCHED_RR
		}
	}
	return false
}

func policy(t *testing.T) uint32 {
	t.Helper()
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		t.Fatal(err)
	}
	return attr.Policy
}

// The thread waits for a normal thread on the same CPU as the Go runtime does, in a loop around sched_yield.
func TestRealTime_SpinningThreadLetsNormalThreadRun(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	var allowed, one unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		t.Fatal(err)
	}
	for cpu := 0; one.Count() == 0; cpu++ {
		if allowed.IsSet(cpu) {
			one.Set(cpu)
		}
	}
	pin := func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		_ = unix.SchedSetaffinity(0, &one)
	}
	var spinning, released atomic.Bool
	pinned := make(chan struct{})
	go func() {
		pin()
		close(pinned)
		for !spinning.Load() {
			unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0)
		}
		released.Store(true)
	}()
	defer spinning.Store(true)
	<-pinned
	pin()
	thread, err := EnterRealTime(1)
	if err != nil {
		t.Skip("NOT RUN: real-time priority is not permitted:", err)
	}
	defer thread.Stop()
	// Without the guard, only the kernel's throttling would end the loop, after 950 ms of CPU time.
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used)
	if spin(&spinning, &released, time.Duration(used.Nano())+300*time.Millisecond) {
		t.Error("the thread has spun with real-time priority for 300 ms")
	}
}

func TestRealTime_ProgressRestoresPriority(t *testing.T) {
	runtime.LockOSThread()
	thread, err := EnterRealTime(1)
	if err != nil {
		t.Skip("NOT RUN: real-time priority is not permitted:", err)
	}
	for _, step := range []struct {
		name string
		do   func()
		want uint32
	}{
		{"Lower", thread.Lower, unix.SCHED_NORMAL}, {"Progress", thread.Progress, unix.SCHED_RR}, {"Stop", thread.Stop, unix.SCHED_NORMAL},
	} {
		if step.do(); policy(t) != step.want {
			t.Errorf("policy after %s = %d, want %d", step.name, policy(t), step.want)
		}
	}
}

func TestRealTime_BlocksProfilingSignal(t *testing.T) {
	runtime.LockOSThread()
	thread, err := EnterRealTime(1)
	if err != nil {
		t.Skip("NOT RUN: real-time priority is not permitted:", err)
	}
	defer thread.Stop()
	for name, tid := range map[string]int{"thread": thread.tid, "guard": int(thread.guardTID)} {
		status, err := os.ReadFile(fmt.Sprintf("/proc/self/task/%d/status", tid))
		if err != nil {
			t.Fatal(err)
		}
		var blocked uint64
		_, mask, _ := strings.Cut(string(status), "SigBlk:")
		if _, err := fmt.Sscanf(mask, "%x", &blocked); err != nil || blocked&(1<<(unix.SIGPROF-1)) == 0 {
			t.Errorf("blocked signals of the %s = %#x, %v; want SIGPROF among them", name, blocked, err)
		}
	}
}
