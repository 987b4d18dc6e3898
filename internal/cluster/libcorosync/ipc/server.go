package ipc

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
)

// Peer holds the credentials of a client process, as reported by the kernel.
type Peer struct{ PID, UID, GID int }

// Options configures a Server.
type Options struct {
	Services []string
	// Memory is the directory for the ring files. It should be on a shared memory file system.
	Memory string
	// MaxConns is the maximum number of simultaneous connections. Each one uses 3 MiB of memory.
	MaxConns int
	// Admit reports whether a process may connect.
	Admit func(Peer) bool
	// Ready is closed when the daemon can handle requests. New clients wait until then.
	Ready <-chan struct{}
	// Open starts a session for a new connection. If it returns nil, the client is told to try again.
	Open func(service string, c *Conn) Session
	// Resume continues a session from the state that another daemon saved.
	Resume  func(service string, c *Conn, state []byte) Session
	Log     *slog.Logger
	Machine machine.Machine
}

// Session serves one connection.
type Session interface {
	// Respond handles a request and returns the response, or nil if the request has none.
	Respond(request []byte) []byte
	Close()
}

// Server accepts and serves client connections.
type Server struct {
	opts      Options
	listeners []net.Listener
	work      sync.WaitGroup
	mu        sync.Mutex // guards the following
	conns     map[*Conn]bool
	stopped   bool
	done      chan struct{}
	detached  chan DetachedConn // created by Detach; receives the connections as they are detached
}

// Listen opens the sockets of the services. Their names are global to the network namespace, so Listen fails if another
// daemon or Corosync is running in the same namespace.
func Listen(opts Options) (*Server, error) {
	s := &Server{opts: opts, conns: map[*Conn]bool{}, done: make(chan struct{})}
	for _, name := range opts.Services {
		l, err := machine.Or(opts.Machine).Listen("unix", address(name))
		if err != nil {
			s.Close()
			return nil, fmt.Errorf("listen on socket '%s': %w", name, err)
		}
		s.listeners = append(s.listeners, l)
	}
	for i, l := range s.listeners {
		s.work.Go(func() { s.accept(l, opts.Services[i]) })
	}
	return s, nil
}

// address returns the abstract socket address of a service. libqb clients pad the name to the full length.
func address(name string) string { return "@" + name + strings.Repeat("\x00", 107-len(name)) }

// removeStaleDirs deletes the connection directories that dead daemons left behind, except for those in kept.
func removeStaleDirs(memory string, kept []DetachedConn) {
	left, _ := filepath.Glob(filepath.Join(memory, "qb-*"))
	for _, dir := range left {
		if slices.ContainsFunc(kept, func(k DetachedConn) bool { return k.Dir == dir }) {
			continue
		}
		pid, _, _ := strings.Cut(strings.TrimPrefix(filepath.Base(dir), "qb-"), "-")
		if n, err := strconv.Atoi(pid); err == nil && (n == os.Getpid() || errors.Is(unix.Kill(n, 0), unix.ESRCH)) {
			_ = os.RemoveAll(dir)
		}
	}
}

// Close stops listening, closes all connections unless they are being detached, and waits for their goroutines.
func (s *Server) Close() {
	s.mu.Lock()
	if !s.stopped {
		s.stopped = true
		close(s.done)
	}
	for c := range s.conns {
		if s.detached == nil {
			c.Close()
		}
	}
	s.mu.Unlock()
	for _, l := range s.listeners {
		_ = l.Close()
	}
	s.work.Wait()
}

func (s *Server) accept(l net.Listener, service string) {
	for {
		socket, err := l.Accept()
		if err != nil {
			return
		}
		s.work.Go(func() {
			defer func() { _ = socket.Close() }()
			if err := s.serve(socket.(*net.UnixConn), service); err != nil {
				s.opts.Log.Warn("libcorosync client connection failed", "service", service, "err", err)
			}
		})
	}
}

// register adds a connection to the server. It returns false if the server is full or closed.
func (s *Server) register(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped || len(s.conns) >= s.opts.MaxConns {
		return false
	}
	s.conns[c] = true
	return true
}

func (s *Server) unregister(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}
