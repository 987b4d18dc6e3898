package runner

import (
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cib/ophistory"
)

// waiterIdleTimeout is how long an idle waiter process is kept for reuse.
const waiterIdleTimeout = 2 * time.Second

// waiter is the daemon's handle of a waiter process; see RunWaiter. Only one goroutine uses it at a time.
type waiter struct {
	cmd      *exec.Cmd
	socket   *net.UnixConn
	requests *gob.Encoder
	replies  *gob.Decoder
	expiry   *time.Timer // idle timer; active while the waiter is in the pool
}

func startWaiter(starter *oomStarter) (*waiter, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "waiter"), os.NewFile(uintptr(fds[1]), "daemon")
	defer ours.Close()
	defer theirs.Close()
	socket, err := net.FileConn(ours)
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{Path: "/proc/self/exe", Args: []string{waiterName}, Env: []string{"GOMAXPROCS=1"}, Dir: "/",
		ExtraFiles: []*os.File{theirs}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if err := starter.start(cmd); err != nil {
		socket.Close()
		return nil, err
	}
	return &waiter{cmd: cmd, socket: socket.(*net.UnixConn), requests: gob.NewEncoder(socket), replies: gob.NewDecoder(socket)}, nil
}

// launch tells the waiter to start an agent. An error means that the waiter is unusable.
func (w *waiter) launch(req launchRequest, files []int) (reply launchReply, err error) {
	if _, _, err = w.socket.WriteMsgUnix([]byte{0}, unix.UnixRights(files...), nil); err == nil {
		err = w.requests.Encode(req)
	}
	if err == nil {
		err = w.replies.Decode(&reply)
	}
	return reply, err
}

// close tells the waiter to exit, and waits until it has.
func (w *waiter) close() {
	_ = w.socket.CloseWrite() // takes effect even if a child process that is just starting shares the descriptor
	w.socket.Close()
	_ = w.cmd.Wait()
}

// waiterPool holds the waiters that have no agent. The zero value is ready to use.
type waiterPool struct {
	mu     sync.Mutex
	idle   []*waiter
	closed bool
}

// get removes and returns the most recently used waiter, or nil if there is none.
func (p *waiterPool) get() *waiter {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	w := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	w.expiry.Stop()
	return w
}

// put returns an idle waiter to the pool, where it expires after waiterIdleTimeout.
func (p *waiterPool) put(w *waiter) {
	p.mu.Lock()
	closed := p.closed
	if !closed {
		w.expiry = time.AfterFunc(waiterIdleTimeout, func() { p.expire(w) })
		p.idle = append(p.idle, w)
	}
	p.mu.Unlock()
	if closed {
		w.close()
	}
}

func (p *waiterPool) expire(w *waiter) {
	p.mu.Lock()
	at := slices.Index(p.idle, w)
	if at >= 0 {
		p.idle = slices.Delete(p.idle, at, at+1)
	}
	p.mu.Unlock()
	if at >= 0 {
		w.close()
	}
}

// close terminates the idle waiters. Busy waiters exit when their agents do.
func (p *waiterPool) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	for w := p.get(); w != nil; w = p.get() {
		w.close()
	}
}

// startThroughWaiter starts cmd as the child of a waiter. status is the status file of the resource rsc. If the agent
// cannot be started, the error is the one that starting it directly would have returned.
func (r *Runner) startThroughWaiter(rsc string, cmd *exec.Cmd, out *output, status *os.File) (startedAgent, error) {
	if cmd.Err != nil {
		return startedAgent{}, cmd.Err
	}
	if slices.ContainsFunc(cmd.Env, func(kv string) bool { return strings.Contains(kv, "\x00") }) {
		return startedAgent{}, errors.New("exec: environment variable contains NUL") // cmd.Environ would drop it
	}
	files := []int{stdoutIndex: int(out.out.Fd()), stderrIndex: int(out.err.Fd()), statusIndex: int(status.Fd())}
	if cmd.SysProcAttr.UseCgroupFD {
		files = append(files, cmd.SysProcAttr.CgroupFD)
	}
	w, reply, err := r.launch(rsc, launchRequest{cmd.Path, append([]string{cmd.Path}, cmd.Args[1:]...), cmd.Environ()}, files)
	if err != nil {
		// Not %w, because the cause must not be mistaken for a problem with the agent.
		return startedAgent{}, fmt.Errorf("start the agent through %s: %v", waiterName, err)
	}
	if reply.Errno != 0 {
		r.waiters.put(w)
		return startedAgent{}, &os.PathError{Op: "fork/exec", Path: cmd.Path, Err: reply.Errno}
	}
	return startedAgent{pid: reply.PID, wait: func() ophistory.Outcome {
		if w.replies.Decode(&launchReply{}) == nil {
			r.waiters.put(w)
		} else {
			w.close()
		}
		s, _, _ := r.readStatus(rsc)
		return s.outcome()
	}}, nil
}

// launch sends a request to an idle or new waiter. An idle waiter may have been killed. It is replaced only if the
// status file proves that it has not started the agent, so that an agent never runs twice.
func (r *Runner) launch(rsc string, req launchRequest, files []int) (w *waiter, reply launchReply, err error) {
	for {
		w = r.waiters.get()
		reused := w != nil
		if !reused {
			if w, err = startWaiter(&r.starter); err != nil {
				return nil, reply, err
			}
		}
		if reply, err = w.launch(req, files); err == nil {
			return w, reply, nil
		}
		w.close()
		if s, _, readErr := r.readStatus(rsc); !reused || readErr != nil || s.launched {
			return nil, reply, err
		}
	}
}
