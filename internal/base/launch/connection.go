package launch

import (
	"context"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch/launcher"
)

// launcherSlackNS is the launcher's timer slack. It has no timers of its own, and the Go runtime's monitor thread would
// otherwise wake every 20 µs during a request.
const launcherSlackNS = 10e6

var direct atomic.Bool

// WithoutLauncher makes this process fork its children itself, except for those with a record. A short-lived program
// calls it to save the start of a launcher. A daemon must not, because fork briefly suspends all threads that touch memory.
func WithoutLauncher() { direct.Store(true) }

// Prepare starts the launcher. A daemon calls it early, while it is small and therefore cheap to fork. If the start
// fails, the first command repeats it and returns the error.
func Prepare() { _, _ = currentLauncher() }

// ReplaceLauncher makes later commands use a new launcher, which inherits the present cgroup of this process.
func ReplaceLauncher() {
	currentMu.Lock()
	c := current
	currentMu.Unlock()
	if c != nil {
		c.retire()
	}
}

var (
	// currentMu guards current and the control socket of every connection. Its holders never wait for the launcher.
	currentMu sync.Mutex
	current   *connection
)

// connection is the handle of a launcher process.
type connection struct {
	process *process
	control int // -1 once the launcher has been retired
}

// currentLauncher returns the launcher, and starts it if there is none.
func currentLauncher() (*connection, error) {
	currentMu.Lock()
	defer currentMu.Unlock()
	if current != nil {
		return current, nil
	}
	null, err := devNull()
	if err != nil {
		return nil, err
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	theirs := os.NewFile(uintptr(pair[1]), "control")
	defer theirs.Close()
	// /proc/self/exe works even after the package has replaced the executable.
	request := launcher.Request{Path: "/proc/self/exe", Args: []string{launcher.Name}, Env: []string{"GOMAXPROCS=1"}, Dir: "/",
		Options: launcher.Options{Setsid: true, TimerSlackNS: launcherSlackNS}}
	p, err := attempt{request: request, files: []*os.File{null, null, null, theirs}}.run(context.Background())
	if err != nil {
		unix.Close(pair[0])
		return nil, err
	}
	current = &connection{process: p, control: pair[0]}
	return current, nil
}

// isRunning reports whether the launcher has been loaded and has entered its loop.
func (c *connection) isRunning() bool {
	currentMu.Lock()
	defer currentMu.Unlock()
	n, _, err := unix.Recvfrom(c.control, make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
	return err == nil && n > 0
}

// send gives a request's socket to the launcher, without waiting.
func (c *connection) send(socket int) error {
	currentMu.Lock()
	defer currentMu.Unlock()
	return unix.Sendmsg(c.control, []byte{0}, unix.UnixRights(socket), nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
}

// retire sends no more requests to the launcher. If it is still alive, it exits after its last recorded child.
func (c *connection) retire() {
	currentMu.Lock()
	defer currentMu.Unlock()
	if current != c {
		return
	}
	_ = unix.Shutdown(c.control, unix.SHUT_WR) // takes effect even if a child that is just starting shares the descriptor
	unix.Close(c.control)
	current, c.control = nil, -1
	go func() { _ = c.process.wait() }() // a failure has been noticed by the command that it affected
}
