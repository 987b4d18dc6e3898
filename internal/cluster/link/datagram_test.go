package link

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
)

func TestDatagram_OpensOnlyWithItsKey(t *testing.T) {
	from := membership.Peer{ID: 3, Incarnation: 77}
	key := keyring{[]byte("authkey"), "alpha"}
	h := header{from: from, to: 4, link: 1, seq: 9}
	sealed := new(datagramBuffers).seal(key.ciphersFor(from), h, []byte("body"))
	got, err := parseHeader(sealed)
	if err != nil || got != h {
		t.Fatalf("parseHeader() = %+v, %v, want %+v", got, err, h)
	}
	if body, err := new(datagramBuffers).open(key.ciphersFor(from), h, sealed); err != nil || string(body) != "body" {
		t.Fatalf("open() = %q, %v, want the sealed body", body, err)
	}
	for name, other := range map[string]keyring{
		"another key":     {[]byte("authkez"), "alpha"},
		"another cluster": {[]byte("authkey"), "beta"},
	} {
		if _, err := new(datagramBuffers).open(other.ciphersFor(from), h, sealed); err == nil {
			t.Errorf("open() with %s succeeded, want an error", name)
		}
	}
	for i := range sealed {
		bad := bytes.Clone(sealed)
		bad[i] ^= 1
		h, err := parseHeader(bad)
		if err != nil {
			continue
		}
		if _, err := new(datagramBuffers).open(key.ciphersFor(h.from), h, bad); err == nil {
			t.Errorf("open() with byte %d changed succeeded, want an error", i)
		}
	}
	if _, err := parseHeader(sealed[:headerSize-1]); err == nil {
		t.Error("parseHeader() of a truncated datagram succeeded, want an error")
	}
}

// No sequence number is accepted twice. A number that is not older than the window is accepted the first time.
func TestReplayWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w ReplayWindow
		taken := map[uint64]bool{}
		for range rapid.IntRange(1, 200).Draw(t, "n") {
			seq := rapid.Uint64Range(1, 150).Draw(t, "seq")
			old := w.highest >= 64 && seq <= w.highest-64
			got := w.Accept(seq)
			if want := !taken[seq] && !old; got != want {
				t.Fatalf("%d after %d: accepted %v, want %v", seq, w.highest, got, want)
			}
			taken[seq] = taken[seq] || got
		}
	})
}

func TestHeartbeat_RoundTrip(t *testing.T) {
	h := heartbeat{1, 2, 3, 4, 5, time.Second,
		lease.Grant{Supported: true, Ballot: membership.Ballot{Counter: 1<<40 + 7, Node: 3}, For: time.Second, DeviceFor: time.Millisecond,
			QuorumFor: 2 * time.Millisecond, Delegable: true}, true, true}
	if got, err := parseHeartbeat(h.append(nil)); err != nil || !reflect.DeepEqual(got, h) {
		t.Errorf("parseHeartbeat() = %+v, %v, want %+v", got, err, h)
	}
	// Heartbeats of older releases are a prefix of the current format.
	level4 := append(h.append(nil)[:49+8*minGrantWords], bothCiphersMarker)
	h.grant.QuorumFor, h.grant.Delegable, h.relaxed, h.postpones = 0, false, false, false
	if got, err := parseHeartbeat(level4); err != nil || got != h {
		t.Errorf("heartbeat of feature level 4 = %+v, %v, want %+v", got, err, h)
	}
	h.grant = lease.Grant{}
	silences := bytes.Repeat([]byte{0, 0, 0, 7, 0, 0, 1, 0}, grantWords) // as release cd97f134 sends them
	if got, err := parseHeartbeat(append(h.append(nil)[:49], silences...)); err != nil || got != h {
		t.Errorf("heartbeat of cd97f134 = %+v, %v, want %+v", got, err, h)
	}
	h.jitter = 0
	if got, err := parseHeartbeat(h.append(nil)[:41]); err != nil || !reflect.DeepEqual(got, h) {
		t.Errorf("heartbeat without jitter = %+v, %v, want %+v", got, err, h)
	}
	h.acked = h.echo
	if got, err := parseHeartbeat(h.append(nil)[:33]); err != nil || !reflect.DeepEqual(got, h) {
		t.Errorf("heartbeat without acked = %+v, %v, want %+v", got, err, h)
	}
	if _, err := parseHeartbeat(h.append(nil)[:20]); err == nil {
		t.Error("parseHeartbeat() of a truncated heartbeat succeeded, want an error")
	}
}

// The nonce holds only 24 bits of the receiver's id, and all receivers share the sender's key.
func TestTransmit_NoncesDifferForSimilarNodeIDs(t *testing.T) {
	m, _ := twoLinks(t)
	change := m.opt.Change
	change.Nodes = append(change.Nodes[:2:2], Node{ID: 2 + 1<<24, Addresses: []string{"127.0.0.3"}})
	if err := m.Configure(change); err != nil {
		t.Fatal(err)
	}
	receivers := map[[12]byte]uint32{}
	for _, p := range m.peers {
		m.resolve(t.Context(), p)
		for range 3 {
			m.transmit(p, 0, []byte("body"))
			h, err := parseHeader(m.buffers.sealed)
			if err != nil || h.to != p.ID {
				t.Fatalf("header = %+v, %v, want a datagram to node %d", h, err, p.ID)
			}
			if other, used := receivers[h.nonce()]; used {
				t.Errorf("nonce %x is used for nodes %d and %d", h.nonce(), other, p.ID)
			}
			receivers[h.nonce()] = p.ID
		}
	}
}
