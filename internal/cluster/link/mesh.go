package link

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/membership"
)

// Node is a configured node.
type Node struct {
	ID        uint32
	Name      string
	Addresses []string // ring0_addr, ring1_addr, ...: names or addresses; empty for an unused link
}

// Options holds the parameters of New.
type Options struct {
	Change  // initial settings
	Self    membership.Peer
	Cluster string
	// Tolerance and InheritedGrant are described in DetectorConfig.
	Tolerance, InheritedGrant time.Duration
	FIPS                      bool // this host is in FIPS mode
	// CorosyncGroups is the result of conf.Corosync.MulticastGroups.
	CorosyncGroups []netip.Addr
	Dial           DialFunc
	Lookup         LookupFunc // nil means the resolver of Machine
	Machine        machine.Machine
	Log            *slog.Logger
	// Deliver is called with every event, in order for each peer. It must not block.
	Deliver func(Event)
	// StoreLease is called by the heartbeat thread after each check of the lease. The function remaining returns the
	// time left on the lease. StoreLease must not block, and may be nil.
	StoreLease func(remaining func() time.Duration)
}

// DialFunc opens a TCP connection to pcsd's port of a node. It must use dialer, which is bound to this node's address
// on the link.
type DialFunc func(ctx context.Context, dialer *net.Dialer, node uint32, host string) (net.Conn, error)

// DefaultPort is the UDP port of link 0.
const DefaultPort = 5405

func portOf(ports []int, link int) int {
	if link < len(ports) && ports[link] != 0 {
		return ports[link]
	}
	return DefaultPort + link
}

// Mesh manages this node's UDP links and streams to all other nodes.
type Mesh struct {
	opt            Options       // opt.Change is guarded by mu
	start          time.Duration // origin of the mesh's times, as a time since boot
	handshakeSlots chan struct{} // semaphore that limits concurrent outgoing TLS handshakes
	dialSlot       chan struct{} // serializes connection attempts; see awaitDialTurn
	diagnosisSlots chan struct{} // semaphore that limits concurrent diagnoses
	roster         RosterHooks
	group          sync.WaitGroup // goroutines that Run waits for
	stopped        context.Context
	stop           context.CancelFunc
	alarm          *alarm // wakes the heartbeat thread

	published atomic.Pointer[published]
	// tolerance, agreedTolerance and interval are copies of the detector's values.
	tolerance, agreedTolerance, interval atomic.Int64
	// leaseTerms is the argument of the last call of SetLeaseTerms, or nil.
	leaseTerms atomic.Pointer[membership.LeaseTerms]
	// loopDeadline is the deadline that LoopRan has set. It is 0 once the detector has it.
	loopDeadline atomic.Int64

	tunnel *tunnel
	quic   *quicEndpoint // set by Run

	// arrivedOn is the local address of the datagram that the heartbeat thread is processing. Only that thread uses it.
	arrivedOn netip.Addr

	// binding serializes changes of the sockets, which take too long to do under mu. It must be locked before mu.
	binding     sync.Mutex
	resolveWake chan struct{} // wakes maintainOwnAddresses

	mu         sync.Mutex // guards the following fields; see published.go
	running    bool       // set by Run; peers that are added later start their goroutines at once
	keys       keyring
	ownCiphers *ciphers    // encrypts this node's datagrams
	hosts      []string    // this node's configured names or addresses, by link
	sockets    []socketSet // by link; the slice is replaced on a change, never modified
	detector   *Detector
	peers      map[uint32]*peer
	// retired holds the peers that were removed from the configuration. If one is added again, its sequence numbers
	// continue, so that no nonce is reused.
	retired map[uint32]*peer
	// rejected counts the datagrams that failed authentication.
	rejected int
	// lastRead is the time at which readAllLocked last finished. It is the lower bound for the arrival time of unread
	// datagrams.
	lastRead time.Duration
	// nextNodeIDsCheck is the time before which handleOtherNodeIDsLocked drops datagrams unchecked.
	nextNodeIDsCheck time.Duration
	// fastPollUntil is the time until which the heartbeat thread reads several times per interval. It is extended
	// whenever a peer is changing state or the lease needs prompt replies.
	fastPollUntil time.Duration
	buffers       datagramBuffers

	probeBody      [maxProbeMTU]byte
	bindProblems   []error       // by link: why a configured link has no socket
	runningSince   time.Duration // when Run started
	nextOwnResolve time.Duration // earliest time for the next lookup of this node's names
}

