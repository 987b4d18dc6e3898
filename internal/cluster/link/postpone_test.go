package link

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// startingNet is a detectorNet whose nodes have no view yet. It connects each pair as soon as the lower node would dial.
type startingNet struct {
	*detectorNet
	view    membership.LeaseTerms
	streams map[[2]uint32]bool
}

func newStartingNet(t *testing.T, size uint32) *startingNet {
	t.Helper()
	n := &startingNet{detectorNet: newUnconnectedNet(size), view: grantorTerms(size), streams: map[[2]uint32]bool{}}
	for _, j := range n.nodes {
		j.Lease().SetTerms(membership.LeaseTerms{Votes: n.view.Votes, Starting: true, Hubs: 3}, n.now)
	}
	return n
}

func (n *startingNet) run(d time.Duration) {
	for end := n.now + d; n.now < end; {
		n.detectorNet.run(paceInterval)
		for _, j := range n.nodes {
			for _, s := range j.byID {
				pair := [2]uint32{j.selfID, s.id}
				if j.selfID < s.id && !n.streams[pair] && j.HeardIncarnation(s.id, n.now) != 0 && !j.StreamPostponed(s.id) {
					n.streams[pair] = true
					j.StreamConnected(netPeer(s.id))
					n.nodes[s.id-1].StreamConnected(netPeer(j.selfID))
				}
			}
		}
	}
}

func (n *startingNet) installView() {
	for _, j := range n.nodes {
		j.MarkMember()
		j.Lease().SetTerms(n.view, n.now)
	}
}

// check verifies the number of streams, and that all nodes with an id of at least first see each other as up.
func (n *startingNet) check(t *testing.T, when string, first uint32, streams int) {
	t.Helper()
	if len(n.streams) != streams {
		t.Errorf("%s: %d streams, want %d", when, len(n.streams), streams)
	}
	for _, j := range n.nodes[first-1:] {
		if i := slices.IndexFunc(j.byID, func(s *peerState) bool { return s.id >= first && s.up == 0 }); i >= 0 {
			t.Fatalf("%s: node %d is not up for node %d", when, j.byID[i].id, j.selfID)
		}
	}
}

const (
	startSize  = 20
	hubStreams = 19 + 18 + 17
	allStreams = startSize * (startSize - 1) / 2
)

func TestPostpone_FirstViewNeedsOnlyTheStreamsOfHubs(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.run(2 * paceToken)
	n.check(t, "before the first view", 1, hubStreams)
	n.installView()
	n.run((settleTokens - 1) * paceToken)
	n.check(t, "in the first view", 1, hubStreams)
	n.run((startSize + 2) * paceToken)
	n.check(t, "after the start", 1, allStreams)
	if len(n.downAt)+len(n.leaseLost) > 0 {
		t.Errorf("lost peers = %v, lost leases = %v, want none", n.downAt, n.leaseLost)
	}
}

func TestPostpone_EitherEndCanRequestTheStream(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.run(2 * paceToken)
	n.installView()
	n.nodes[4].NeedStream(9)
	n.nodes[11].NeedStream(6)
	n.run(3 * paceInterval)
	n.check(t, "after two requests", 1, hubStreams+2)
}

func TestPostpone_EndsWithoutHubs(t *testing.T) {
	const withoutHubs = 17 * 16 / 2
	n := newStartingNet(t, startSize)
	n.split(3)
	n.run(membership.HubWait(paceToken) - paceToken)
	if _, up := n.nodes[4].IsUp(4); up {
		t.Error("a peer is up although no node could propose a view")
	}
	n.run(2 * paceToken)
	n.check(t, "without hubs", 4, 3+withoutHubs)
}

func TestPostpone_EndsWithoutHubsWithinALongToken(t *testing.T) {
	const token = 12 * time.Second
	n := newStartingNet(t, startSize)
	for _, j := range n.nodes {
		j.SetTimeouts(token, paceInterval, 3*token, n.now, 0)
	}
	n.split(3)
	n.run(token * 3 / 4)
	n.check(t, "without hubs", 4, 3+17*16/2)
}

func TestPostpone_EndsIfHubsFormNoView(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.run(membership.HubWait(paceToken) + startSize*paceToken)
	n.check(t, "without a view", 1, allStreams)
}

func TestPostpone_EndsIfHubsReceiveNothing(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.drops = func(_, to uint32) bool { return to <= 3 }
	n.run(membership.HubWait(paceToken) + paceToken)
	n.check(t, "with hubs behind a firewall", 4, 17*16/2)
}

func TestPostpone_SilentPeerHasGraceTimeIfItsHostRefusesConnections(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.run(2 * paceToken)
	n.installView()
	n.run(paceToken)
	n.drops = func(from, _ uint32) bool { return from == 9 }
	exited := n.now
	for n.now < exited+7*paceToken {
		n.detectorNet.run(paceInterval)
		for _, j := range n.nodes {
			if j.AwaitsRestart(9) {
				j.ConnectionRefused(9, n.now)
			}
		}
	}
	for id := uint32(4); id <= startSize; id++ {
		if after := n.downAt[[2]uint32{id, 9}] - exited; id != 9 && after < 3*paceToken {
			t.Errorf("node %d declared node 9 lost after %v, want a minimum of %v", id, after, 3*paceToken)
		}
	}
}

func TestPostpone_EndsWhenAllGrantorsAreLost(t *testing.T) {
	n := newStartingNet(t, startSize)
	n.run(2 * paceToken)
	n.installView()
	n.run(paceToken)
	n.split(3)
	n.run(paceToken + 3*paceInterval)
	n.check(t, "without grantors", 4, allStreams)
	for id := range n.leaseLost {
		if id > 3 {
			t.Errorf("node %d lost its lease", id)
		}
	}
}

// A peer that restarts, or that is already in a view, may have missed messages. It must not be up without a stream.
func TestPostpone_NeedsConsentOfTheSameIncarnation(t *testing.T) {
	for name, second := range map[string]struct {
		incarnation uint64
		postpones   bool
	}{"restart": {8, true}, "no consent": {7, false}} {
		n := newStartingNet(t, startSize)
		n.run(2 * paceToken)
		j := n.nodes[4]
		j.ReceiveHeartbeat(membership.Peer{ID: 9, Incarnation: second.incarnation}, Heartbeat{Hears: 7, Sent: n.now + 1, Postpones: second.postpones}, n.now)
		if inc, _ := j.IsUp(9); j.StreamPostponed(9) || inc != 7 {
			t.Errorf("%s: StreamPostponed() = %t, up in incarnation %d, want false, 7", name, j.StreamPostponed(9), inc)
		}
	}
}

func TestSendLast_ReachesPeerWithoutStream(t *testing.T) {
	sender, receiver := testMesh(t, 1, "secret", "alpha", nil), testMesh(t, 2, "secret", "alpha", nil)
	to := receiver.opt.Self
	sender.peers[2].addrs[0] = netip.AddrPortFrom(sender.peers[2].addrs[0].Addr(), uint16(receiver.opt.Ports[0]))
	sender.detector.peers[2].up = to.Incarnation
	var got []Event
	sender.SendLast(to, []byte("bye"))
	for deadline := time.Now().Add(time.Minute); len(got) == 0 && time.Now().Before(deadline); {
		got = receiver.readAllLocked(make([]byte, maxDatagram))
	}
	if want := (Frame{sender.opt.Self, []byte("bye")}); len(got) == 0 || !reflect.DeepEqual(got[0], want) {
		t.Errorf("received %v, want %v", got, want)
	}
}
