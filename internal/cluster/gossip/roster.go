// Package gossip maintains the roster, which is the list of running daemons. Indirect probes show whether a peer that
// is unreachable from this node is still reachable from other nodes. Each node also publishes the list of peers that it
// cannot reach. It runs hashicorp/memberlist over the cluster's own datagrams and streams, and opens no sockets.
//
// With fencing, the roster is the source of suspicion: it drops a silent daemon within about a second, whatever the
// tolerance is. Suspicion only makes the cluster ask a fence device for the node's power status. The heartbeats of
// package cluster/link decide who is a member. memberlist forgets dead members, so the roster keeps trying to rejoin
// the nodes in corosync.conf.
package gossip

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"gpcs/internal/cluster/link"
)

// Network carries the roster's datagrams and streams. link.Mesh implements it.
type Network interface {
	SendPacket(to uint32, body []byte)
	DialRoster(ctx context.Context, to uint32) (net.Conn, error)
	UseRoster(link.RosterHooks)
	MayJoin(id uint32) bool
}

// Options holds the parameters of New.
type Options struct {
	Self    uint32
	Nodes   []uint32 // all configured nodes; see Configure
	Network Network
	Log     *slog.Logger
	// Changed is called when the result of Seen may have changed. It must not block.
	Changed func()
}

// Roster runs the gossip protocol on this node and tracks which daemons are running.
type Roster struct {
	opt       Options
	transport atomic.Pointer[transport]
	list      atomic.Pointer[memberlist.Memberlist] // nil before and after Run
	wake      chan struct{}

	// leaveLock serializes Leave, close and publishReport, because memberlist panics if Leave follows Shutdown, or if
	// UpdateNode follows Leave. It is a channel because Leave holds it while it waits, and a wait for a mutex stops
	// the virtual clock of testing/synctest.
	leaveLock chan struct{}
	hasLeft   bool // guarded by leaveLock

	reports       *reports
	reportChanged chan struct{} // makes Run gossip this node's report

	nodes atomic.Pointer[[]uint32]
	fast  atomic.Bool // see SetFast
}

// A silent node is dropped two probe intervals after the first probe that it misses. Some node probes it about once per
// interval, regardless of the size of the cluster.
const (
	fastProbeInterval = 300 * time.Millisecond
	slowProbeInterval = 3 * time.Second
	gossipInterval    = time.Second // probes also carry gossip
	rejoinInterval    = 5 * time.Second
	syncInterval      = time.Minute
)

// New returns a roster that is empty until Run is called.
func New(opt Options) *Roster {
	r := &Roster{opt: opt, wake: make(chan struct{}, 1), reportChanged: make(chan struct{}, 1),
		leaveLock: make(chan struct{}, 1),
		reports:   &reports{changed: opt.Changed, unreachable: map[uint32][]uint32{}}}
	r.transport.Store(newTransport(opt))
	opt.Network.UseRoster(link.RosterHooks{
		Packet: func(from uint32, body []byte, at time.Time) { r.transport.Load().packet(from, body, at) },
		Stream: func(from uint32, conn net.Conn) { r.transport.Load().stream(from, conn) },
	})
	r.Configure(opt.Nodes)
	return r
}

// SetFast selects frequent probes. They cost processor time, so they are used only if suspicion can shorten a failover.
func (r *Roster) SetFast(fast bool) {
	if r.fast.Swap(fast) != fast {
		r.Wake()
	}
}

// Configure replaces the list of configured nodes.
func (r *Roster) Configure(nodes []uint32) { r.nodes.Store(&nodes) }

func (r *Roster) config(fast bool) *memberlist.Config {
	conf := memberlist.DefaultLANConfig()
	conf.Name = strconv.FormatUint(uint64(r.opt.Self), 10)
	conf.Transport, conf.UDPBufferSize = r.transport.Load(), link.MaxPacketSize
	if conf.ProbeInterval = slowProbeInterval; fast {
		conf.ProbeInterval = fastProbeInterval
	}
	conf.ProbeTimeout = conf.ProbeInterval / 3
	// A false suspicion is harmless, so it needs no confirmations and no allowance for a slow local node.
	conf.SuspicionMult, conf.SuspicionMaxTimeoutMult, conf.AwarenessMaxMultiplier = 1, 1, 1
	conf.GossipInterval, conf.PushPullInterval = gossipInterval, syncInterval
	conf.DisableTcpPings = true
	conf.EnableCompression = false
	conf.Delegate, conf.Events = r.reports, r.reports
	conf.Logger = log.New(logWriter{r.opt.Log}, "", 0)
	return conf
}

