package qnetd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/connlimit"
	"gpcs/internal/cluster/qnetd/noncestore"
	"gpcs/internal/cluster/qnetd/vote"
	"gpcs/internal/cluster/qnetd/wire"
)

// Limits and intervals for connected nodes. Package connlimit bounds the connections that have not completed Init.
const (
	maxWithoutCert          = 1024 // maximum number of nodes without a certificate, whose identity cannot be verified
	maxWithoutCertPerSource = 256
	maxQueue                = 64 // queued messages per client
	writeTimeout            = 10 * time.Second
	tickInterval            = 250 * time.Millisecond
)

// Options configures a Server.
type Options struct {
	Log *slog.Logger
	TLS wire.TLS
	// Secure is the TLS configuration. It is nil if TLS is wire.TLSUnsupported.
	Secure *tls.Config
	// KeepActive makes the partition that last held the vote win a tie, in all clusters.
	KeepActive bool
	// MaxClients is the maximum number of connected nodes, or 0 for no limit.
	MaxClients int
	Holders    string // path of the file that preserves the vote holders across a restart
	Nonces     string // directory of the databases' nonces, or "" if the server stores none
	Address    string // listen address for status output, such as "*:5403"
}

// Server is a qnetd server. Create it with New.
type Server struct {
	Options
	startedAt time.Time
	shutdown  context.CancelFunc // makes Serve return
	nonces    *noncestore.Store
	saves     sync.WaitGroup // the goroutine that runs saveHolders
	// writeHolders is a field so that tests can delay it.
	writeHolders func(name string, h holders) error

	mu       sync.Mutex // guards the following
	core     *vote.Core
	conns    map[vote.Conn]*conn
	lastConn vote.Conn
	holders  holdersState
}

// New returns a server that has loaded the saved vote holders. Call Serve to start it.
func New(o Options) *Server {
	s := &Server{Options: o, startedAt: time.Now(), conns: map[vote.Conn]*conn{}, nonces: noncestore.New(o.Nonces, o.Log)}
	s.writeHolders = writeHolders
	saved, err := loadHolders(o.Holders)
	if err != nil {
		o.Log.Warn("failed to load vote state; partitioned clusters will get the vote after a delay", "err", err)
	}
	s.holders = holdersState{current: saved, saved: saved, unsaved: map[string]bool{}}
	s.core = &vote.Core{TLS: o.TLS, KeepActive: o.KeepActive, PreviousHolders: maps.Clone(saved),
		NeedCertificate: o.Secure != nil && o.Secure.ClientAuth == tls.RequireAnyClientCert}
	return s
}

// Serve accepts cluster nodes on the nodes listener and corosync-qnetd-tool on the local listener, until ctx is done or
// the tool requests a shutdown. It closes both listeners.
func (s *Server) Serve(ctx context.Context, nodes, local net.Listener) error {
	ctx, s.shutdown = context.WithCancel(ctx)
	defer s.nonces.Wait()
	defer s.saves.Wait()
	var work sync.WaitGroup
	defer work.Wait()
	defer s.shutdown()
	nodes = connlimit.New(nodes, connlimit.QuorumDevice, s.Log)
	failed := make(chan error, 2)
	work.Go(func() { failed <- s.accept(ctx, nodes, func(c net.Conn) { s.serveNode(ctx, c) }) })
	work.Go(func() { failed <- s.accept(ctx, local, s.serveTool) })
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			s.step(func(now time.Duration) []vote.Send { return s.core.Tick(now) })
		case err := <-failed:
			if ctx.Err() == nil {
				return err
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// accept serves each connection in its own goroutine, and waits for all of them before it returns.
func (s *Server) accept(ctx context.Context, l net.Listener, serve func(net.Conn)) error {
	var work sync.WaitGroup
	defer work.Wait()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		c, err := l.Accept()
		switch {
		case err == nil:
			work.Go(func() { serve(c) })
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("listen on %s: %w", l.Addr(), err)
		default: // too many open files, or a client that disconnected immediately
			s.Log.Warn("failed to accept connection", "err", err)
			time.Sleep(tickInterval)
		}
	}
}

// step calls decide with s.mu held and sends the resulting messages. It never waits for the disk.
func (s *Server) step(decide func(now time.Duration) []vote.Send) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := decide(time.Since(s.startedAt))
	isVoteInfo := func(o vote.Send) bool { return o.Message.Type == wire.VoteInfo }
	if slices.ContainsFunc(out, isVoteInfo) { // ffsplit grants the vote only in such a message
		s.recordHoldersLocked(s.core.Holders())
	}
	for _, send := range out {
		if c := s.conns[send.To]; c != nil {
			s.sendLocked(c, send.Message)
		}
	}
}

// sendLocked sends a message, or withholds it while the cluster has an unsaved grant. To the client, that is a delay in
// the network, which keeps the order of the messages.
func (s *Server) sendLocked(c *conn, m *wire.Message) {
	cluster, _ := s.core.Identify(c.number)
	switch {
	case len(c.withheld) >= maxQueue:
		_ = c.plain.Close()
	case len(c.withheld) > 0 || s.holders.unsaved[cluster]:
		c.withheld = append(c.withheld, m)
	default:
		c.send(m)
	}
}
