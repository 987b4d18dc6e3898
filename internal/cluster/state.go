package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/view"
)

// State is what this node knows of the cluster. It is a value: nothing in it
// changes after it was given out.
type State struct {
	Self view.Peer
	// View is the one installed last, nil before the first. Where Open is
	// false the next one is being made.
	View *view.View
	Open bool
	// DC is the view's DC, 0 while no view is open.
	DC     uint32
	Quorum quorum.Outcome
	Device *qdevice.Status // how this node's client of an arbiter stands, nil where there is none
	// Isolated is true from the moment at which this node does not reach a
	// quorum that it had, before any view is agreed on, and after it stalled.
	Isolated bool
	Members  []Member // all configured nodes, by id
	// Lost are the nodes that were in a view and no longer are, by id.
	Lost  []Lost
	Links []link.Status
	// Jitter says which token the cluster could afford.
	Jitter link.Jitter
	// ActiveLinks is totem.link_mode active, as it is in use now; Addresses are
	// this node's by link, "" = no such link.
	ActiveLinks bool
	Addresses   []string
	Troubles    []string // for an administrator, as whole sentences
	Own         []string // those of them that are this node's alone: the others have to be told
}

// Member is one configured node.
type Member struct {
	ID          uint32
	Name        string
	Online      bool // in the view
	Votes       int
	FeatureSet  string // crm_feature_set of its engine, in the view
	Address     string // of its first link
	Incarnation uint64 // in the view
	// Since is the counter of the ballot from which on it was a member without
	// a gap, as this node saw it. Another one says that it was away, whatever
	// was missed of the states between: what is known of it is to be checked.
	Since uint64
	// Seen is true where this node, or another one, reaches the node's daemon
	// by the roster's probes. It may be seconds old.
	Seen bool
}

// Lost is a node that is no longer in the view.
type Lost struct {
	ID        uint32
	LastHeard time.Time // of its last heartbeat to a member
	Left      bool      // it said so: nothing of it runs any more
	// Guard is how long after a token without a heartbeat it may still hold what only a
	// member may; 0 = nothing is known of it.
	Guard time.Duration
}

// Obeys is the number of the view in which this node does what a DC says, 0 = in none.
func (s State) Obeys(dc uint32) uint64 { return s.View.Obeyed(dc, s.Open, s.Isolated) }

// Quorate tells whether this node may act by the view's quorum.
func (s State) Quorate() bool {
	return s.View != nil && s.View.Quorum.Quorate && !s.Isolated
}

// Isolated tells whether this node reaches no quorum that it had, by all that the links have
// told so far.
func (c *Cluster) Isolated(ctx context.Context) (now bool) {
	_ = c.inLoop(ctx, func() error { now = c.core.Isolated(); return nil }) // else it has ended
	return now
}

// Known is State without a look at the links, which are as of the last change.
func (c *Cluster) Known() State { return c.state.get() }

// HeardByAll is the time until which all members of the present view have
// heard this node. It is false where this node is in no view with a quorum.
func (c *Cluster) HeardByAll() (time.Time, bool) {
	s := c.state.get()
	if !s.Quorate() {
		return time.Time{}, false
	}
	at := time.Now()
	for _, m := range s.Members {
		if !m.Online || m.ID == s.Self.ID {
			continue
		}
		if heard := c.mesh.HeardBy(m.ID); heard.Before(at) {
			at = heard
		}
	}
	return at, !at.IsZero()
}

// HeardBy is when this node sent what another one, by its own word, heard last; zero = never.
func (c *Cluster) HeardBy(id uint32) time.Time {
	if id == c.self.ID {
		return time.Now()
	}
	return c.mesh.HeardBy(id)
}

// UntilBeat is the time until this node's daemon wakes up next anyway, about a
// period from now.
func (c *Cluster) UntilBeat(period time.Duration) time.Duration { return c.mesh.UntilBeat(period) }

// IsDC tells whether this node is the DC of an open view.
func (s State) IsDC() bool { return s.Open && s.DC == s.Self.ID }

// Name returns the name of a node.
func (s State) Name(id uint32) string {
	for _, m := range s.Members {
		if m.ID == id {
			return m.Name
		}
	}
	return ""
}

// foreign says which nodes hold another key than this one.
func (s State) foreign(ids []uint32) []string {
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
	return []string{fmt.Sprintf("%s %s another cluster key (or cluster_name) than this node, %s, and they stay apart. "+
		"On a node that has the right key run 'pcs cluster authkey corosync /etc/corosync/authkey'", which, verb, s.Name(s.Self.ID))}
}

// Fill writes the state into its form on the wire.
func (s State) Fill(out *api.State) {
	out.NodeID = s.Self.ID
	out.Node = s.Name(s.Self.ID)
	if s.View != nil {
		out.View = api.View{Counter: s.View.Ballot.Counter, Leader: s.View.Ballot.Node, DC: s.DC, Quorate: s.Quorate(), Level: s.View.Level}
	}
	for _, m := range s.Members {
		out.View.Members = append(out.View.Members, api.Member{ID: m.ID, Name: m.Name, Online: m.Online, Votes: m.Votes, Address: m.Address, Seen: m.Seen})
	}
	q := s.Quorum
	out.Quorum = api.Quorum{Expected: q.Expected, HighestExpected: q.Highest, Total: q.Total, Needed: q.Needed, Flags: q.Flags, Waits: q.Waits, Device: q.Device}
	out.Device = s.Device
	out.Addresses, out.LinkMode = s.Addresses, "passive"
	if s.ActiveLinks {
		out.LinkMode = "active"
	}
	for _, l := range s.Links {
		out.Links = append(out.Links, api.Link{Number: l.Link, Peer: l.Peer, Up: l.Up, Used: l.Used, Address: l.Address, RTTus: l.RTT.Microseconds(),
			Reason: string(l.Reason), Detail: l.Detail})
	}
	if j := s.Jitter; j.Over > 0 {
		out.Jitter = &api.Jitter{LateMS: j.Worst.Milliseconds(), OverS: int64(j.Over.Seconds()), TokenMS: j.Token.Milliseconds()}
	}
	out.Troubles = append(out.Troubles, s.Troubles...)
}

// watched is a value that others watch: each gets the newest, never a backlog.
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

// offer puts v into a channel of one place, in place of what nobody took.
func offer[T any](c chan T, v T) {
	select {
	case <-c:
	default:
	}
	c <- v
}

// watch returns a channel that gives the present value first, and how to end it.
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
