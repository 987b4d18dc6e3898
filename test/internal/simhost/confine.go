package simhost

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// confine installs a seccomp filter that denies sockets and reboot(2) to all threads. Code that bypasses machine.Machine can then
// reach neither the real network nor systemd, and gets EPERM. With SIMHOST_TRAP=1, it crashes with a stack trace instead.
var confine = sync.OnceFunc(func() {
	verdict := uint32(unix.SECCOMP_RET_ERRNO | unix.EPERM)
	if os.Getenv("SIMHOST_TRAP") == "1" {
		verdict = unix.SECCOMP_RET_TRAP
	}
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // loads the number of the system call
	for _, number := range []uint32{unix.SYS_SOCKET, unix.SYS_SOCKETPAIR, unix.SYS_REBOOT} {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: number, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: verdict})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread() // both calls must be made by one thread
	defer runtime.UnlockOSThread()
	check(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	// SPEC_ALLOW keeps older kernels from enabling slow mitigations for the process.
	const flags = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	thread, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 || thread != 0 {
		panic(fmt.Sprintf("install the seccomp filter: %v (thread %d)", errno, thread))
	}
})
