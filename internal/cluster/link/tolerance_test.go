package link

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// detectorNet connects the detectors of all nodes of one view. It has no membership protocol, so the view never changes.
type detectorNet struct {
	now      time.Duration
	terms    membership.LeaseTerms
	nodes    []*Detector // by id - 1
	nextBeat []time.Duration
	silent   uint32 // id of a node whose traffic is dropped
	// lossAt is the time of the first Down event or lost lease, or 0.
	lossAt time.Duration
}

func netPeer(id uint32) membership.Peer { return membership.Peer{ID: id, Incarnation: 7} }

func newDetectorNet(size uint32, tolerance time.Duration) *detectorNet {
	view := &membership.View{Ballot: membership.Ballot{Counter: 1, Node: 1}, Quorum: quorum.Outcome{Quorate: true}}
	n := &detectorNet{now: time.Second, nextBeat: make([]time.Duration, size),
		terms: membership.LeaseTerms{Votes: quorum.Config{Votes: map[uint32]int{}}, View: view}}
	for id := uint32(1); id <= size; id++ {
		n.terms.Votes.Votes[id], view.Members = 1, append(view.Members, netPeer(id))
	}
	for _, self := range view.Members {
		others := slices.DeleteFunc(view.IDs(), func(id uint32) bool { return id == self.ID })
		j := NewDetector(DetectorConfig{Self: self, Peers: others, Tolerance: tolerance}, n.now)
		for _, id := range others {
			j.StreamConnected(netPeer(id))
		}
		n.nodes = append(n.nodes, j)
		n.setTolerance(self.ID, tolerance)
	}
	n.run(time.Second)
	return n
}

func (n *detectorNet) setTolerance(id uint32, tolerance time.Duration) {
	n.terms.Tolerance = tolerance
	if n.nodes[id-1].SetTerms(n.terms, n.now) {
		n.nextBeat[id-1] = 0
	}
}

func (n *detectorNet) send(from, to uint32) {
	if b := n.nodes[from-1].NextHeartbeat(to, n.now); from != n.silent && to != n.silent {
		events, _ := n.nodes[to-1].ReceiveHeartbeat(netPeer(from), b, n.now)
		n.record(events)
	}
}

func (n *detectorNet) run(d time.Duration) {
	for end := n.now + d; n.now < end; {
		n.now += 10 * time.Millisecond
		for i, j := range n.nodes {
			n.record(j.Check(n.now))
			if n.now >= n.nextBeat[i] {
				n.nextBeat[i] = n.now + j.Interval()
				for _, s := range j.byID {
					n.send(uint32(i+1), s.id)
				}
			}
			for id := range j.Overdue(n.now) {
				n.send(uint32(i+1), id)
			}
		}
	}
}

func (n *detectorNet) record(events []Event) {
	for _, e := range events {
		if _, down := e.(Down); n.lossAt == 0 && (down || e == Lease{Held: false}) {
			n.lossAt = n.now
		}
	}
}

func TestDetector_OutageBelowToleranceIsInvisible(t *testing.T) {
	for _, tolerance := range []time.Duration{time.Second, 6600 * time.Millisecond, 66 * time.Second} {
		n := newDetectorNet(3, tolerance)
		n.silent = 3
		n.run(tolerance - 3*n.nodes[0].Interval())
		n.silent = 0
		if n.run(tolerance); n.lossAt != 0 {
			t.Errorf("tolerance %v: loss at %v, want none", tolerance, n.lossAt)
		}
		n.silent = 3
		if n.run(tolerance); n.lossAt == 0 {
			t.Errorf("tolerance %v: no loss after an outage of that length", tolerance)
		}
	}
}

func TestDetector_ToleranceChangeOnOneNodeIsHarmless(t *testing.T) {
	for _, tc := range []struct{ before, changed, want time.Duration }{
		{time.Second, 22 * time.Second, time.Second},
		{66 * time.Second, time.Second, time.Second},
		{66 * time.Second, 250 * time.Millisecond, 250 * time.Millisecond},
	} {
		n := newDetectorNet(3, tc.before)
		n.setTolerance(2, tc.changed)
		n.run(10 * time.Second)
		for i, j := range n.nodes {
			if j.Tolerance() != tc.want || !j.Lease().Held() || n.lossAt != 0 {
				t.Errorf("from %v to %v: node %d has the tolerance %v, lease = %t, loss at %v; want %v, true and none",
					tc.before, tc.changed, i+1, j.Tolerance(), j.Lease().Held(), n.lossAt, tc.want)
			}
		}
	}
}

