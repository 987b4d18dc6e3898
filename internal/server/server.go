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
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"
	"golang.org/x/sync/errgroup"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/authsync"
	"gpcs/internal/cib"
	"gpcs/internal/connlimit"
	"gpcs/internal/event/book"
	"gpcs/internal/paths"
	"gpcs/internal/server/library"
	"gpcs/internal/units"
)

// StreamProtocol is the ALPN name of streams between daemons.
const StreamProtocol = "gpcs-cluster/1"

// Cluster is what the endpoints are about. An error that is, or wraps, an
// *api.Error or cib.ErrConflict is passed on with its code.
type Cluster interface {
	// Document returns the CIB: this node's copy, or the DC's.
	Document(ctx context.Context, local bool) (*cib.Document, error)
	// Submit changes the CIB and returns its version afterwards.
	Submit(ctx context.Context, r cib.Request) (cib.Version, error)
	State() api.State
	// Do carries out a command on this node's cluster services.
	Do(ctx context.Context, c api.ClusterCommand) error
	Refresh(ctx context.Context, r api.RefreshRequest) error
	// Fence fences a node by hand.
	Fence(ctx context.Context, r api.FenceRequest) error
	// Idle returns nil as soon as no action is pending or running.
	Idle(ctx context.Context) error
	// Refused has the history say that somebody was not let in; user is "" for who has no
	// account here.
	Refused(user, source string, times int)
	// Follow tells of what happens from now on, or after the event of an id.
	Follow(since string) (*book.Reader, error)
}

// Options is what a server is made of.
type Options struct {
	Root      paths.Root
	Cluster   Cluster
	Passwords *auth.Passwords
	// Certificate is the node's. If it is empty, the TCP listener accepts only cluster streams.
	Certificate tls.Certificate
	// Warn sets the warning about a topic that 'pcs status' shows. An empty text clears it. It may be nil.
	Warn func(topic, text string)
	// Program runs the command line; nil where there is none.
	Program Program
	// RemoteNode is the service by which this host is a remote node; systemd's
	// where it is nil.
	RemoteNode RemoteNode
	// Streams takes over connections of StreamProtocol; it may return before
	// the connection is closed. nil refuses them.
	Streams func(net.Conn)
	// NoPage turns web pages and their logins off. SessionIdle is how long a login
	// lasts without use, auth.SessionIdle where it is 0.
	NoPage      bool
	SessionIdle time.Duration
	Log         *slog.Logger
	Now         func() time.Time // time.Now where it is nil
}

// Server answers requests; see New.
type Server struct {
	Options
	authn    *auth.Authenticator
	sessions *auth.Sessions
	files    sync.Mutex // held while configuration files are changed
	latest   lineage    // under files: of corosync.conf
	routes   http.Handler
	library  *library.Runner
	tasks    tasks
	streams  streams
	glimpse  glimpse
	refusals refusals

	glances, configs answers // see getStatus and getConfig

	syncer *authsync.Syncer
	// certificate is Options.Certificate or its latest renewal.
	certificate atomic.Pointer[tls.Certificate]

	started time.Time
}

// New makes a server. Serve starts it.
func New(o Options) *Server {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Program == nil {
		o.Program = func(context.Context, Invocation) (Output, error) { return Output{}, errNoProgram }
	}
	if o.RemoteNode == nil {
		o.RemoteNode = units.NewRemoteNode(o.Root)
	}
	s := &Server{Options: o, authn: auth.NewAuthenticator(o.Root, o.Now), started: o.Now(),
		sessions: auth.NewSessions(cmp.Or(o.SessionIdle, auth.SessionIdle), o.Now)}
	s.initCredentials()
	s.library = library.NewRunner(o.Root, o.Log, o.Program.runWorker)
	s.routes = s.newRouter()
	return s
}

var errNoProgram = errors.New("there is no command line to run")

// Handler returns the routes without any listener, for tests.
func (s *Server) Handler() http.Handler { return s.routes }

// Times given to a peer. A request is carried out as long as it takes: the
// client says how long it waits.
const (
	headerTimeout = 10 * time.Second
	bodyTimeout   = 2 * time.Minute
	idleTimeout   = 2 * time.Minute
	stopTimeout   = 5 * time.Second
)

