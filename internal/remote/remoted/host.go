package remoted

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"gpcs/internal/base/connlimit"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/alert/runner"
	"gpcs/internal/engine/executor"
	"gpcs/internal/remote/orders"
	"gpcs/internal/remote/wire"
)

// shutdownAckTimeout is how long the cluster may take to acknowledge a shutdown request, as in Pacemaker.
const shutdownAckTimeout = 20 * time.Second

// Options configures a Host.
type Options struct {
	Log    *slog.Logger
	Runner executor.Runner
	Alerts *runner.Runner
	// Secure authenticates the peer of a new connection and returns the encrypted connection. It closes the connection
	// on failure.
	Secure func(net.Conn) (net.Conn, error)
	// StartState is the state in which the node asks to join: "online", "standby", or "" to keep its previous state.
	StartState string
	// SelfFence is nil if this host does not use SBD.
	SelfFence SelfFence
}

// Host runs agents for the nodes that connect to it.
type Host struct {
	opts         Options
	log          *slog.Logger
	exec         queuedExecutor
	startedAt    time.Time
	id           string        // random ID of this daemon instance
	stateChanged chan struct{} // signaled when a client disconnects or shutdownReply changes

	// mu guards the fields below.
	mu            sync.Mutex
	clients       []*client // authenticated clients, oldest first
	orders        *orders.Core
	sessions      map[string]*session // open IPC sessions with the cluster, by ID
	private       map[string]bool     // names of the private attributes that local tools have set
	shutdownReply string              // wire.ShutdownAck or wire.ShutdownNack, or "" before a reply

	// needsLease is set if a cluster relies on this host's watchdog, or if SelfFence is inherited. Nothing clears it.
	needsLease bool
	// unknownResources is true if an earlier daemon may have left resources running. It is
	// cleared when the cluster shows that none is active.
	unknownResources bool
}

// New returns a Host without resources or clients.
func New(opts Options) *Host {
	h := &Host{opts: opts, log: opts.Log, startedAt: time.Now(), id: rand.Text(),
		stateChanged: make(chan struct{}, 1), sessions: map[string]*session{}, private: map[string]bool{}}
	results := queue.New[ophistory.Result]()
	h.exec = queuedExecutor{executor.New(executor.Options{Runner: opts.Runner, Log: opts.Log, Results: results.Put, IsRemote: true}), results}
	h.orders = orders.New(h.exec, h.broadcast)
	if opts.SelfFence != nil && opts.SelfFence.Inherited() {
		h.needsLease, h.unknownResources = true, true
	}
	return h
}

// Hasten runs the recurring operations of a resource immediately, without waiting for their interval.
func (h *Host) Hasten(rsc string) { h.exec.RunMonitorsNow(rsc) }

// Run serves the connections of a listener until ctx ends. It then asks the cluster to move the resources away, and
// keeps serving until the cluster disconnects, refuses or fails to respond. Resources that are still active are left
// running.
func (h *Host) Run(ctx context.Context, l net.Listener) error {
	serving, end := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { _ = h.exec.Run(serving) })
	work.Go(func() { h.report(serving) })
	work.Go(func() { h.renewLeases(serving) })
	hangUp := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer hangUp()
	err := h.accept(connlimit.New(l, connlimit.Remote, h.log), func(conn net.Conn) {
		work.Go(func() {
			defer context.AfterFunc(serving, func() { _ = conn.Close() })()
			h.serve(conn)
		})
	})
	if ctx.Err() != nil {
		err = nil
		h.leave()
	}
	end()
	work.Wait()
	return err
}

func (h *Host) accept(l net.Listener, serve func(net.Conn)) error {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		if err != nil {
			// The process is probably out of file descriptors or memory, which may be temporary.
			h.log.Warn("failed to accept a connection", "err", err)
			time.Sleep(100 * time.Millisecond)
			continue
		}
		serve(conn)
	}
}

// serve authenticates a connection and handles its messages until it closes.
func (h *Host) serve(raw net.Conn) {
	conn, err := h.opts.Secure(raw)
	if connlimit.Evicted(raw) {
		return // the listener logs evictions at a limited rate
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		h.log.Debug("connection closed during the TLS handshake, probably a port check", "peer", raw.RemoteAddr())
		return
	}
	if err != nil {
		h.log.Warn("refused a connection", "peer", raw.RemoteAddr(), "err", err)
		return
	}
	connlimit.Protect(raw)
	c := newClient(conn)
	h.log.Info("connected", "peer", conn.RemoteAddr())
	h.mu.Lock()
	h.broadcast(wire.Notify(wire.NewClient))
	h.clients = append(h.clients, c)
	h.mu.Unlock()
	var writing sync.WaitGroup
	writing.Go(c.write)
	for {
		m, err := wire.Read(conn)
		if err != nil {
			h.log.Info("disconnected", "peer", conn.RemoteAddr(), "why", c.disconnectReason(err))
			break
		}
		h.mu.Lock()
		h.handleMessage(c, m)
		h.mu.Unlock()
	}
	h.removeClient(c)
	_ = conn.Close()
	writing.Wait()
}

// leave sends a shutdown request to the cluster and waits until the cluster disconnects. It returns early if the
// cluster refuses or does not acknowledge the request in time.
func (h *Host) leave() {
	h.mu.Lock()
	cluster := h.cluster()
	if cluster != nil {
		cluster.send(wire.ToCluster(wire.ShutdownReq, "0"))
	}
	h.mu.Unlock()
	if cluster == nil {
		return
	}
	h.log.Info("asked the cluster to move resources away from this host")
	timeout := time.After(shutdownAckTimeout)
	for {
		h.mu.Lock()
		connected, answer := h.cluster() != nil, h.shutdownReply
		h.mu.Unlock()
		switch {
		case !connected:
			h.log.Info("the cluster disconnected after the shutdown request")
			return
		case answer == wire.ShutdownNack:
			h.log.Warn("the cluster refused the shutdown request; resources are left running")
			return
		case answer == wire.ShutdownAck:
			timeout = nil
		}
		select {
		case <-h.stateChanged:
		case <-timeout:
			h.log.Warn(fmt.Sprintf("no response to the shutdown request within %s; resources are left running", shutdownAckTimeout))
			return
		}
	}
}

func (h *Host) signalChange() {
	select {
	case h.stateChanged <- struct{}{}:
	default:
	}
}
