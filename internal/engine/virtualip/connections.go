package virtualip

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/runner"
	"gpcs/internal/engine/virtualip/tcp"
	"gpcs/internal/engine/virtualip/tcplist"
)

const (
	// requestTimeout limits the wait for running requests before a stop. The address keeps serving meanwhile.
	requestTimeout = 500 * time.Millisecond
	// resetTimeout limits the time for which resets delay a stop. The next holder ends the remaining connections.
	resetTimeout = 500 * time.Millisecond
)

// tickleRounds lists the tickles after a start, each with the pause before it. They are repeated because a client can
// miss the announcement of the address, and because the previous holder's last list can arrive late. Linux responds to a
// tickle only once in 500 ms.
var tickleRounds = []struct {
	pause time.Duration
	flags tcp.Flags
}{
	{0, tcp.SYNACK}, {600 * time.Millisecond, tcp.ACK}, {time.Second, tcp.SYNACK}, {2 * time.Second, tcp.ACK},
	{4 * time.Second, tcp.SYNACK},
}

// ConnectionCluster is the part of cluster.Cluster that Connections uses.
type ConnectionCluster interface {
	Document() *cib.Document
	CachedState() cluster.State
	LastAcknowledged(id uint32) time.Time
	Send(ctx context.Context, to uint32, kind string, payload []byte) error
	UntilBeat(period time.Duration) time.Duration
}

// ConnectionOptions configures Connections.
type ConnectionOptions struct {
	Log     *slog.Logger
	Cluster ConnectionCluster
	// Served returns the virtual IPs that are started on this node, by resource.
	Served func() map[string]netip.Addr
}

// Connections ends the TCP connections of a virtual IP that leaves its node, so that no client keeps waiting. The holder
// resets them before a stop. It also shares their list, so that the next holder can end them after a loss of the node.
// Connections implements runner.ConnectionEnder.
type Connections struct {
	opts ConnectionOptions
	// steps passes work to Run, which owns the sharer. The messages about an address are thus sent in order.
	steps *queue.Queue[func(context.Context, *sharer)]
	// background has the tickles and the resets that are running.
	background sync.WaitGroup

	mu       sync.Mutex
	received tcplist.Store // guarded by mu
}

// NewConnections returns a Connections whose Run must be called.
func NewConnections(opts ConnectionOptions) *Connections {
	return &Connections{opts: opts, steps: queue.New[func(context.Context, *sharer)]()}
}

func (c *Connections) isEnabled(rsc string) bool {
	return option.NewReader(c.opts.Cluster.Document()).EndsConnections(rsc, time.Now().Unix())
}

// Started implements runner.ConnectionEnder.
func (c *Connections) Started(rsc string, address netip.Addr) {
	if !c.isEnabled(rsc) {
		return
	}
	c.mu.Lock()
	hasList := c.received.Has(address)
	c.mu.Unlock()
	c.steps.Put(func(ctx context.Context, s *sharer) {
		s.forget(address)
		if !hasList { // this node may have been down, or may itself be the previous holder after a reboot
			s.sendToAll(ctx, tcplist.Update{Address: address, Requests: true})
		}
		c.background.Go(func() { c.tickleInherited(ctx, address) })
	})
}

// Stopping implements runner.ConnectionEnder. A restart keeps the connections. If the address then starts on another node
// instead, that node ends them.
func (c *Connections) Stopping(ctx context.Context, stop runner.AddressStop) (removed func()) {
	if !c.isEnabled(stop.Resource) {
		return func() {}
	}
	var ended []tcp.Socket
	if !stop.IsRestart {
		ended = c.resetClients(ctx, stop)
	}
	return func() {
		remaining, _, _ := tcp.List(stop.Address) // clients have connected until the removal
		// A reset is lost if the interface has failed, so the next holder also gets the connections that had one.
		last := tcplist.Set{}
		for _, socket := range slices.Concat(ended, remaining) {
			last.Add(socket.Connection())
		}
		c.mu.Lock()
		c.received.Apply(tcplist.Snapshot(stop.Address, last)) // the next holder may be this node
		c.mu.Unlock()
		c.steps.Put(func(ctx context.Context, s *sharer) {
			s.handOver(ctx, stop.Address, last)
			if !stop.IsRestart { // this only frees the server's resources
				c.background.Go(func() { _ = tcp.Reset(ctx, remaining) })
			}
		})
	}
}

// resetClients waits briefly for running requests, resets the sockets of an address, and returns them. No error fails the
// stop, because the node would be fenced for that.
func (c *Connections) resetClients(ctx context.Context, stop runner.AddressStop) []tcp.Socket {
	if stop.IsUsable {
		waitCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_ = tcp.AwaitRequests(waitCtx, stop.Address) // List then fails too
	}
	ctx, cancel := context.WithTimeout(ctx, resetTimeout)
	defer cancel()
	sockets, _, err := tcp.List(stop.Address)
	if err == nil {
		err = tcp.Reset(ctx, sockets)
	}
	if err != nil {
		c.opts.Log.Warn("failed to end the connections of a virtual IP; clients may keep waiting", "rsc", stop.Resource, "err", err)
	}
	return sockets
}

// HandleMessage stores a list from another node, or responds to its request for one.
func (c *Connections) HandleMessage(from uint32, payload []byte) {
	update, err := tcplist.Decode(payload)
	if err != nil {
		c.opts.Log.Warn("ignored a message about a virtual IP", "node", from, "err", err)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !update.Requests {
		c.received.Apply(update)
		return
	}
	reply := tcplist.Update{Address: update.Address, Added: slices.Collect(maps.Keys(c.received.Take(update.Address)))}
	c.steps.Put(func(ctx context.Context, s *sharer) { s.send(ctx, from, reply.Messages()) })
}

// Run shares the connections of this node's addresses, and ends the previous holders' connections, until ctx ends.
func (c *Connections) Run(ctx context.Context) error {
	defer c.background.Wait()
	s := newSharer(c.opts)
	for {
		interval := s.shareChanges(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(c.opts.Cluster.UntilBeat(interval)):
		case <-c.steps.Ready():
		}
		for _, step := range c.steps.Take() {
			step(ctx, s)
		}
	}
}

// tickleInherited ends the connections that the previous holder of an address had.
func (c *Connections) tickleInherited(ctx context.Context, address netip.Addr) {
	inherited := tcplist.Set{}
	for _, round := range tickleRounds {
		ctxtime.Sleep(ctx, round.pause)
		if ctx.Err() != nil || !slices.Contains(slices.Collect(maps.Values(c.opts.Served())), address) {
			return
		}
		c.mu.Lock()
		more := c.received.Take(address)
		c.mu.Unlock()
		if len(inherited) == 0 && len(more) > 0 {
			c.opts.Log.Info("checking for clients that wait on old connections of a virtual IP", "address", address.String(),
				"connections", len(more))
		}
		if maps.Copy(inherited, more); len(inherited) == 0 {
			continue
		}
		if err := errors.Join(resetOwnClients(ctx, address, more), tcp.Tickle(ctx, address, inherited, round.flags)); err != nil {
			c.opts.Log.Warn("failed to end the old connections of a virtual IP; clients may keep waiting", "err", err)
		}
	}
}

// resetOwnClients ends the connections whose clients are on this node. An IPv6 socket keeps its route to the previous
// holder, so its response to a tickle would be lost.
func resetOwnClients(ctx context.Context, address netip.Addr, connections tcplist.Set) error {
	if len(connections) == 0 {
		return nil
	}
	sockets, err := tcp.ListOrphanedClients(address, connections)
	if err != nil {
		return err
	}
	return tcp.Reset(ctx, sockets)
}
