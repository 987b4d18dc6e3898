package link

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

const (
	paceToken    = time.Second
	paceInterval = paceToken / 10
)

// detectorNet connects the detectors of all nodes of one view, whose grantors are the nodes 1 to 3. It has no membership
// protocol, so the view never changes. As in Mesh, a heartbeat is read at the receiver's next beat.
type detectorNet struct {
	now       time.Duration
	nodes     []*Detector // by id - 1
	inboxes   [][]queuedBeat
	drops     func(from, to uint32) bool
	sent      int
	downAt    map[[2]uint32]time.Duration // keyed by the ids of the observing node and of the peer
	leaseLost map[uint32]time.Duration
}

type queuedBeat struct {
	from uint32
	beat Heartbeat
	at   time.Duration
}

func netPeer(id uint32) membership.Peer { return membership.Peer{ID: id, Incarnation: 7} }

// grantorTerms returns the lease terms of a view of all nodes.
func grantorTerms(size uint32) membership.LeaseTerms {
	terms := membership.LeaseTerms{Votes: quorum.Config{Votes: map[uint32]int{}}, View: &membership.View{
		Ballot: membership.Ballot{Counter: 1, Node: 1}, Level: membership.GrantorLevel, Quorum: quorum.Outcome{Quorate: true}, Grantors: []uint32{1, 2, 3}}}
	for id := uint32(1); id <= size; id++ {
		terms.Votes.Votes[id], terms.View.Members = 1, append(terms.View.Members, netPeer(id))
	}
	return terms
}

// newUnconnectedNet returns nodes that have neither streams nor a view.
func newUnconnectedNet(size uint32) *detectorNet {
	n := &detectorNet{now: time.Second, inboxes: make([][]queuedBeat, size), drops: func(_, _ uint32) bool { return false },
		downAt: map[[2]uint32]time.Duration{}, leaseLost: map[uint32]time.Duration{}}
	view := grantorTerms(size).View
	for _, self := range view.Members {
		others := slices.DeleteFunc(view.IDs(), func(id uint32) bool { return id == self.ID })
		n.nodes = append(n.nodes, NewDetector(paceToken, paceInterval, 3*paceToken, self, others, n.now))
	}
	return n
}

func newDetectorNet(t *testing.T, size uint32) *detectorNet {
	t.Helper()
	n, terms := newUnconnectedNet(size), grantorTerms(size)
	for _, j := range n.nodes {
		for _, s := range j.byID {
			j.StreamConnected(netPeer(s.id))
		}
		j.MarkMember()
		j.Lease().SetTerms(terms, n.now)
	}
	n.run(2 * paceToken)
	return n
}

func (n *detectorNet) send(from, to uint32) {
	n.sent++
	if b := n.nodes[from-1].NextHeartbeat(to, n.now); !n.drops(from, to) {
		n.inboxes[to-1] = append(n.inboxes[to-1], queuedBeat{from, b, n.now})
	}
}

// run advances the time. All nodes send heartbeats at the same moment, which is the worst case for the age of
// acknowledgements.
func (n *detectorNet) run(d time.Duration) {
	for end := n.now + d; n.now < end; {
		n.now += paceInterval
		inboxes := n.inboxes
		n.inboxes = make([][]queuedBeat, len(n.nodes))
		for i, j := range n.nodes {
			self := uint32(i + 1)
			for _, q := range inboxes[i] {
				events, reply := j.ReceiveHeartbeat(netPeer(q.from), q.beat, q.at)
				if n.record(self, events); reply {
					n.send(self, q.from)
				}
			}
			n.record(self, j.Check(n.now))
			for id := range j.Beat() {
				n.send(self, id)
			}
		}
	}
}

func (n *detectorNet) record(self uint32, events []Event) {
	for _, e := range events {
		switch e := e.(type) {
		case Down:
			n.downAt[[2]uint32{self, e.Peer.ID}] = n.now
		case Lease:
			if !e.Held {
				n.leaseLost[self] = n.now
			}
		}
	}
}

// split drops all heartbeats between the nodes up to the id last and the others.
func (n *detectorNet) split(last uint32) {
	n.drops = func(from, to uint32) bool { return (from <= last) != (to <= last) }
}

func TestPace_HeartbeatsGrowLinearly(t *testing.T) {
	perNode := func(size uint32) float64 {
		n := newDetectorNet(t, size)
		n.sent = 0
		n.run(10 * paceToken)
		if len(n.downAt) > 0 || len(n.leaseLost) > 0 {
			t.Errorf("%d idle nodes: lost peers = %v, lost leases = %v, want none", size, n.downAt, n.leaseLost)
		}
		return float64(n.sent) / float64(size) / 100
	}
	for _, size := range []uint32{16, 64} {
		if got := perNode(size); got > 7 { // to and from three grantors, and to one other node
			t.Errorf("%d nodes: heartbeats per node and interval = %.1f, want at most 7", size, got)
		}
	}
}