// Serve answers on a TCP listener with TLS and on a local socket until ctx is
// done, and returns when the last request was answered or given up. Either
// listener may be nil; both are closed.
func (s *Server) Serve(ctx context.Context, tcp, unix net.Listener) error {
	g, ctx := errgroup.WithContext(ctx)
	defer context.AfterFunc(ctx, s.streams.end)()
	if tcp != nil {
		secured, err := s.tlsConfig()
		if err != nil {
			return err
		}
		g.Go(func() error { return s.serve(ctx, s.httpServer(true), tls.NewListener(s.limited(tcp), secured)) })
	}
	if unix != nil {
		g.Go(func() error { return s.serve(ctx, s.httpServer(false), s.limited(unix)) })
	}
	err := g.Wait()
	s.tasks.stop()
	return err
}

func (s *Server) serve(ctx context.Context, h *http.Server, l net.Listener) error {
	stopped := make(chan struct{})
	never := context.AfterFunc(ctx, func() {
		defer close(stopped)
		limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
		defer cancel()
		if h.Shutdown(limit) != nil {
			_ = h.Close() // streams and slow requests end here
		}
	})
	err := h.Serve(l)
	if never() { // ctx goes on, so it is the listener that failed
		_ = h.Close()
		return fmt.Errorf("listen on %s: %w", l.Addr(), err)
	}
	<-stopped
	return nil
}

func (s *Server) httpServer(secure bool) *http.Server {
	h := &http.Server{
		Handler:           s.routes,
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerLimit,
		ConnContext:       connContext,
		ConnState:         releaseIdleConn,
		ErrorLog:          slog.NewLogLogger(s.Log.Handler(), slog.LevelDebug),
		TLSNextProto:      map[string]func(*http.Server, *tls.Conn, http.Handler){},
	}
	if secure && s.Streams != nil {
		h.TLSNextProto[StreamProtocol] = func(_ *http.Server, c *tls.Conn, _ http.Handler) {
			// net/http closes the connection when this returns.
			stream := &streamConn{Conn: c, closed: make(chan struct{})}
			s.Streams(stream)
			connlimit.Protect(c) // Streams has closed it unless the peer proved the cluster key
			<-stream.closed
		}
	}
	return h
}

// tlsConfig shows the node's certificate to everybody but other daemons of the
// cluster: theirs are as many connections as there are nodes, all at one time, and
// they do not look at it.
func (s *Server) tlsConfig() (*tls.Config, error) {
	plain := &tls.Config{MinVersion: tls.VersionTLS13, NextProtos: []string{"http/1.1"}}
	if len(s.Certificate.Certificate) > 0 {
		plain.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.certificate.Load(), nil }
	}
	if s.Streams == nil {
		return plain, nil
	}
	cheap, err := auth.StreamCertificate(s.Now())
	if err != nil {
		return nil, fmt.Errorf("a certificate for the cluster's streams cannot be made: %w", err)
	}
	streams := &tls.Config{Certificates: []tls.Certificate{cheap}, MinVersion: tls.VersionTLS13, NextProtos: []string{StreamProtocol},
		SessionTicketsDisabled: true}
	plain.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, StreamProtocol) {
			return streams, nil
		}
		return nil, nil
	}
	return plain, nil
}

// streamConn tells when its owner is done with it.
type streamConn struct {
	*tls.Conn
	once   sync.Once
	closed chan struct{}
}

// Close closes the connection and lets the server forget it.
func (c *streamConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(func() { close(c.closed) })
	return err
}

// ErrSocketInUse is returned by ListenLocal if another process accepts connections on the socket.
var ErrSocketInUse = errors.New("is in use: is another gpcsd or pcsd running?")

// ListenLocal opens the local socket. Everybody may connect: the server asks
// the kernel who it is. A socket left by a daemon that died is replaced.
func ListenLocal(name string) (net.Listener, error) {
	if c, err := net.Dial("unix", name); err == nil {
		return nil, errors.Join(fmt.Errorf("%s %w", name, ErrSocketInUse), c.Close())
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := net.Listen("unix", name)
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
		return nil // so Walk cannot fail
	})
	slices.Sort(patterns)
	return patterns
}