// RosterHooks receive the datagrams and streams of package gossip. Packet must not block or call the mesh.
type RosterHooks struct {
	Packet func(from uint32, body []byte, at time.Time)
	Stream func(from uint32, conn net.Conn)
}

// peer holds the transport state for another node. It is guarded by Mesh.mu, except for the ID, the name, the
// channels, app and the atomic values.
type peer struct {
	Node
	addrs []netip.AddrPort // by link; invalid until the name is resolved
	paths []path           // by link; never shrinks
	// inc is the incarnation to which opener and the replay windows belong. It is 0 before the first valid datagram and
	// after a key change. switchIncarnation sets it.
	inc uint64
	// oldWindows holds the replay windows of the other incarnations that were heard.
	oldWindows   map[uint64][]ReplayWindow
	opener       *ciphers      // decrypts the datagrams of incarnation inc
	usesApproved bool          // the peer's last heartbeat used the FIPS-approved cipher
	wake         chan struct{} // wakes maintainStream
	// stream is the current stream, or nil. installStream sets it, and its reader clears it when the connection ends.
	stream      *stream
	app         outbox
	keyMismatch keyMismatch        // reset by each valid datagram
	cancel      context.CancelFunc // stops the peer's goroutines when it is removed; nil before Run

	// left is the last incarnation that has announced its departure; see MarkLeft.
	left atomic.Uint64
	// spokeGpcs is true once a heartbeat has arrived. corosyncAt is the time of the last Corosync event, or 0.
	spokeGpcs  atomic.Bool
	corosyncAt atomic.Int64

	lastStreamID  streamID // ID of the current stream, or of the last one if there is none
	streamEndedAt time.Duration

	resolveWake     chan struct{} // wakes maintainPeerAddresses
	nextResolve     time.Duration
	resolveDelay    time.Duration
	diagnosis       diagnosis
	streamlessSince time.Duration // start of the period with heartbeats but no working stream, or 0
}

// switchIncarnation makes inc the peer's current incarnation. It saves the replay windows of the previous one. An
// earlier incarnation can reappear if the peer's clock was set back or datagrams are replayed, and none of its
// datagrams may be accepted twice.
func (p *peer) switchIncarnation(inc uint64, opener *ciphers) {
	const maxIncarnations = 16 // exceeded only if the peer restarts that often during one run of this daemon
	was := make([]ReplayWindow, len(p.paths))
	for i := range p.paths {
		was[i] = p.paths[i].window
	}
	if p.oldWindows == nil || len(p.oldWindows) >= maxIncarnations {
		p.oldWindows = map[uint64][]ReplayWindow{}
	}
	if p.inc != 0 {
		p.oldWindows[p.inc] = was
	}
	saved := p.oldWindows[inc]
	p.inc, p.opener = inc, opener
	for i := range p.paths {
		p.paths[i].window, p.paths[i].echo, p.paths[i].acked = ReplayWindow{}, 0, 0
		if i < len(saved) {
			p.paths[i].window = saved[i]
		}
	}
}

// links iterates over the links on which the peer has a configured address.
func (p *peer) links() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, a := range p.Addresses {
			if a != "" && !yield(i) {
				return
			}
		}
	}
}

// path holds the state of one link to one peer. It is guarded by Mesh.mu.
type path struct {
	// seq counts the datagrams that were sent. It is part of the nonce, so it is never reset.
	seq    uint64
	window ReplayWindow  // for incoming datagrams
	heard  time.Duration // arrival of the last heartbeat, or 0
	since  time.Duration // start of the current run of heartbeats without a gap of linkTimeout
	acked  time.Duration // when the peer last heard this node on the link, or 0
	echo   uint64        // send timestamp of the last heartbeat that arrived
	rtt    time.Duration // smoothed round-trip time
	// packets counts the peer's datagrams. It is used only for reporting.
	packets PacketCounts

	addressProblem error      // why the peer's name or route is unusable, as of the last lookup
	otherVersion   netip.Addr // the peer's address in the unused IP version, if any
	mtu            int        // MTU of the route at the last lookup; 0 if unknown
	pieces         *pieceControl
	probe          prober
	tcp            tcpFailure
}