func TestDetector_SilentPeerKeepsItsTolerance(t *testing.T) {
	n := newDetectorNet(3, 8*time.Second)
	n.silent = 3
	n.run(time.Second)
	n.setTolerance(1, time.Second)
	n.setTolerance(2, time.Second)
	n.run(5 * time.Second)
	n.silent = 0
	if n.run(2 * time.Second); n.lossAt != 0 || n.nodes[2].Tolerance() != time.Second {
		t.Errorf("loss at %v, tolerance %v; want no loss, and 1s after the outage", n.lossAt, n.nodes[2].Tolerance())
	}
}

func TestDetector_ReportsToleratedSilence(t *testing.T) {
	n := newDetectorNet(2, 6*time.Second)
	n.silent = 2
	n.run(3 * time.Second)
	events, _ := n.nodes[0].ReceiveHeartbeat(netPeer(2), n.nodes[1].NextHeartbeat(1, n.now), n.now)
	if len(events) != 1 {
		t.Fatalf("events = %v, want one", events)
	}
	if e, ok := events[0].(Resumed); !ok || e.Peer != netPeer(2) {
		t.Errorf("event = %v, want Resumed for node 2", events[0])
	}
}

func TestDetector_Expel(t *testing.T) {
	j := newDetectorNet(3, time.Minute).nodes[0]
	if events := j.Expel(membership.Peer{ID: 2, Incarnation: 6}, false, 2*time.Second); len(events) != 0 {
		t.Errorf("Expel(earlier incarnation) = %v, want no event", events)
	}
	if events := j.Expel(netPeer(2), false, 2*time.Second); !slices.Equal(events, []Event{Down{netPeer(2)}}) {
		t.Errorf("Expel() = %v, want Down", events)
	}
}

func TestDetector_ExpelSparesPeerThatIsHeard(t *testing.T) {
	j := newDetectorNet(3, time.Minute).nodes[0]
	due := j.LastHeard(2) + SuspectSilence(j.Interval())
	if events := j.Expel(netPeer(2), true, due-1); len(events) != 0 {
		t.Errorf("Expel(peer that is heard) = %v, want no event", events)
	}
	if events := j.Expel(netPeer(2), true, due); !slices.Equal(events, []Event{Down{netPeer(2)}}) {
		t.Errorf("Expel(silent peer) = %v, want Down", events)
	}
}

// A daemon that has just started assumes the longer default, but must connect before its peers give up on it.
func TestDetector_ToleranceWithNonMember(t *testing.T) {
	const own = 8 * time.Second
	for announced, want := range map[time.Duration]time.Duration{0: own, time.Second: time.Second, time.Minute: own} {
		j := NewDetector(DetectorConfig{Self: netPeer(1), Peers: []uint32{2}, Tolerance: own}, time.Second)
		j.ReceiveHeartbeat(netPeer(2), Heartbeat{Sent: 1, Tolerance: announced}, time.Second)
		if got := j.toleranceWith(2); got != want {
			t.Errorf("toleranceWith() = %v after the peer announced %v, want %v", got, announced, want)
		}
	}
}

// A node's own tolerance can rise although no member has heard of it. A pause would then still cost its membership.
func TestDetector_AgreedToleranceNeedsEveryMember(t *testing.T) {
	const short, long = time.Second, 7 * time.Second
	n := newDetectorNet(3, short)
	n.setTolerance(2, long)
	n.setTolerance(3, long)
	n.run(short)
	n.silent = 1
	n.setTolerance(1, long)
	n.run(short / 4)
	if own, agreed := n.nodes[0].Tolerance(), n.nodes[0].AgreedTolerance(); own != long || agreed != short {
		t.Errorf("while no member hears the node: Tolerance(), AgreedTolerance() = %v, %v, want %v, %v", own, agreed, long, short)
	}
	n.silent = 0
	n.run(short)
	if agreed := n.nodes[0].AgreedTolerance(); agreed != long {
		t.Fatalf("AgreedTolerance() = %v, want %v", agreed, long)
	}
	n.silent = 1
	if n.run(long - short); n.lossAt != 0 {
		t.Errorf("a node was lost within the agreed tolerance")
	}
}
