package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/conf"
)

// State is an immutable snapshot of this node's cluster state.
type State struct {
	node.Status
	leased bool // this node held its lease when the state was published
	// DC is the node id of the view's DC, or 0 while no view is open.
	DC      uint32
	Quorum  quorum.Outcome
	Device  *qdevice.Status // status of the quorum device client, or nil if there is none
	Members []Member        // all configured nodes
	Links   []link.Status
	// WithoutDeviceVote lists the members that do not receive the quorum device's vote. Only Cluster.State sets it.
	WithoutDeviceVote []uint32
	// Reach lists which members can reach each node outside the view. It is empty while their reports are still
	// changing. Only Cluster.State sets it.
	Reach map[uint32]Reach
	// Timing holds the timeouts that this node's corosync.conf and CIB give. Status.Tolerance can be shorter.
	Timing   conf.Timing
	TokenSet bool // see Config
	// Suspects lists the members that have been silent for about a second, by node id. It is empty without fencing.
	Suspects []uint32
	// TieWinner is the member whose partition stays quorate after an even split, or 0 if there is none.
	TieWinner uint32
	// CanCede is true if the members are a pair in which a node that leaves can cede its vote; see Cluster.CedeVote.
	CanCede bool
	// Jitter holds the measured heartbeat delays and the shortest token that would tolerate them.
	Jitter link.Jitter
	// ActiveLinks is true if totem.link_mode is active. Addresses holds this node's address on each link, and is empty
	// for a link that is not configured.
	ActiveLinks   bool
	Addresses     []string
	Warnings      []string // warnings for the administrator, as whole sentences; Fill adds those about links
	LocalWarnings []string // the subset of Warnings that other nodes cannot detect themselves
}

// Member is a configured node, whether or not it is in the view.
type Member struct {
	ID          uint32
	Name        string
	Unnamed     bool // the node's name is unknown, and Name is its id
	Online      bool // the node is in the view
	Votes       int
	FeatureSet  string // crm_feature_set of the node's engine; set only if Online
	Address     string // address on the node's first link
	Incarnation uint64 // set only if Online
	// Since is the ballot counter since which the node has been a member without interruption. A changed value tells a
	// reader that the node has left and rejoined, even if the reader skipped the states in between. The reader must
	// then refresh any information that it has cached about the node.
	Since uint64
	// Seen is true if this node or another node reaches the node's daemon with gossip probes. It can be several seconds
	// out of date.
	Seen bool
}

// CachedState is a cheaper form of State. It returns the last published state without refreshing the links, the quorum
// device or the lease.
func (c *Cluster) CachedState() State { return c.state.get() }

// LastAcknowledged returns when this node sent the newest heartbeat that another node has acknowledged. It returns the
// zero time if there is none, and the current time for this node itself.
func (c *Cluster) LastAcknowledged(id uint32) time.Time {
	if id == c.self.ID {
		return time.Now()
	}
	return c.mesh.LastAcknowledged(id)
}

// UntilBeat returns a delay of about one period that ends when the heartbeat thread wakes the daemon anyway. See
// link.Mesh.UntilBeat.
func (c *Cluster) UntilBeat(period time.Duration) time.Duration { return c.mesh.UntilBeat(period) }

// IsDC reports whether this node is the DC of an open view.
func (s State) IsDC() bool { return s.Open && s.DC == s.Self.ID }

// Name returns a node's name, or "" if the node is not configured.
func (s State) Name(id uint32) string {
	for _, m := range s.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return ""
}

// keyWarnings returns a warning about the given nodes, which have a different cluster key. It returns nil if there are
// none.
func (s State) keyWarnings(ids []uint32) []string {
	if len(ids) == 0 {
		return nil
	}
	var names []string
	for _, id := range ids {
		names = append(names, s.Name(id))
	}
	which, verb := "Node "+names[0], "has"
	if len(names) > 1 {
		which, verb = "Nodes "+strings.Join(names, ", "), "have"
	}
	return []string{fmt.Sprintf("%s %s another cluster key (or cluster_name) than this node, %s, so they cannot form a cluster. "+
		"On a node that has the correct key, run 'pcs cluster authkey corosync /etc/corosync/authkey'", which, verb, s.Name(s.Self.ID))}
}

