package priority

import (
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// spinLimit is the CPU time that a real-time thread may use without progress before it loses its priority. The guard
// notices that after one to two such periods.
const spinLimit = 5 * time.Millisecond

// highPriority is the highest priority that is not real-time.
var highPriority = unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL, Nice: -20, Flags: unix.SCHED_FLAG_RESET_ON_FORK}

// RealTime is a thread with real-time priority. Only that thread may call the methods, which do nothing on nil.
//
// The Go runtime sometimes waits for another thread in a loop around sched_yield(2), for example if a goroutine returns
// from a system call while the garbage collector or the runtime's monitor thread examines it. A real-time thread does not
// yield to a normal one. On the same CPU, it would spin until the kernel throttles it after about a second, and nothing
// else would run there meanwhile. A guard thread therefore watches the thread's CPU time, and lowers its priority
// until it makes progress again.
type RealTime struct {
	tid  int
	attr unix.SchedAttr

	// The guard accesses these fields with plain loads and stores, because the race detector's atomic operations need
	// the runtime.
	progress uint32 // incremented by Progress
	lowered  uint32 // set to 1 after the priority was lowered, and to 0 before it is restored
	stopping uint32 // set to 1 by Stop
	guardTID uint32 // set by the guard when it has real-time priority

	guardDone chan syscall.Errno
}

// EnterRealTime gives the calling thread a SCHED_RR priority from 1 to 99. Threads and processes that it starts do not
// inherit the priority. The goroutine must be locked to its thread, and must call Progress in each iteration of its loop.
// The thread is excluded from CPU profiles for the rest of its life.
func EnterRealTime(level uint32) (*RealTime, error) {
	blockProfilingSignal()
	r := &RealTime{tid: unix.Gettid(), guardDone: make(chan syscall.Errno, 1),
		attr: unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: level, Flags: unix.SCHED_FLAG_RESET_ON_FORK}}
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		blockProfilingSignal()
		r.guardDone <- r.guard()
	}()
	for atomic.LoadUint32(&r.guardTID) == 0 {
		select {
		case errno := <-r.guardDone:
			return nil, errno
		case <-time.After(100 * time.Microsecond):
		}
	}
	if errno := setAttr(0, &r.attr); errno != 0 {
		r.Stop()
		return nil, errno
	}
	return r, nil
}

// blockProfilingSignal blocks SIGPROF in the calling thread. The runtime's handler for that signal waits for a lock in a
// loop around sched_yield(2), and nothing would lower the priority of the guard if it spun there.
func blockProfilingSignal() {
	var set unix.Sigset_t
	set.Val[0] = 1 << (unix.SIGPROF - 1)
	_ = unix.PthreadSigmask(unix.SIG_BLOCK, &set, nil) // fails only for invalid arguments
}

// Progress tells the guard that the thread is not stuck, and restores the priority if it was lowered.
func (r *RealTime) Progress() {
	if r == nil {
		return
	}
	atomic.AddUint32(&r.progress, 1)
	if atomic.SwapUint32(&r.lowered, 0) != 0 {
		setAttr(0, &r.attr) // has succeeded before
	}
}

// Lower gives the thread the highest normal priority until the next call of Progress.
func (r *RealTime) Lower() {
	if r != nil {
		setAttr(0, &highPriority) // a thread may always leave the real-time class
		atomic.StoreUint32(&r.lowered, 1)
	}
}

// Stop ends the real-time priority and the guard.
func (r *RealTime) Stop() {
	if r == nil {
		return
	}
	r.Lower()
	atomic.StoreUint32(&r.stopping, 1)
	for {
		_ = unix.Tgkill(unix.Getpid(), int(r.guardTID), unix.SIGURG) // interrupts its sleep; the runtime ignores it
		select {
		case <-r.guardDone:
			return
		case <-time.After(time.Millisecond):
		}
	}
}

// guard is the main function of the guard thread. It has the same priority as the watched thread, which yields to it.
// It must not depend on the runtime that the watched thread is stuck in, so all of it counts as one system call.
//
//go:nosplit
//go:norace
func (r *RealTime) guard() syscall.Errno {
	const threadCPUClock = 6 // see MAKE_THREAD_CPUCLOCK in the kernel
	clock, period := uintptr(^r.tid<<3|threadCPUClock), unix.Timespec{Nsec: int64(spinLimit)}
	entersyscallblock()
	errno := setAttr(0, &r.attr)
	if errno == 0 {
		tid, _, _ := syscall.RawSyscall6(unix.SYS_GETTID, 0, 0, 0, 0, 0, 0)
		r.guardTID = uint32(tid)
	}
	for r.stopping == 0 && (errno == 0 || errno == unix.EINTR) {
		before := r.progress
		_, _, errno = syscall.RawSyscall6(unix.SYS_CLOCK_NANOSLEEP, clock, 0, uintptr(unsafe.Pointer(&period)), 0, 0, 0)
		if errno == 0 && r.progress == before {
			setAttr(r.tid, &highPriority)
			r.lowered = 1
		}
	}
	setAttr(0, &highPriority)
	exitsyscall()
	return errno
}

//go:nosplit
//go:norace
func setAttr(tid int, attr *unix.SchedAttr) syscall.Errno {
	_, _, errno := syscall.RawSyscall6(unix.SYS_SCHED_SETATTR, uintptr(tid), uintptr(unsafe.Pointer(attr)), 0, 0, 0, 0)
	return errno
}

// The runtime keeps these functions available to other packages; see go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
