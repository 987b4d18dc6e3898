package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/go-chi/chi/v5"
	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/connlimit"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/server/core"
	"gpcs/internal/server/pcsd"
	"gpcs/internal/server/rest"
)

// limitConns applies the connection limits of the API to a listener.
func (s *Server) limitConns(l net.Listener) net.Listener {
	return connlimit.New(l, connlimit.API, s.Log)
}

// StreamProtocol is the ALPN name of streams between daemons.
const StreamProtocol = "gpcs-cluster/1"

// Options configures a Server.
type Options struct {
	Root      paths.Root
	Machine   machine.Machine // opens the connections to other nodes
	Cluster   Cluster
	Passwords *auth.Passwords
	// Certificate is the node's TLS certificate. If it is empty, the TCP listener accepts only cluster streams until
	// StartAPI is called.
	Certificate tls.Certificate
	// Warn sets the warning that 'pcs status' shows for a topic. An empty text clears the warning. Warn may be nil.
	Warn func(topic, text string)
	// Program runs the gpcs CLI. It is nil if the CLI is not available.
	Program core.Program
	// FenceDevice is nil on a host that runs no fence devices.
	FenceDevice core.FenceDevice
	// Tested receives the result of the doctor's resource tests on this node. It may be nil.
	Tested func(nodefacts.Node, api.Readiness)
	// FilesChanged is called after the files of a resource may have changed. It may be nil.
	FilesChanged func()
	// FileWorker accesses the files of resources. The default starts a process for each job.
	FileWorker runner.Worker
	// RemoteNode controls this host's pacemaker_remote service. If it is nil, the server uses systemd.
	RemoteNode pcsd.RemoteNode
	// Streams takes over the connections that negotiate StreamProtocol. It may return before the connection is closed.
	// If Streams is nil, such connections are refused.
	Streams func(net.Conn)
	// Started, if not nil, delays all requests until it is closed. It does not delay Streams.
	Started <-chan struct{}
	// Drained, if not nil, is called by Serve when its context has ended and all clients are disconnected. Streams are
	// served until it returns.
	Drained func()
	// DisableWebUI disables the gpcs web UI, pcs-web-ui and their logins.
	DisableWebUI bool
	// Profiles enables the runtime profiles for root on the local socket; see package profile.
	Profiles bool
	// SessionIdle is the idle timeout of a web UI session. The default is auth.SessionIdle.
	SessionIdle time.Duration
	Log         *slog.Logger
	Now         func() time.Time // the default is time.Now
}

// Aliases for the core types that Options uses.
type (
	// Cluster is the cluster that the APIs read and change.
	Cluster = core.Cluster
	// Invocation is one run of gpcs.
	Invocation = core.Invocation
	// Output is the result of an Invocation.
	Output = core.Output
)

// Server serves all APIs of a node; see New.
type Server struct {
	Options
	backend *core.Backend
	rest    *rest.Server
	routes  http.Handler
	gate    gate
}

// New creates a server. Serve starts it.
func New(o Options) *Server {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Warn == nil {
		o.Warn = func(string, string) {}
	}
	if o.RemoteNode == nil {
		o.RemoteNode = systemd.NewRemoteNode(o.Root)
	}
	backend := &core.Backend{Root: o.Root, Machine: o.Machine, Cluster: o.Cluster, Passwords: o.Passwords, Program: o.Program, Log: o.Log,
		Now: o.Now, FenceDevice: o.FenceDevice, Tested: o.Tested, FilesChanged: o.FilesChanged, FileWorker: o.FileWorker}
	if o.FileWorker == nil {
		backend.FileWorker = runner.Process(o.Root, o.Machine)
	}
	backend.Init(cmp.Or(o.SessionIdle, auth.SessionIdle), o.Warn)
	s := &Server{Options: o, backend: backend, rest: rest.New(backend)}
	backend.Certificate.Store(&s.Certificate)
	if len(o.Certificate.Certificate) > 0 {
		s.gate.open()
	}
	s.routes = s.newRouter()
	return s
}

// Capabilities returns the pcsd capabilities that the server implements.
func Capabilities() []string { return pcsd.Capabilities() }

// Handler returns the routes without any listener, for tests.
func (s *Server) Handler() http.Handler { return s.routes }

// Timeouts for client connections. Handlers have no timeout, because the client decides how long to wait.
const (
	headerTimeout = 10 * time.Second
	bodyTimeout   = 2 * time.Minute
	idleTimeout   = 2 * time.Minute
)

