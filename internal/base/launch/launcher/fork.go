package launcher

import (
	"runtime"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch/launcher/filelimit"
)

// child holds everything that a forked child needs, because the child cannot allocate.
type child struct {
	Options
	socket, token, record int
	files                 []int
	lastFD                int       // the highest descriptor of the request
	table                 []uintptr // the request's table, with addresses instead of offsets
	envIndex              int
	fileLimit             filelimit.Limit
	keepIgnoredSignals    bool
	scratch               [256]byte
}

// cloneArgs is struct clone_args of clone3(2).
type cloneArgs struct {
	flags, pidFD, childTID, parentTID, exitSignal, stack, stackSize, tls, setTID, setTIDSize, cgroup uint64
}

// Fork starts the child for an encoded request as a child of the calling process, without a launcher. It modifies the
// request. fds are the request's descriptors. Fork sends the same reports to socket as the launcher does, and does not
// wait for execve.
func Fork(request []byte, fds []int, socket int) { fork(request, fds, socket, false) }

// fork implements Fork, also for the launcher. It returns the child's process ID, or 0 if it failed.
func fork(request []byte, fds []int, socket int, inLauncher bool) int {
	h := headerOf(request)
	c := child{Options: h.Options, socket: socket, files: fds[:h.Files], token: fds[h.Files], lastFD: max(socket, slices.Max(fds)),
		table: tableOf(request), envIndex: h.envIndex(), fileLimit: filelimit.Original, keepIgnoredSignals: !inLauncher}
	for i, offset := range c.table {
		if offset != 0 {
			c.table[i] = uintptr(unsafe.Pointer(&request[offset]))
		}
	}
	args := cloneArgs{exitSignal: uint64(unix.SIGCHLD)}
	if h.HasRecord {
		c.record = fds[len(fds)-1]
	} else if inLauncher {
		args = cloneArgs{flags: unix.CLONE_PARENT} // the child gets the launcher's own exit signal
	}
	if h.HasCgroup {
		args.flags, args.cgroup = args.flags|unix.CLONE_INTO_CGROUP, uint64(fds[h.Files+1])
	}
	pid, errno := c.clone(&args)
	runtime.KeepAlive(request)
	if errno != 0 {
		send(socket, Failed, uintptr(errno))
		return 0
	}
	send(socket, Forked, pid)
	return int(pid)
}

// clone forks, and returns only in the parent. The child gets a copy of the memory, so unlike after vfork(2), the
// parent does not wait for it. Signals are blocked meanwhile, so that the child never runs a handler of the Go runtime.
//
//go:nosplit
//go:norace
func (c *child) clone(args *cloneArgs) (pid uintptr, errno syscall.Errno) {
	all, previous := ^uint64(0), uint64(0)
	syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, uintptr(unsafe.Pointer(&all)),
		uintptr(unsafe.Pointer(&previous)), sigsetSize, 0, 0)
	if c.HasCgroup {
		pid, _, errno = syscall.RawSyscall6(unix.SYS_CLONE3, uintptr(unsafe.Pointer(args)), unsafe.Sizeof(*args), 0, 0, 0, 0)
	} else { // the seccomp filters of containers refuse clone3
		pid, _, errno = syscall.RawSyscall6(unix.SYS_CLONE, uintptr(args.flags|args.exitSignal), 0, 0, 0, 0, 0)
	}
	if errno == 0 && pid == 0 {
		errno = c.run()
		send(c.socket, Failed, uintptr(errno))
		for {
			syscall.RawSyscall6(unix.SYS_EXIT_GROUP, failedStatus, 0, 0, 0, 0, 0)
		}
	}
	syscall.RawSyscall6(unix.SYS_RT_SIGPROCMASK, unix.SIG_SETMASK, uintptr(unsafe.Pointer(&previous)), 0, sigsetSize, 0, 0)
	return pid, errno
}
