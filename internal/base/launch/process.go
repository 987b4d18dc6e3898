package launch

import (
	"io"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch/launcher"
)

// process follows one request through the reports of the launcher and of the child.
type process struct {
	path     string
	socket   *os.File
	recorded bool // the launcher is the parent, and reports the exit status

	// These fields are set from reports.
	pid    int // never changes once it is set
	ready  bool
	errno  syscall.Errno
	status *syscall.WaitStatus

	// mu is held while a signal is sent. exited is set before the process ID of an own child can be reused.
	mu     sync.Mutex
	exited bool
}

// readReport waits for the next report and applies it. It returns io.EOF if there will be no more.
func (p *process) readReport() error {
	var r launcher.Report
	if _, err := io.ReadFull(p.socket, r.Bytes()); os.IsTimeout(err) {
		return err
	} else if err != nil { // includes ECONNRESET from a launcher that died before it read the request
		return io.EOF
	}
	switch r.Event {
	case launcher.Forked, launcher.Ready:
		if p.pid == 0 {
			p.pid = int(r.Value)
		}
		p.ready = p.ready || r.Event == launcher.Ready
	case launcher.Failed:
		p.errno = syscall.Errno(r.Value)
	case launcher.Exited:
		p.status = new(syscall.WaitStatus(r.Value))
	}
	return nil
}

func (p *process) signal(sig syscall.Signal, toGroup bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.exited:
	case toGroup:
		_ = unix.Kill(-p.pid, sig) // the process may have just exited
	default:
		_ = unix.Kill(p.pid, sig)
	}
}

// wait blocks until the child has exited, and returns the error for Cmd.Wait.
func (p *process) wait() error {
	defer p.socket.Close()
	var err error
	if p.recorded {
		for p.status == nil && err == nil {
			if p.readReport() != nil {
				err = ErrStatusLost
			}
		}
		p.markExited()
	} else {
		err = p.reap()
		// The child has sent all of its reports. The shutdown ends the loop even if a stopped launcher has the socket.
		shutdown(p.socket, unix.SHUT_RD)
		for p.readReport() == nil {
		}
	}
	switch {
	case p.errno != 0:
		return execError(p.path, p.errno)
	case err != nil:
		return err
	case *p.status != 0:
		return &ExitError{*p.status}
	}
	return nil
}

// reap waits for a child of this process, and sets p.status.
func (p *process) reap() error {
	var err error = unix.EINTR
	for err == unix.EINTR {
		err = unix.Waitid(unix.P_PID, p.pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
	}
	p.markExited()
	if p.status = new(syscall.WaitStatus); err == nil {
		_, err = syscall.Wait4(p.pid, p.status, 0, nil)
	}
	return os.NewSyscallError("wait", err)
}

func (p *process) markExited() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exited = true
}

// discard releases a request whose child, if there ever is one, exits without running the program.
func (p *process) discard() {
	for p.pid == 0 && p.readReport() == nil {
	}
	p.socket.Close()
	if p.pid != 0 && !p.recorded {
		_ = p.reap() // the status has no meaning
	}
}
