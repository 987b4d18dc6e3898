package launch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch/launcher"
)

const (
	// stallTimeout is how long the launcher may take to fork before it is replaced. The repeated request has no such
	// limit, so that an overloaded node does not replace one launcher after the other.
	stallTimeout = time.Second
	// maxAttempts limits the launchers that one command may use up.
	maxAttempts = 3
	// firstChunk is the part of a request that fits into the socket before the launcher reads from it.
	firstChunk = 32 << 10
)

// errLauncherFailed means that the launcher died or stalled, and that the request's program will never run.
var errLauncherFailed = errors.New("the process " + launcher.Name + " died or does not respond")

// starting limits the requests in flight, so that they fit into the control socket and are served within stallTimeout.
var starting = make(chan struct{}, 16)

// start creates a child. cgroup and createRecord may be nil.
func start(ctx context.Context, r launcher.Request, files []*os.File, cgroup *os.File,
	createRecord func() (*os.File, error)) (*process, error) {
	a := attempt{request: r, files: files, cgroup: cgroup, createRecord: createRecord}
	if direct.Load() && createRecord == nil {
		return a.run(ctx)
	}
	for try := 1; ; try++ {
		var err error
		if a.launcher, err = currentLauncher(); err != nil {
			// Not %w, because the cause must not be mistaken for a problem with the command's own program.
			return nil, fmt.Errorf("start %s: %v", launcher.Name, err)
		}
		a.detectStall = try == 1
		p, err := a.run(ctx)
		if !errors.Is(err, errLauncherFailed) {
			return p, err
		}
		if a.launcher.retire(); try == maxAttempts {
			return nil, err
		}
	}
}

// attempt is one transmission of a request.
type attempt struct {
	request      launcher.Request
	files        []*os.File
	cgroup       *os.File
	createRecord func() (*os.File, error)
	launcher     *connection // nil if this process forks
	detectStall  bool
}

// run submits the request and waits until the child is ready. If it returns an error, the program will never run.
func (a attempt) run(ctx context.Context) (*process, error) {
	token, err := unix.Eventfd(1, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		return nil, os.NewSyscallError("eventfd", err)
	}
	defer unix.Close(token)
	var fds []int
	for _, f := range a.files {
		fds = append(fds, int(f.Fd()))
	}
	a.request.Files, fds = len(fds), append(fds, token)
	if a.cgroup != nil {
		a.request.HasCgroup, fds = true, append(fds, int(a.cgroup.Fd()))
	}
	if a.createRecord != nil {
		record, err := a.createRecord()
		if err != nil {
			return nil, err
		}
		defer record.Close()
		a.request.HasRecord, fds = true, append(fds, int(record.Fd()))
	}
	p, err := a.submit(ctx, fds)
	runtime.KeepAlive(a)
	if p == nil {
		return nil, err
	}
	if err == nil {
		err = awaitReady(ctx, p)
	}
	_ = p.socket.SetDeadline(time.Time{})
	if err == nil {
		return p, nil
	}
	if _, tokenErr := unix.Read(token, make([]byte, 8)); tokenErr == nil {
		go p.discard()
		return nil, err
	}
	for !p.ready && p.readReport() == nil { // the child took the token, so it has sent its report
	}
	return p, nil
}

// submit passes the request to whichever process forks, and waits until it has forked. It returns a process, also with
// an error, if the request may have arrived.
func (a attempt) submit(ctx context.Context, fds []int) (*process, error) {
	if a.launcher != nil {
		select {
		case starting <- struct{}{}:
			defer func() { <-starting }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socketpair", err)
	}
	_ = unix.SetNonblock(pair[0], true) // cannot fail for an open socket
	p := &process{path: a.request.Path, socket: os.NewFile(uintptr(pair[0]), "launch"), recorded: a.request.HasRecord}
	if a.detectStall && a.launcher.isRunning() { // a launcher that is still loading would be replaced by one that is too
		_ = p.socket.SetDeadline(time.Now().Add(stallTimeout))
	}
	defer interruptOnEnd(ctx, p.socket)()
	if a.launcher == nil {
		launcher.Fork(a.request.Encode(), fds, pair[1])
		unix.Close(pair[1])
	} else {
		err = a.transmit(p.socket, pair[1], fds)
	}
	for err == nil && p.pid == 0 && p.errno == 0 {
		err = p.readReport()
	}
	switch {
	case err == nil && p.pid == 0:
		return p, execError(p.path, p.errno)
	case err == nil:
		return p, nil
	case ctx.Err() != nil:
		return p, ctx.Err()
	}
	return p, fmt.Errorf("%w: %v", errLauncherFailed, err)
}

// transmit writes the request to socket, and gives the socket's other end to the launcher. The launcher does nothing else
// while it reads a request, so it gets the socket only when the first chunk, normally the whole request, is in it.
func (a attempt) transmit(socket *os.File, otherEnd int, fds []int) error {
	data := a.request.Encode()
	first, batches := min(len(data), firstChunk), slices.Collect(slices.Chunk(fds, launcher.MaxFilesPerMessage))
	n, err := sendFiles(socket, data[:first], batches[0])
	if err == nil {
		err = a.launcher.send(otherEnd)
	}
	unix.Close(otherEnd)
	if err == nil && n < len(data) {
		_, err = socket.Write(data[n:])
	}
	for _, batch := range batches[1:] {
		if err == nil {
			_, err = sendFiles(socket, []byte{0}, batch)
		}
	}
	if err != nil {
		shutdown(socket, unix.SHUT_WR) // the launcher must not wait for the rest
	}
	return err
}

func sendFiles(socket *os.File, data []byte, fds []int) (n int, err error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	waitErr := raw.Write(func(fd uintptr) bool {
		n, err = unix.SendmsgN(int(fd), data, unix.UnixRights(fds...), nil, unix.MSG_NOSIGNAL)
		return err != unix.EAGAIN
	})
	return n, errors.Join(err, waitErr)
}

func shutdown(socket *os.File, how int) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), how) }) // cannot fail for an open socket pair
	}
}

// awaitReady waits until a forked child can be signalled as a group, or has died.
func awaitReady(ctx context.Context, p *process) error {
	_ = p.socket.SetDeadline(time.Time{})
	defer interruptOnEnd(ctx, p.socket)()
	for !p.ready {
		if err := p.readReport(); err == io.EOF {
			break
		} else if err != nil {
			return ctx.Err()
		}
	}
	return nil
}

// interruptOnEnd makes the I/O on a socket fail when ctx ends. The socket's deadline is not changed after stop has returned.
func interruptOnEnd(ctx context.Context, socket *os.File) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		_ = socket.SetDeadline(time.Unix(1, 0))
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}
