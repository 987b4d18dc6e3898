// Package slowsync simulates slow disks by delaying fsync(2) and fdatasync(2). It uses a seccomp filter, so it works
// for any program and any file system, and leaves nothing behind if the test is killed. See seccomp_unotify(2).
package slowsync

import (
	"fmt"
	"os"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Disk delays the sync calls of all processes that have a certain root directory.
type Disk struct {
	root    os.FileInfo
	delay   time.Duration
	delayed int // number of calls, protected by mu
}

var (
	mu    sync.Mutex
	disks = map[*Disk]bool{}
)

// Install adds the filter to this process. Only this process and the children that it starts afterwards can be slowed
// down. Install needs root, and does nothing if it has been called before.
func Install() error { return installOnce() }

var installOnce = sync.OnceValue(func() error {
	const jumpIfEqual, verdict = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // load the number of the system call
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: verdict, K: unix.SECCOMP_RET_ALLOW},
		{Code: verdict, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	// With WAIT_KILLABLE_RECV, a signal does not interrupt a delayed call, as with a real disk.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV |
		unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags,
		uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("install the seccomp filter for slow disks, which needs root and Linux 5.19: %w", errno)
	}
	go serve(listener) // runs for the lifetime of the process
	return nil
})

// Slow delays each sync call of the processes whose root directory is root, until the caller calls Restore.
func Slow(root string, delay time.Duration) (*Disk, error) {
	info, err := os.Stat(root)
	if err != nil {
		return nil, err
	}
	d := &Disk{root: info, delay: delay}
	mu.Lock()
	defer mu.Unlock()
	disks[d] = true
	return d, nil
}

// Restore stops delaying new calls, and returns the number of calls that were delayed.
func (d *Disk) Restore() int {
	mu.Lock()
	defer mu.Unlock()
	delete(disks, d)
	return d.delayed
}

// request is struct seccomp_notif.
type request struct {
	id     uint64
	thread uint32
	_      [68]byte
}

// response is struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     [12]byte
	flags uint32
}

// serve lets each intercepted call continue after its delay. Both ioctls fail only if the call has been interrupted or
// its process has been killed.
func serve(listener uintptr) {
	for {
		var r request
		if ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&r)) != 0 {
			continue
		}
		time.AfterFunc(delayFor(r.thread), func() {
			reply := response{id: r.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&reply))
		})
	}
}

// ioctl repeats the request if a signal interrupts it.
func ioctl(fd, request uintptr, argument unsafe.Pointer) unix.Errno {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, request, uintptr(argument)); errno != unix.EINTR {
			return errno
		}
	}
}

// delayFor returns the delay for a sync call of a thread, and counts the call.
func delayFor(thread uint32) time.Duration {
	root, err := os.Stat(fmt.Sprintf("/proc/%d/root", thread))
	if err != nil {
		return 0 // the process has been killed
	}
	mu.Lock()
	defer mu.Unlock()
	for d := range disks {
		if os.SameFile(d.root, root) {
			d.delayed++
			return d.delay
		}
	}
	return 0
}
