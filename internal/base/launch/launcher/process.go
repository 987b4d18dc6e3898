package launcher

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// nice is the launcher's priority, which is that of gpcsd's own threads.
const nice = -10

// prepareProcess makes the launcher survive signals, load and memory pressure as well as gpcsd does. All steps are best
// effort, and children inherit none of them. It must run on the main thread, as init functions do.
func prepareProcess() {
	_ = unix.Prctl(unix.PR_SET_NAME, uintptr(unsafe.Pointer(unsafe.StringData(Name+"\x00"))), 0, 0, 0)
	ignore := sigaction{handler: sigIgnore}
	for _, sig := range []syscall.Signal{unix.SIGTERM, unix.SIGHUP, unix.SIGINT, unix.SIGPIPE} {
		syscall.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(&ignore)), 0, sigsetSize, 0, 0)
	}
	// The flag resets a child to nice 0, so any other priority is left alone for the children to inherit.
	if attr, err := unix.SchedGetAttr(0, 0); err == nil && attr.Policy == unix.SCHED_NORMAL && attr.Nice == 0 {
		_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL,
			Flags: unix.SCHED_FLAG_RESET_ON_FORK, Nice: nice}, 0)
	}
	// Without CAP_IPC_LOCK, the lock would make allocations fail.
	var caps [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0])
	if err == nil && caps[0].Effective&(1<<unix.CAP_IPC_LOCK) != 0 {
		_ = unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
	}
}