var timingReasons = map[node.Cause]string{node.PropertyFalse: api.TimingPropertyFalse, node.NoData: api.TimingNoData,
	node.Data: api.TimingData, node.PropertyTrue: api.TimingPropertyTrue, node.Fencing: api.TimingFencing}

// Fill copies the state into its API representation.
func (s State) Fill(out *api.State) {
	out.NodeID = s.Self.ID
	out.Node = s.Name(s.Self.ID)
	if s.View != nil {
		out.View = api.View{Counter: s.View.Ballot.Counter, Leader: s.View.Ballot.Node, DC: s.DC, Quorate: s.Quorate(), Level: s.View.Level}
	}
	for _, m := range s.Members {
		out.View.Members = append(out.View.Members, api.Member{ID: m.ID, Name: m.Name, Online: m.Online, Votes: m.Votes, Address: m.Address, Seen: m.Seen,
			ReachedBy: s.Reach[m.ID].By, UnreachedBy: s.Reach[m.ID].NotBy, Corosync: slices.Contains(s.Freeze.Heard, m.ID),
			LacksDeviceVote: slices.Contains(s.WithoutDeviceVote, m.ID)})
	}
	out.Timing = api.Timing{TokenMS: s.Timing.Token.Milliseconds(), ConsensusMS: s.Timing.Consensus.Milliseconds(), ToleranceMS: s.Tolerance.Milliseconds(),
		Reason: timingReasons[s.Defaults.Cause], Resource: s.Defaults.Resource, TokenSet: s.TokenSet}
	q := s.Quorum
	out.Quorum = api.Quorum{Expected: q.Expected, HighestExpected: q.Highest, Total: q.Total, Needed: q.Needed, Flags: q.Flags,
		WaitsForAll: q.WaitsForAll, Device: q.Device, TieWinner: s.TieWinner, AwaitsDevice: s.View != nil && s.View.AwaitsDevice,
		CanCede: s.CanCede, AwaitsPeer: s.View != nil && q.AwaitsPeer}
	if s.Device != nil {
		out.Device = s.Device.API()
	}
	out.Addresses, out.LinkMode = s.Addresses, "passive"
	if s.ActiveLinks {
		out.LinkMode = "active"
	}
	for _, l := range s.Links {
		out.Links = append(out.Links, api.Link{Number: l.Link, Peer: l.Peer, Up: l.Up, Used: l.Used, Address: l.Address, RTTus: l.RTT.Microseconds(),
			Reason: string(l.Reason), Detail: l.Detail, QUIC: l.QUIC, PacketsReceived: l.Packets.Received, PacketsLost: l.Packets.Lost,
			LossPercent: l.Packets.LossPercent()})
	}
	if j := s.Jitter; j.Over > 0 {
		out.Jitter = &api.Jitter{LateMS: j.Worst.Milliseconds(), OverS: int64(j.Over.Seconds()), TokenMS: j.Token.Milliseconds()}
	}
	out.Warn(api.Warnings(s.Warnings...)...)
	out.Warn(s.linkWarnings()...)
}

// watched holds a value that can be watched. Each watcher receives the newest value, never a backlog.
type watched[T any] struct {
	mu       sync.Mutex
	value    T
	watchers map[chan T]bool
}

func newWatched[T any](v T) *watched[T] {
	return &watched[T]{value: v, watchers: map[chan T]bool{}}
}

func (w *watched[T]) get() T {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.value
}

func (w *watched[T]) set(v T) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.value = v
	for c := range w.watchers {
		offer(c, v)
	}
}

// offer puts v into a channel of capacity 1, replacing any unread value. The caller must be the only sender.
func offer[T any](c chan T, v T) {
	select {
	case <-c:
	default:
	}
	c <- v
}

// watch returns a channel that starts with the current value, and a function that cancels the watch and closes the
// channel.
func (w *watched[T]) watch() (<-chan T, func()) {
	c := make(chan T, 1)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watchers[c] = true
	c <- w.value
	return c, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.watchers[c] {
			delete(w.watchers, c)
			close(c)
		}
	}
}