// New opens the sockets of this node's links. A name that does not resolve is not an error: Run keeps trying, and
// OwnProblems reports it.
func New(opt Options) (*Mesh, error) {
	opt.Machine = machine.Or(opt.Machine)
	if opt.Lookup == nil {
		opt.Lookup = opt.Machine.LookupIP
	}
	m := &Mesh{
		opt:            opt,
		keys:           keyring{opt.Key, opt.Cluster},
		start:          opt.Machine.SinceBoot() - time.Second, // start one second early, because a time of 0 means never
		handshakeSlots: make(chan struct{}, maxHandshakes),
		dialSlot:       make(chan struct{}, 1),
		diagnosisSlots: make(chan struct{}, maxDiagnoses),
		peers:          map[uint32]*peer{},
		retired:        map[uint32]*peer{},

		resolveWake: make(chan struct{}, 1),
		tunnel:      newTunnel(opt.Self.ID),
		buffers:     datagramBuffers{sealed: make([]byte, 0, maxProbeMTU), opened: make([]byte, 0, maxProbeMTU)},
	}
	m.stopped, m.stop = context.WithCancel(context.Background())
	m.ownCiphers = m.keys.ciphersFor(opt.Self)
	m.detector = NewDetector(DetectorConfig{Self: opt.Self, Tolerance: opt.Tolerance, Grace: opt.Grace, InheritedGrant: opt.InheritedGrant}, m.now())
	var own Node
	for _, n := range opt.Nodes {
		if n.ID == opt.Self.ID {
			own = n
			continue
		}
		m.setPeer(n, true)
	}
	m.publishLocked()
	m.publishTimingLocked()
	if !hasAddress(own) {
		return nil, errNoAddress
	}
	var err error
	if m.alarm, err = newAlarm(); err != nil {
		return nil, err
	}
	if err := m.rebind(own.Addresses, opt.Change); err != nil {
		m.alarm.close()
		return nil, err
	}
	return m, nil
}

var errNoAddress = errors.New("this node has no address in corosync.conf")

func hasAddress(n Node) bool {
	return slices.ContainsFunc(n.Addresses, func(a string) bool { return a != "" })
}

// bindHint returns advice on how to find the process that uses a port, if err is EADDRINUSE. Otherwise it returns "".
func bindHint(err error, port int) string {
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Sprintf("; is corosync running too? see 'ss -lunp sport = :%d'", port)
	}
	return ""
}

// Close releases the resources of a mesh whose Run will not be called. Run releases them itself when it returns.
func (m *Mesh) Close() {
	m.closeSockets()
	m.alarm.close()
}

func (m *Mesh) closeSockets() {
	for _, set := range m.sockets {
		set.closeExcept(nil)
	}
}

// UseRoster sets the receivers of the roster's datagrams and streams. It must be called before Run.
func (m *Mesh) UseRoster(h RosterHooks) { m.roster = h }

func (m *Mesh) currentKeys() keyring {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.keys
}

// now returns the mesh's time. Unlike Go's monotonic clock, it includes time spent in suspend.
func (m *Mesh) now() time.Duration { return m.opt.Machine.SinceBoot() - m.start }

// Run exchanges heartbeats and maintains the streams until ctx is cancelled. It then closes all sockets and streams.
func (m *Mesh) Run(ctx context.Context) error {
	var err error
	if m.quic, err = listenQUIC(m.tunnel); err != nil {
		m.Close()
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return m.runHeartbeats(ctx) })
	m.mu.Lock()
	m.running, m.lastRead = true, m.now()
	m.fastPollUntil, m.runningSince = m.lastRead+fastPollTime, m.lastRead
	m.background(func() { m.maintainOwnAddresses(m.stopped) })
	m.background(func() { m.quic.serve(m.handleQUICStream) })
	m.updateTunnelLocked()
	for _, p := range m.peers {
		m.startPeer(p, true)
	}
	m.mu.Unlock()
	g.Go(func() error {
		<-ctx.Done()
		m.quic.close()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.stop()
		m.closeSockets()
		for _, p := range m.peers {
			if p.stream != nil {
				p.stream.close()
			}
		}
		return nil
	})
	err = g.Wait()
	m.group.Wait()
	return err
}

func (m *Mesh) handleQUICStream(conn net.Conn) {
	if err := m.HandleStream(conn); err != nil {
		m.opt.Log.Debug("refused a QUIC stream", "err", err)
	}
}

// deliver passes the detector's events to Options.Deliver, and closes the streams of lost peers. The caller must not
// hold m.mu.
func (m *Mesh) deliver(events []Event) {
	for _, e := range events {
		if e, down := e.(Down); down {
			if p := m.published.Load().peers[e.Peer.ID]; p != nil {
				if s := p.app.stream.Load(); s != nil {
					s.close()
				}
			}
		}
		m.opt.Deliver(e)
		if _, stalled := e.(Stalled); stalled {
			m.opt.Log.Warn("this node stalled for longer than the tolerance")
		}
	}
}
