package link

import (
	"bytes"
	"encoding/hex"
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
	h := heartbeat{1, 2, 3, 4, 5, time.Second, 8 * time.Second,
		lease.Grant{Ballot: membership.Ballot{Counter: 1<<40 + 7, Node: 3}, For: time.Second, DeviceFor: time.Millisecond}}
	if got, err := parseHeartbeat(h.append(nil)); err != nil || got != h {
		t.Errorf("parseHeartbeat() = %+v, %v, want %+v", got, err, h)
	}
	if _, err := parseHeartbeat(h.append(nil)[:20]); err == nil {
		t.Error("parseHeartbeat() of a truncated heartbeat succeeded, want an error")
	}
}

// The previous release must understand the heartbeats. An unsupported release must be heard, but grants no lease.
func TestHeartbeat_ReleasedFormats(t *testing.T) {
	const common = "010000000000000001000000000000000200000000000000030000000000000004000000000000000500000000000f4240" +
		"00000000000001000000000000000007000000000000000300000000001e848000000000000003e800000000000000000000000000000000"
	full := heartbeat{1, 2, 3, 4, 5, time.Second, 2 * time.Second,
		lease.Grant{Ballot: membership.Ballot{Counter: 1<<40 + 7, Node: 3}, For: 2 * time.Second, DeviceFor: time.Millisecond}}
	for text, want := range map[string]heartbeat{
		common + "00000000001e848001": full,                                            // release 0.3
		common + "01":                 {sent: 1, hears: 2, echo: 3, held: 4, acked: 5}, // release 0.2
	} {
		released, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := parseHeartbeat(released); err != nil || got != want {
			t.Errorf("parseHeartbeat(%s) = %+v, %v, want %+v", text, got, err, want)
		}
	}
	if got, want := hex.EncodeToString(full.append(nil)), common+"00000000001e8480"; got != want {
		t.Errorf("append() = %s, want %s", got, want)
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
