package link

import (
	"bufio"
	"encoding/binary"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// Work that runs for each message or tick must not use the lock that the heartbeat thread needs.
func TestMesh_FrequentCallsAvoidTheLock(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	remote := membership.Peer{ID: 2, Incarnation: 7}
	p, terms := m.peers[remote.ID], membership.LeaseTerms{View: &membership.View{}, Tolerance: time.Second}
	near, far := tcpPair(t)
	m.installStream(p, near, greeting{From: remote}, route{link: -1})
	m.SetLeaseTerms(terms)
	s := p.app.stream.Load()
	calls := []struct {
		name string
		call func()
	}{
		{"Send", func() {
			m.Send(remote, []byte("x"))
			if frame, err := readFrame(bufio.NewReader(far), maxFrame); err != nil || string(frame[1:]) != "x" {
				t.Errorf("the peer received %q, %v, want the message", frame, err)
			}
		}},
		{"an App frame", func() { m.handleFrame(p, s, append(binary.BigEndian.AppendUint64([]byte{frameApp}, 1), 0)) }},
		{"a confirmation", func() { m.handleFrame(p, s, binary.BigEndian.AppendUint64([]byte{frameSeen}, 1)) }},
		{"SetLeaseTerms without a change", func() { m.SetLeaseTerms(terms) }},
		{"a tick", func() { m.UntilBeat(m.Tolerance()); m.Beats(time.Second); m.LoopRan(time.Second) }},
		{"Forget", func() { m.Forget(remote.ID) }},
		{"a Down event", func() { m.deliver([]Event{Down{remote}}) }},
	}
	m.mu.Lock()
	for _, c := range calls {
		done := make(chan struct{})
		go func() { c.call(); close(done) }()
		select {
		case <-done:
		case <-time.After(30 * time.Second):
			t.Fatalf("%s waits for the mesh's lock", c.name)
		}
	}
	m.mu.Unlock()
	m.group.Wait() // the Down event has ended the stream
}

func TestSetLeaseTerms_AppliesEveryChange(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	for _, tolerance := range []time.Duration{time.Minute, time.Minute, time.Second, time.Minute} {
		if m.SetLeaseTerms(membership.LeaseTerms{Tolerance: tolerance}); m.Tolerance() != tolerance {
			t.Errorf("Tolerance() = %v, want %v", m.Tolerance(), tolerance)
		}
	}
}