func TestPace_MajorityKeepsItsLeasesWithoutGrantors(t *testing.T) {
	for _, size := range []uint32{16, 64} {
		checkSplitFromGrantors(t, size)
	}
}

func checkSplitFromGrantors(t *testing.T, size uint32) {
	n := newDetectorNet(t, size)
	cut := n.now
	n.split(7)
	n.run(3 * paceToken)
	for id := uint32(1); id <= size; id++ {
		at, lost := n.leaseLost[id]
		if lost != (id <= 7) || at > cut+paceToken {
			t.Errorf("node %d: lost its lease = %v after %v, want only the nodes 1 to 7 to lose it, within a token", id, lost, at-cut)
		}
	}
	if at, down := n.downAt[[2]uint32{8, 7}]; !down || at > cut+paceToken*3/2 {
		t.Errorf("node 8 declared node 7 lost = %v after %v, want within 1.5 tokens", down, at-cut)
	}
}

func TestPace_OneGrantorIsEnough(t *testing.T) {
	n := newDetectorNet(t, 16)
	n.split(2)
	n.run(3 * paceToken)
	for id := uint32(4); id < 16; id++ {
		if _, lost := n.leaseLost[id]; lost || !n.nodes[id-1].peers[16].relaxed {
			t.Errorf("node %d lost its lease or watches node 16", id)
		}
	}
}

func TestPace_FindsBadLinkBetweenMembers(t *testing.T) {
	for name, drops := range map[string]func(from, to uint32) bool{
		"one way":   func(from, to uint32) bool { return from == 9 && to == 10 },
		"both ways": func(from, to uint32) bool { return from == 9 && to == 10 || from == 10 && to == 9 },
	} {
		n := newDetectorNet(t, 16)
		n.drops = drops
		n.run(n.nodes[0].slowPeriod() + paceToken*3/2)
		if n.downAt[[2]uint32{9, 10}] == 0 || n.downAt[[2]uint32{10, 9}] == 0 || len(n.downAt) != 2 || len(n.leaseLost) > 0 {
			t.Errorf("%s: lost peers = %v, lost leases = %v, want the nodes 9 and 10 to lose each other", name, n.downAt, n.leaseLost)
		}
	}
}

func TestPace_ToleratesLostSlowHeartbeat(t *testing.T) {
	n := newDetectorNet(t, 16)
	drop := 1
	n.drops = func(from, to uint32) bool {
		if from == 9 && to == 10 {
			drop--
			return drop == 0
		}
		return false
	}
	n.run(5 * paceToken)
	if drop > 0 || len(n.downAt) > 0 || !n.nodes[9].peers[9].relaxed {
		t.Errorf("lost peers = %v, relaxed = %v, want no loss and slow heartbeats again", n.downAt, n.nodes[9].peers[9].relaxed)
	}
}

// The delay before fencing is measured from the time at which a node was last heard. The slow heartbeat rate must not
// shorten that wait.
func TestPace_UnwatchedPeerCountsAsHeard(t *testing.T) {
	n := newDetectorNet(t, 16)
	for id := uint32(4); id < 16; id++ {
		if got := n.nodes[15].LastHeard(id, n.now); got != n.now {
			t.Errorf("node %d was last heard %v ago, want 0", id, n.now-got)
		}
	}
}

// While a stream is stalled, Mesh calls Doubt after each beat. The link timeouts must then return to normal, even if
// the peer acknowledges each heartbeat before the next beat.
func TestPace_RepeatedDoubtEndsSlack(t *testing.T) {
	n := newDetectorNet(t, 16)
	self, peer := n.nodes[8], n.nodes[9]
	for range 10 {
		n.run(paceInterval)
		self.Doubt(10, n.now)
		peer.ReceiveHeartbeat(netPeer(9), self.NextHeartbeat(10, n.now), n.now)
		n.send(10, 9)
	}
	if got := self.Slack(10, n.now); got != 0 {
		t.Errorf("Slack after ten beats with doubt = %v, want 0", got)
	}
}

// "crmadmin --status" relies on a prompt acknowledgement to distinguish a live member from one that has just crashed.
func TestPace_DoubtedPeerAcknowledgesPromptly(t *testing.T) {
	n := newDetectorNet(t, 64)
	asked := n.now
	for id := uint32(4); id < 64; id++ {
		n.nodes[63].Doubt(id, asked)
	}
	n.run(3 * paceInterval)
	for id := uint32(4); id < 64; id++ {
		if acked := n.nodes[63].peers[id].acked; acked <= asked {
			t.Errorf("node %d last acknowledged a heartbeat from %v before the doubt, want a later one", id, asked-acked)
		}
	}
}
