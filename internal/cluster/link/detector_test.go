package link

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cluster/membership"
)

// testDetector returns a detector with a tolerance of one second.
func testDetector(incarnation uint64, peers ...uint32) *Detector {
	return NewDetector(DetectorConfig{Self: membership.Peer{Incarnation: incarnation}, Peers: peers, Tolerance: time.Second, Grace: 3 * time.Second}, 0)
}

// detectorScript runs a detector through a script whose times are in milliseconds. Between the lines of the script, it
// calls Check on schedule. Peers that are listed in a "beats" line send a heartbeat at each interval.
type detectorScript struct {
	t     *testing.T
	j     *Detector
	at    time.Duration
	beats map[uint32]uint64
	log   strings.Builder
}

func (b *detectorScript) logEvents(events []Event) {
	for _, e := range events {
		switch e := e.(type) {
		case Stalled:
			fmt.Fprintf(&b.log, "%d stalled\n", b.at.Milliseconds())
		case Up:
			fmt.Fprintf(&b.log, "%d up %s\n", b.at.Milliseconds(), e.Peer)
		case Down:
			fmt.Fprintf(&b.log, "%d down %s\n", b.at.Milliseconds(), e.Peer)
		}
	}
}

// hear delivers a heartbeat that acknowledges the heartbeat sent at the time acked.
func (b *detectorScript) hear(id uint32, inc, hears uint64, acked time.Duration) {
	if !b.j.acceptsIncarnation(id, inc, b.at) {
		fmt.Fprintf(&b.log, "%d refused %d/%d\n", b.at.Milliseconds(), id, inc)
		return
	}
	events, _ := b.j.ReceiveHeartbeat(membership.Peer{ID: id, Incarnation: inc}, Heartbeat{Hears: hears, Sent: b.at, Acked: acked}, b.at)
	b.logEvents(events)
}

// advance moves the clock forward, and calls Check whenever the detector requests it.
func (b *detectorScript) advance(to time.Duration) {
	for beat := b.at; b.at < to; {
		next := min(b.j.Next(b.at), to)
		if len(b.beats) > 0 {
			next = min(next, beat+b.j.interval)
		}
		b.at = next
		if b.at >= beat+b.j.interval {
			beat = b.at
			for id := uint32(1); id < 10; id++ {
				if inc := b.beats[id]; inc != 0 {
					b.hear(id, inc, b.j.self, b.at)
				}
			}
		}
		b.logEvents(b.j.Check(b.at))
	}
}

func (b *detectorScript) line(text string) {
	var at, acked int
	var verb string
	var p membership.Peer
	var hears uint64
	n, _ := fmt.Sscanf(text, "%d %s %d/%d %d %d", &at, &verb, &p.ID, &p.Incarnation, &hears, &acked)
	if n < 2 {
		b.t.Fatalf("cannot read %q", text)
	}
	if to := time.Duration(at) * time.Millisecond; verb == "asleep" {
		b.at = to // simulate a stall: nothing ran until now
		b.logEvents(b.j.Check(b.at))
	} else {
		b.advance(to)
	}
	switch verb {
	case "hear":
		ack := time.Duration(acked) * time.Millisecond
		if n < 6 {
			ack = b.at
		}
		b.hear(p.ID, p.Incarnation, hears, ack)
	case "says":
		fmt.Fprintf(&b.log, "%d says that it hears %d\n", b.at.Milliseconds(), b.j.NextHeartbeat(p.ID, b.at).Hears)
	case "beats":
		b.beats[p.ID] = p.Incarnation
	case "silent":
		delete(b.beats, p.ID)
	case "connect":
		b.logEvents(b.j.StreamConnected(p))
	case "ended":
		b.j.StreamClosed(p, b.at)
	case "refused":
		b.j.ConnectionRefused(p.ID, b.at)
	}
}

func TestDetector_Scripts(t *testing.T) {
	datadriven.RunTest(t, "testdata/detector.txt", func(t *testing.T, d *datadriven.TestData) string {
		b := &detectorScript{t: t, at: time.Millisecond, beats: map[uint32]uint64{}}
		b.j = testDetector(9, 1, 2)
		b.logEvents(b.j.Check(b.at))
		for _, line := range strings.Split(strings.TrimSpace(d.Input), "\n") {
			b.line(line)
		}
		return b.log.String()
	})
}

func TestDetector_OtherIncarnationDelaysLoss(t *testing.T) {
	for _, tc := range []struct{ name, script, want string }{
		{"newer", "900 hear 1/6 0", "1900 down 1/5"},
		{"older, possibly replayed", "900 hear 1/4 0", "900 refused 1/4\n1100 down 1/5"},
		{"older, after the daemon exited", "200 ended 1/5\n900 refused 1/5\n1500 hear 1/4 0", "2500 down 1/5"},
	} {
		b := &detectorScript{t: t, at: time.Millisecond}
		b.j = testDetector(9, 1)
		for line := range strings.SplitSeq("100 connect 1/5\n100 hear 1/5 9\n"+tc.script+"\n6000 wait", "\n") {
			b.line(line)
		}
		if got, want := b.log.String(), "100 up 1/5\n"+tc.want+"\n"; got != want {
			t.Errorf("%s: events = %q, want %q", tc.name, got, want)
		}
	}
}

