package cluster

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

const ticksPerSecond = int(time.Second / membership.TickLength)

// largeCluster connects the cores of many nodes without sockets. Each node has its own encoder and decoder, and
// messages are delivered immediately.
type largeCluster struct {
	t         *testing.T
	votes     quorum.Config
	ids       []uint32
	cores     map[uint32]*node.Core
	encoders  map[uint32]*encoder
	decoders  map[uint32]decoder
	peers     map[uint32]membership.Peer // current or last incarnation of each node
	queue     []envelope
	now       time.Time
	ticks     int
	delivered int
}

// noHeartbeats lets cores run without a mesh. They never acquire or lose a lease.
type noHeartbeats struct{}

func (noHeartbeats) SetLeaseTerms(membership.LeaseTerms)     {}
func (noHeartbeats) SetDeviceVote(time.Duration)             {}
func (noHeartbeats) GrantedLeases() map[uint32]time.Duration { return nil }
func (noHeartbeats) Silence(uint32) (time.Duration, bool)    { return 0, false }
func (noHeartbeats) IsGranting(uint32) bool                  { return false }
func (noHeartbeats) LongestGrant() time.Duration             { return 0 }
func (noHeartbeats) Tolerance() time.Duration                { return time.Second }

type envelope struct {
	from, to membership.Peer
	text     []byte
}

func newLargeCluster(t *testing.T, n int) *largeCluster {
	c := &largeCluster{t: t, votes: quorum.Config{Votes: map[uint32]int{}}, cores: map[uint32]*node.Core{}, peers: map[uint32]membership.Peer{},
		encoders: map[uint32]*encoder{}, decoders: map[uint32]decoder{}, now: time.Unix(1e9, 0)}
	for id := uint32(1); id <= uint32(n); id++ {
		c.votes.Votes[id], c.ids = 1, append(c.ids, id)
	}
	for _, id := range c.ids {
		c.start(id)
	}
	return c
}

// start starts a node and connects it to all running nodes.
func (c *largeCluster) start(id uint32) {
	c.encoders[id], c.decoders[id], c.peers[id] = &encoder{}, decoder{}, membership.Peer{ID: id, Incarnation: uint64(c.ticks + 1)}
	c.cores[id] = node.New(node.Config{Self: c.peers[id], Nodes: c.ids, Quorum: c.votes, Heartbeats: noHeartbeats{},
		Name: func(id uint32) string { return fmt.Sprint(id) }, Features: membership.Features{Level: FeatureLevel, Oldest: OldestLevel}},
		cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	for _, other := range c.ids {
		if other != id && c.cores[other] != nil {
			c.reach(id, other, true)
			c.reach(other, id, true)
		}
	}
}

func (c *largeCluster) reach(id, other uint32, up bool) {
	c.do(id, c.cores[id].StepView(membership.Reach{Peer: c.peers[other], Up: up}, c.now))
}

func (c *largeCluster) do(id uint32, effects []node.Effect) {
	for _, e := range effects {
		if s, ok := e.(node.Send); ok {
			c.queue = append(c.queue, envelope{c.peers[id], s.To, c.encoders[id].encode(s.Message)})
		}
	}
}

func (c *largeCluster) deliver() {
	for ; len(c.queue) > 0; c.delivered++ {
		p := c.queue[0]
		c.queue = c.queue[1:]
		if core := c.cores[p.to.ID]; core != nil {
			m, err := c.decoders[p.to.ID].decode(link.Frame{From: p.from, Payload: p.text})
			must(c.t, err)
			c.do(p.to.ID, core.Receive(p.from, m, c.now))
		}
	}
}

// settle advances time until all nodes are in one open view, and returns the number of ticks that this took.
func (c *largeCluster) settle() int {
	c.deliver()
	for begin := c.ticks; ; c.tick() {
		together := true
		for _, core := range c.cores {
			together = together && core.Open() && len(core.View().Members) == len(c.cores)
		}
		if together {
			return c.ticks - begin
		}
		if c.ticks-begin > 10*ticksPerSecond {
			c.t.Fatal("no view with all nodes after 10 s")
		}
	}
}

func (c *largeCluster) tick() {
	c.ticks++
	c.now = c.now.Add(membership.TickLength)
	for id, core := range c.cores {
		c.do(id, core.Tick(c.ticks, c.now))
	}
	c.deliver()
}

// When a member of a large cluster fails or returns, the number of messages is linear in the number of nodes, even if
// that member is the DC. The remaining members do not wait for the failed one.
func TestLargeCluster_MessageCountIsLinear(t *testing.T) {
	const n = 64
	c := newLargeCluster(t, n)
	c.settle()
	for _, one := range []uint32{n, 1} { // 1 is the DC
		for n := 0; n < 5*ticksPerSecond || c.ticks%ticksPerSecond != ticksPerSecond/2; n++ {
			c.tick() // advance to a tick between two periodic hellos
		}
		delete(c.cores, one)
		c.delivered = 0
		for id := range c.cores {
			c.reach(id, one, false)
		}
		if ticks := c.settle(); ticks > 1 || c.delivered > 10*n {
			t.Errorf("node %d failed: the new view took %d ticks and %d messages, want at most 1 tick and 10 messages per node", one, ticks, c.delivered)
		}
		c.delivered = 0
		c.start(one)
		if ticks := c.settle(); ticks > ticksPerSecond || c.delivered > 15*n {
			t.Errorf("node %d returned: the new view took %d ticks and %d messages, want at most 1 s and 15 messages per node", one, ticks, c.delivered)
		}
	}
}

// fixedTolerance is noHeartbeats with another tolerance.
type fixedTolerance struct {
	noHeartbeats
	tolerance time.Duration
}

func (h fixedTolerance) Tolerance() time.Duration { return h.tolerance }

func TestLargeCluster_LoneNodeWaitsALimitedTime(t *testing.T) {
	ids, votes := []uint32{}, quorum.Config{Votes: map[uint32]int{}}
	for id := uint32(1); id <= 17; id++ {
		votes.Votes[id], ids = 1, append(ids, id)
	}
	for _, tc := range []struct{ tolerance, earliest, latest time.Duration }{
		{time.Second, 6 * time.Second, 7 * time.Second},
		{time.Minute, 6 * time.Second, 7 * time.Second},
	} {
		core := node.New(node.Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: ids, Quorum: votes,
			Heartbeats: fixedTolerance{tolerance: tc.tolerance}, Name: func(id uint32) string { return fmt.Sprint(id) }},
			cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
		var waited time.Duration
		for tick := 1; core.View() == nil && waited <= tc.latest; tick++ {
			waited += membership.TickLength
			core.Tick(tick, time.Unix(1e9, 0).Add(waited))
		}
		if waited < tc.earliest || waited > tc.latest {
			t.Errorf("tolerance %v: waited %v for the first view, want %v to %v", tc.tolerance, waited, tc.earliest, tc.latest)
		}
	}
}
