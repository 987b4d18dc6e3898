package launcher

import (
	"bytes"
	"strconv"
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
	unmapStartupPages()
	// Without CAP_IPC_LOCK, the lock would make allocations fail.
	var caps [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &caps[0])
	if err == nil && caps[0].Effective&(1<<unix.CAP_IPC_LOCK) != 0 {
		_ = unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
	}
}

// unmapStartupPages drops the executable's read-only pages from this process. The start of the program has mapped
// several MiB that the launcher never uses again. The pages stay in the page cache, where gpcsd has locked them.
func unmapStartupPages() {
	fd, err := unix.Open("/proc/self/smaps", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(fd)
	var buffer [4096]byte // the executable's mappings come first
	n, _ := unix.Read(fd, buffer[:])
	var start, end uint64
	for line := range bytes.Lines(buffer[:max(n, 0)]) {
		switch fields := bytes.Fields(line); {
		case len(fields) < 2:
		case !bytes.HasSuffix(fields[0], []byte(":")): // the first line of a mapping
			start, end = 0, 0
			if from, to, _ := bytes.Cut(fields[0], []byte("-")); bytes.Contains(line, []byte(" /")) && !bytes.Contains(fields[1], []byte("w")) {
				start, _ = strconv.ParseUint(string(from), 16, 64)
				end, _ = strconv.ParseUint(string(to), 16, 64)
			}
		case string(fields[0]) == "Anonymous:" && string(fields[1]) == "0" && start < end: // relocated pages cannot be read again
			syscall.RawSyscall(unix.SYS_MADVISE, uintptr(start), uintptr(end-start), unix.MADV_DONTNEED)
		}
	}
}