// Serve serves HTTPS on a TCP listener and HTTP on the local socket until ctx is done. It then waits briefly for a moment
// without requests, and closes all connections. Either listener may be nil. Serve closes both.
func (s *Server) Serve(ctx context.Context, tcp, unix net.Listener) error {
	g, ctx := errgroup.WithContext(ctx)
	secure, local := s.httpServer(true), s.httpServer(false)
	var busy busyConns
	serve := func(h *http.Server, l net.Listener) {
		s.delayRequests(ctx, h)
		busy.track(h)
		g.Go(func() error { return listenerError(l, h.Serve(l)) })
	}
	if tcp != nil {
		secured, err := s.tlsConfig()
		if err != nil {
			return err
		}
		serve(secure, tls.NewListener(s.limitConns(tcp), secured))
	}
	if unix != nil {
		if s.Profiles {
			local.Handler = s.withProfiles(ctx, local.Handler)
		}
		serve(local, s.limitConns(unix))
	}
	<-ctx.Done()
	s.rest.EndStreams()
	busy.await()
	_ = local.Close() // an error means that the listener has failed, which Wait reports
	s.gate.close()
	s.backend.Tasks.Stop()
	if s.Drained != nil {
		s.Drained()
	}
	_ = secure.Close()
	return g.Wait()
}

func (s *Server) delayRequests(ctx context.Context, h *http.Server) {
	if s.Started != nil {
		h.Handler = delayUntil(ctx, s.Started, h.Handler)
	}
}

// listenerError converts the result of http.Server.Serve. It returns nil if the server was closed.
func listenerError(l net.Listener, err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("listen on %s: %w", l.Addr(), err)
}

func (s *Server) httpServer(secure bool) *http.Server {
	h := &http.Server{
		Handler:           s.routes,
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    core.HeaderLimit,
		ConnContext:       core.ConnContext,
		ConnState:         s.connStateChanged,
		ErrorLog:          slog.NewLogLogger(s.Log.Handler(), slog.LevelDebug),
		TLSNextProto:      map[string]func(*http.Server, *tls.Conn, http.Handler){},
	}
	if secure && s.Streams != nil {
		h.TLSNextProto[StreamProtocol] = func(_ *http.Server, c *tls.Conn, _ http.Handler) {
			// net/http closes the connection when this returns.
			stream := &streamConn{Conn: c, closed: make(chan struct{})}
			s.Streams(stream)
			connlimit.Protect(c) // if the peer lacks the cluster key, Streams has already closed the connection
			<-stream.closed
		}
	}
	return h
}

// tlsConfig returns the TLS configuration of the TCP listener. HTTPS clients get the node's certificate. Cluster
// streams get a separate certificate with a cheaper handshake, because all nodes may connect at once and they do not
// verify it.
func (s *Server) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{"http/1.1"}}
	config.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.backend.Certificate.Load(), nil }
	streamCert, err := auth.StreamCertificate(s.Now())
	if err != nil {
		return nil, fmt.Errorf("create certificate for cluster streams: %w", err)
	}
	streams := &tls.Config{Certificates: []tls.Certificate{streamCert}, MinVersion: tls.VersionTLS13, NextProtos: []string{StreamProtocol},
		SessionTicketsDisabled: true}
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if s.Streams != nil && slices.Contains(hello.SupportedProtos, StreamProtocol) {
			return streams, nil
		}
		return nil, s.gate.admit(hello.Conn)
	}
	return config, nil
}

// streamConn is a cluster stream connection that signals its Close by closing a channel.
type streamConn struct {
	*tls.Conn
	once   sync.Once
	closed chan struct{}
}

// Close closes the connection and unblocks the server goroutine that is waiting for it.
func (c *streamConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(func() { close(c.closed) })
	return err
}

// ErrSocketInUse is returned by ListenLocal if another process accepts connections on the socket.
var ErrSocketInUse = errors.New("is in use: is another gpcsd or pcsd running?")

// ListenLocal opens the local socket. Any user may connect, because the server identifies the caller by its peer
// credentials. A stale socket from a previous daemon is replaced.
func ListenLocal(network machine.Network, name string) (net.Listener, error) {
	if c, err := network.Dial(context.Background(), &net.Dialer{}, "unix", name); err == nil {
		return nil, errors.Join(fmt.Errorf("%s %w", name, ErrSocketInUse), c.Close())
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := network.Listen("unix", name)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(name, 0o666); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Patterns returns the sorted path patterns of all routes that accept a method, for tests that must visit every route.
func (s *Server) Patterns(method string) []string {
	var patterns []string
	_ = chi.Walk(s.routes.(chi.Routes), func(m, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if m == method {
			patterns = append(patterns, pattern)
		}
		return nil // the callback never fails, so neither does Walk
	})
	slices.Sort(patterns)
	return patterns
}

// ServeMetrics serves only GET /metrics on l, without TLS and without authentication, until ctx is done.
func (s *Server) ServeMetrics(ctx context.Context, l net.Listener) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+api.PathMetrics, s.rest.ServePublicMetrics)
	h := s.httpServer(false)
	h.Handler, h.ReadTimeout, h.WriteTimeout = mux, headerTimeout, headerTimeout
	s.delayRequests(ctx, h)
	defer h.Close()
	defer context.AfterFunc(ctx, func() { _ = h.Close() })()
	return listenerError(l, h.Serve(connlimit.New(l, connlimit.Metrics, s.Log)))
}