// Run runs the gossip protocol until ctx is cancelled. memberlist cannot change its intervals, so SetFast restarts it.
func (r *Roster) Run(ctx context.Context) error {
	defer func() { r.transport.Load().close() }() // closes the streams that arrive later
	for ctx.Err() == nil {
		if err := r.run(ctx, r.fast.Load()); err != nil {
			return err
		}
		r.transport.Store(newTransport(r.opt))
	}
	return nil
}

// run runs one memberlist until ctx is cancelled or the result of SetFast differs from fast. It periodically contacts
// configured nodes that are missing.
func (r *Roster) run(ctx context.Context, fast bool) error {
	list, err := memberlist.Create(r.config(fast))
	if err != nil {
		return fmt.Errorf("start gossip: %w", err)
	}
	r.list.Store(list)
	defer r.close(list)
	defer context.AfterFunc(ctx, r.transport.Load().close)()
	for r.fast.Load() == fast {
		wake, delay := r.wake, rejoinInterval
		if r.rejoin(list) {
			wake, delay = nil, gossipInterval // gossip may discover the remaining nodes meanwhile
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(delay):
		case <-wake:
		case <-r.reportChanged:
			r.publishReport(list)
		}
	}
	return nil
}

// publishReport gossips this node's report, unless the node has left. memberlist forgets a node 30 s after its departure,
// even if that is the local node, and UpdateNode then dereferences a nil pointer.
func (r *Roster) publishReport(list *memberlist.Memberlist) {
	r.leaveLock <- struct{}{}
	defer func() { <-r.leaveLock }()
	if !r.hasLeft {
		_ = list.UpdateNode(time.Nanosecond) // the only possible error is a broadcast timeout
	}
}

// Wake makes the roster try to join missing nodes now.
func (r *Roster) Wake() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// rejoin joins one reachable node that is missing from the roster, and reports whether it succeeded. One join is usually
// enough, because the two nodes exchange their lists and gossip spreads the result.
func (r *Roster) rejoin(list *memberlist.Memberlist) bool {
	seen, nodes := r.Seen(), *r.nodes.Load()
	// Start after this node's own position, so that the nodes do not all join the same peer.
	own := slices.Index(nodes, r.opt.Self) + 1
	for _, id := range slices.Concat(nodes[own:], nodes[:own]) {
		if id == r.opt.Self || seen[id] || !r.opt.Network.MayJoin(id) {
			continue
		}
		_, err := list.Join([]string{addressOf(id).String()})
		if err == nil {
			return true
		}
		r.opt.Log.Debug("failed to join gossip peer", "node", id, "err", err)
	}
	return false
}

// Seen returns the set of nodes whose daemon is reachable from at least one node.
func (r *Roster) Seen() map[uint32]bool {
	seen := map[uint32]bool{}
	list := r.list.Load()
	if list == nil {
		return seen
	}
	for _, n := range list.Members() {
		if id, err := strconv.ParseUint(n.Name, 10, 32); err == nil && n.State == memberlist.StateAlive {
			seen[uint32(id)] = true
		}
	}
	return seen
}

// Leave announces that this daemon is leaving. It waits at most d.
func (r *Roster) Leave(d time.Duration) {
	r.leaveLock <- struct{}{}
	defer func() { <-r.leaveLock }()
	r.hasLeft = true
	list := r.list.Load()
	if list == nil {
		return
	}
	if err := list.Leave(d); err != nil {
		r.opt.Log.Debug("failed to broadcast gossip leave message", "err", err)
	}
}

func (r *Roster) close(list *memberlist.Memberlist) {
	r.leaveLock <- struct{}{}
	defer func() { <-r.leaveLock }()
	r.list.Store(nil)
	if err := list.Shutdown(); err != nil {
		r.opt.Log.Debug("failed to shut down gossip", "err", err)
	}
}

// addressOf returns the address under which memberlist knows a node. It is derived from the node id, so it does not
// change with the node's real addresses.
func addressOf(id uint32) netip.AddrPort {
	b := [16]byte{0: 0xfd}
	binary.BigEndian.PutUint32(b[12:], id)
	return netip.AddrPortFrom(netip.AddrFrom16(b), 5405)
}

func idOf(address string) (uint32, error) {
	a, err := netip.ParseAddrPort(address)
	if err != nil || !a.Addr().Is6() {
		return 0, fmt.Errorf("invalid gossip address %q", address)
	}
	b := a.Addr().As16()
	return binary.BigEndian.Uint32(b[12:]), nil
}

// logWriter turns memberlist's log lines into debug records.
type logWriter struct{ log *slog.Logger }

func (w logWriter) Write(line []byte) (int, error) {
	w.log.Debug("roster", "text", strings.TrimSpace(string(line)))
	return len(line), nil
}