// A single-node cluster reports no stall, because no other node can have taken over.
func TestDetector_IgnoresStallWithoutPeers(t *testing.T) {
	j := testDetector(9)
	j.Check(time.Second)
	if events := j.Check(time.Minute); len(events) > 0 {
		t.Errorf("Check() without peers = %v, want no event", events)
	}
	j.Add(2)
	if events := j.Check(2 * time.Minute); len(events) != 1 {
		t.Errorf("Check() with a peer = %v, want Stalled", events)
	}
}

// The suggested minimum token timeout is computed from the worst heartbeat delay that any node has measured.
func TestDetector_JitterSuggestsToken(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct{ own, told, want time.Duration }{
		{0, 0, 250 * ms},
		{50 * ms, 0, 250 * ms},
		{0, 70 * ms, 350 * ms},
		{300 * ms, 70 * ms, 1150 * ms}, // just beyond what the default token tolerates
	} {
		j := testDetector(9, 1)
		at := time.Second
		beat := func(after time.Duration) {
			at += after
			j.ReceiveHeartbeat(membership.Peer{ID: 1, Incarnation: 5}, Heartbeat{Hears: 9, Acked: at, Jitter: tc.told}, at)
		}
		beat(0)
		j.StreamConnected(membership.Peer{ID: 1, Incarnation: 5})
		beat(100 * ms)
		beat(200*ms + tc.own)
		beat(100 * ms)
		if got := j.Jitter(at); got.Token != tc.want || got.Worst != max(tc.own, tc.told) || got.Over != 300*ms+tc.own {
			t.Errorf("local delay %v, reported delay %v: Jitter() = %+v, want a token of %v", tc.own, tc.told, got, tc.want)
		}
	}
}

// A reordered or replayed heartbeat is ignored, because it may report that the peer does not hear this node yet.
func TestDetector_IgnoresReorderedHeartbeat(t *testing.T) {
	j := testDetector(7, 2)
	p := membership.Peer{ID: 2, Incarnation: 5}
	hear := func(hears uint64, sent time.Duration) []Event {
		events, _ := j.ReceiveHeartbeat(p, Heartbeat{Hears: hears, Sent: sent, Acked: 1}, 2*time.Second)
		return events
	}
	hear(7, 20)
	if events := j.StreamConnected(p); len(events) != 1 {
		t.Fatalf("after the stream connected: events = %v, want Up", events)
	}
	if events := hear(6, 10); len(events) != 0 {
		t.Errorf("after an old heartbeat: events = %v, want none", events)
	}
	if events := hear(6, 30); len(events) != 1 {
		t.Errorf("after a newer heartbeat: events = %v, want Down", events)
	}
}

func TestDetector_LateStreamNeedsFreshHeartbeat(t *testing.T) {
	const late = 5 * time.Second
	j, peer := testDetector(1, 2), membership.Peer{ID: 2, Incarnation: 7}
	j.ReceiveHeartbeat(peer, Heartbeat{Hears: 1, Sent: 1}, time.Millisecond)
	j.Check(late)
	if events := j.StreamConnected(peer); len(events) > 0 {
		t.Errorf("events of a stream after a long silence = %v, want none", events)
	}
	if events, _ := j.ReceiveHeartbeat(peer, Heartbeat{Hears: 1, Sent: late, Acked: late}, late); len(events) != 1 || events[0] != (Up{peer}) {
		t.Errorf("events of the next heartbeat = %v, want that the peer is up", events)
	}
}

// A peer that hears nothing, for example behind a firewall, is not a reason for a longer token.
func TestDetector_MissingAcknowledgementIsNoJitter(t *testing.T) {
	j, peer := testDetector(9, 1), membership.Peer{ID: 1, Incarnation: 5}
	j.ReceiveHeartbeat(peer, Heartbeat{Hears: 9, Acked: time.Second}, time.Second)
	j.StreamConnected(peer)
	at := time.Second
	for range 8 {
		at += 100 * time.Millisecond
		j.ReceiveHeartbeat(peer, Heartbeat{Hears: 9, Acked: time.Second}, at)
	}
	if got := j.Jitter(at).Worst; got != 0 {
		t.Errorf("without acknowledgements, the worst delay = %v, want 0", got)
	}
	if j.ReceiveHeartbeat(peer, Heartbeat{Hears: 9, Acked: at}, at); j.Jitter(at).Worst == 0 {
		t.Error("an acknowledgement that came late does not count")
	}
}
