package link

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// twoLinks returns the mesh of node 1 in a cluster of two nodes with two links, and the identity of node 2.
func twoLinks(t *testing.T) (m *Mesh, remote membership.Peer) {
	t.Helper()
	remote = membership.Peer{ID: 2, Incarnation: 7}
	port := unusedPort(t)
	m, err := New(Options{
		Self: membership.Peer{ID: 1, Incarnation: 5}, Cluster: "c", Tolerance: time.Second, Change: Change{Key: []byte("key"), Ports: []int{port, port},
			Nodes: []Node{{ID: 1, Addresses: []string{"127.0.0.1", "127.0.1.1"}}, {ID: 2, Addresses: []string{"127.0.0.2", "127.0.1.2"}}}},
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)), Deliver: func(Event) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m, remote
}

// The best link is the first one that works in both directions. A stream on a failed link must move.
func TestBestLink(t *testing.T) {
	m, _ := twoLinks(t)
	p, now := m.peers[2], 10*time.Second
	beat := m.Interval()
	for _, tc := range []struct {
		name                       string
		heard0, back0, heard1, bk1 time.Duration // time since each event; 0 means never
		best                       int
		mustMove                   bool
	}{
		{"both work", beat, beat, beat, beat, 0, false},
		{"the first is silent", 5 * beat, 5 * beat, beat, beat, 1, true},
		{"the first works one way only", beat, 5 * beat, beat, beat, 1, true},
		{"the first was never heard back", beat, 0, beat, beat, 1, true},
		{"both are silent", 5 * beat, 5 * beat, 5 * beat, 5 * beat, 0, false},
		{"the second was never heard", 5 * beat, 5 * beat, 0, 0, 0, false},
	} {
		at := func(ago time.Duration) time.Duration {
			if ago == 0 {
				return 0
			}
			return now - ago
		}
		p.paths[0].heard, p.paths[0].acked = at(tc.heard0), at(tc.back0)
		p.paths[1].heard, p.paths[1].acked = at(tc.heard1), at(tc.bk1)
		p.stream = &stream{link: 0}
		if best, mustMove := m.bestLinkLocked(p, now), m.streamOnWrongLinkLocked(p, now); best != tc.best || mustMove != tc.mustMove {
			t.Errorf("%s: best link %d, stream must move: %v, want %d, %v", tc.name, best, mustMove, tc.best, tc.mustMove)
		}
	}
}

// In passive mode, the working link with the highest priority is used. A stream returns to that link after it has
// worked for one tolerance.
func TestBestLink_FollowsPriority(t *testing.T) {
	m, _ := twoLinks(t)
	m.opt.Priorities = []int{1, 5}
	p, now := m.peers[2], 10*time.Second
	alive := func(link int, since time.Duration) {
		p.paths[link].heard, p.paths[link].acked, p.paths[link].since = now, now, now-since
	}
	alive(0, 5*time.Second)
	p.stream = &stream{link: 0}
	if m.bestLinkLocked(p, now) != 0 || m.streamOnWrongLinkLocked(p, now) {
		t.Error("a silent link is preferred")
	}
	alive(1, time.Second/2)
	if m.bestLinkLocked(p, now) != 1 || m.streamOnWrongLinkLocked(p, now) {
		t.Error("the stream moves to a link that has only just come back")
	}
	alive(1, time.Second)
	if !m.streamOnWrongLinkLocked(p, now) {
		t.Error("the stream stays on a link with a lower priority")
	}
	m.opt.Active = true
	if m.bestLinkLocked(p, now) != 0 || m.streamOnWrongLinkLocked(p, now) {
		t.Error("priorities apply in active mode, want them ignored")
	}
}

func TestDatagram_RejectsReplayAcrossIncarnations(t *testing.T) {
	m, remote := twoLinks(t)
	accepted := func(from membership.Peer) bool {
		m.peers[2].paths[0].probe = prober{}
		probe := []byte{kindProbe, 0, 0, 0, 1, 0, 0, 0}
		m.handleDatagramLocked(0, new(datagramBuffers).seal(m.keys.ciphersFor(from), header{from: from, to: 1, seq: 1}, probe), m.now())
		return m.peers[2].paths[0].probe.received == 1
	}
	older := membership.Peer{ID: remote.ID, Incarnation: remote.Incarnation - 1}
	for round := range 3 {
		if a, b := accepted(older), accepted(remote); a != (round == 0) || b != (round == 0) {
			t.Errorf("round %d: accepted = %t and %t, want true only in round 0", round, a, b)
		}
	}
}

// A link that is not configured accepts no datagrams and does not appear in the status.
func TestConfigure_GapInLinkNumbers(t *testing.T) {
	m, remote := twoLinks(t)
	nodes := []Node{{ID: 1, Addresses: []string{"", "127.0.1.1"}}, {ID: 2, Addresses: []string{"", "127.0.1.2"}}}
	if err := m.Configure(Change{Nodes: nodes, Key: []byte("key")}); err != nil {
		t.Fatal(err)
	}
	if s := m.Status(); len(s) != 1 || s[0].Link != 1 || s[0].Address != "127.0.1.2" {
		t.Errorf("Status() = %+v, want only link 1", s)
	}
	beat := heartbeat{sent: 1, hears: 5}.append(nil)
	m.handleDatagramLocked(0, new(datagramBuffers).seal(m.keys.ciphersFor(remote), header{from: remote, to: 1, link: 0, seq: 1}, beat), m.now())
	if m.detector.LastHeard(2) != 0 {
		t.Error("a heartbeat on the removed link was accepted")
	}
	m.handleDatagramLocked(1, new(datagramBuffers).seal(m.keys.ciphersFor(remote), header{from: remote, to: 1, link: 1, seq: 1}, beat), m.now())
	if p := m.peers[2]; m.detector.LastHeard(2) == 0 || m.bestLinkLocked(p, m.now()) != 1 {
		t.Error("a heartbeat on the remaining link was not accepted")
	}
}
