package link

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	mrand "math/rand/v2"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// fuzzMesh returns the mesh of node 1 of two, bound to an otherwise unused loopback port. Events from the mesh are
// counted in *delivered and discarded.
func fuzzMesh(f *testing.F) (m *Mesh, remote membership.Peer, delivered *int) {
	f.Helper()
	delivered = new(int)
	remote = membership.Peer{ID: 2, Incarnation: 7}
	m, err := New(Options{
		Self: membership.Peer{ID: 1, Incarnation: 5}, Cluster: "fuzz", Tolerance: time.Second, Change: Change{Key: []byte("key"), Grace: time.Second,
			Nodes: []Node{{ID: 1, Name: "a", Addresses: []string{"127.0.0.1"}}, {ID: 2, Name: "b", Addresses: []string{"127.0.0.2"}}},
			Ports: []int{20000 + mrand.IntN(12000)}},
		Log:     slog.New(slog.NewTextHandler(io.Discard, nil)),
		Deliver: func(Event) { *delivered++ },
	})
	if err != nil {
		f.Skip("NOT RUN: no socket on the loopback address: ", err)
	}
	f.Cleanup(m.Close)
	return m, remote, delivered
}

// A datagram that was not sealed with the cluster key has no effect, whatever it contains.
func FuzzDatagram(f *testing.F) {
	m, remote, delivered := fuzzMesh(f)
	h := header{from: remote, to: 1, seq: 1}
	other := keyring{[]byte("another key"), "fuzz"}
	f.Add(new(datagramBuffers).seal(other.ciphersFor(remote), h, heartbeat{sent: 1, hears: 5}.append(nil)))
	f.Add(h.append(nil))
	f.Add([]byte{datagramVersion})
	f.Fuzz(func(t *testing.T, data []byte) {
		m.handleDatagramLocked(0, data, m.now())
		if *delivered != 0 || m.detector.LastHeard(2) != 0 || m.peers[2].inc != 0 {
			t.Errorf("an unauthenticated datagram was accepted: %x", data)
		}
	})
}

// An authenticated datagram with an arbitrary body must not cause a panic or impossible link measurements.
func FuzzSealedBody(f *testing.F) {
	m, remote, _ := fuzzMesh(f)
	aead := m.keys.ciphersFor(remote)
	seq := uint64(0)
	f.Add(heartbeat{sent: 1, hears: 5, echo: 1, held: 1}.append(nil))
	f.Add([]byte{kindProbeQuery, 0, 0, 0, 0, 0, 0, 0, 1, 'x'})
	f.Add([]byte{kindHeartbeat})
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, body []byte) {
		seq++
		m.handleDatagramLocked(0, new(datagramBuffers).seal(aead, header{from: remote, to: 1, seq: seq}, body), m.now())
		now := m.now()
		if p := &m.peers[2].paths[0]; p.heard > now || p.acked > now || p.rtt < 0 {
			t.Errorf("path has heard %v, acked %v, rtt %v at time %v, want no future time and no negative rtt", p.heard, p.acked, p.rtt, now)
		}
	})
}

// A frame is read completely or not at all. Its declared length causes no large allocation before the bytes have
// arrived.
func FuzzFrame(f *testing.F) {
	var whole bytes.Buffer
	if err := writeFrame(&whole, []byte("frame")); err != nil {
		f.Fatal(err)
	}
	f.Add(whole.Bytes())
	f.Add([]byte{0x0f, 0xff, 0xff, 0xff, 1})
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		frame, err := readFrame(bytes.NewReader(data), maxFrame)
		if err == nil && !bytes.Equal(frame, data[4:4+len(frame)]) {
			t.Errorf("%x was read as %x", data, frame)
		}
		if cap(frame) > 2*len(data)+frameStep {
			t.Errorf("allocated %d bytes for an input of %d bytes", cap(frame), len(data))
		}
	})
}

// Arbitrary frames from an authenticated peer must not cause a panic.
func FuzzPeerFrame(f *testing.F) {
	m, remote, _ := fuzzMesh(f)
	p := m.peers[2]
	near, _ := tcpPair(f)
	m.installStream(p, near, greeting{From: remote}, route{link: -1})
	s := p.stream
	f.Cleanup(func() { s.close(); m.group.Wait() })
	f.Add([]byte{frameSeen, 0, 0, 0, 0, 0, 0, 0, 1})
	f.Add([]byte{frameApp, 0, 0, 0, 0, 0, 0, 0, 1, 2, 'o', 'p', 'x'})
	f.Add([]byte{frameApp, 0, 0, 0, 0, 0, 0, 0, 2, 255, 'o'})
	f.Add([]byte{frameMessage})
	f.Fuzz(func(_ *testing.T, frame []byte) {
		if len(frame) == 0 {
			return // Mesh.receive rejects empty frames
		}
		m.handleFrame(p, s, frame)
	})
}

// A greeting is parsed before its sender is authenticated, so arbitrary input must be safe and must not be accepted as
// proof of the cluster key.
func FuzzGreeting(f *testing.F) {
	data, err := json.Marshal(greeting{From: membership.Peer{ID: 2, Incarnation: 7}, To: 1, Purpose: purposePeer, Proof: []byte("proof")})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(`{"from":{"id":-1},"to":1e99}`))
	ring := keyring{[]byte("key"), "fuzz"}
	f.Fuzz(func(t *testing.T, data []byte) {
		g, err := parseGreeting(data)
		if err == nil && g.verify(ring, []byte("exporter"), "dialler", 1) {
			t.Errorf("greeting %q was accepted as a proof of the key", data)
		}
	})
}
