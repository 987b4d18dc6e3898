package link

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"testing"

	"gpcs/internal/cluster/membership"
)

func TestMesh_CorosyncSender(t *testing.T) {
	decode := func(text string) []byte {
		b, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	signed := func(key string) []byte {
		body, mac := bytes.Repeat([]byte{0xa5}, 48), hmac.New(sha256.New, []byte(key))
		mac.Write(body)
		return mac.Sum(body)
	}
	// sealed returns a datagram of gpcs that has the size of an encrypted ping.
	sealed := func(key string, version byte) []byte {
		from := membership.Peer{ID: 2, Incarnation: 7}
		b := new(datagramBuffers).seal(keyring{[]byte(key), "c"}.ciphersFor(from), header{from: from, to: 1}, make([]byte, 80-headerSize-16))
		b[0] = version
		return b
	}
	const linkPort, peer = 5405, "127.0.0.2:5405"
	ping := decode("0181000200000039050000000000005cfd272b00000000000001")
	for _, tc := range []struct {
		name, from string
		packet     []byte
		// The results for a peer that has never sent a heartbeat, and for one that has.
		unknown, known bool
	}{
		{"knet without encryption", peer, ping, true, true},
		{"the second link", "127.0.1.2:5406", ping, true, true},
		{"knet with the cluster key", peer, signed("key"), true, true},
		{"knet with another key", peer, signed("other"), true, false},
		{"udpu", "127.0.0.2:43266", decode("70c003020002000000b35d4abb02000000020000000500000000000000"), true, true},
		{"Corosync 2", "127.0.0.2:43266", append(decode("fefe0000"), make([]byte, 60)...), true, true},

		{"a host outside the node list", "127.0.0.9:5405", ping, false, false},
		{"a ping of another node ID", peer, decode("0181000700000039050000000000005cfd272b00000000000001"), false, false},
		{"gpcs with another key", peer, sealed("other", datagramVersion), false, false},
		{"gpcs of a later release", peer, sealed("key", 9), false, false},
		{"an empty probe of a port scan", peer, nil, false, false},
		{"a scan with the size of a ping", "127.0.0.2:40000", signed("other"), false, false},
		{"a scan from the link's port", peer, bytes.Repeat([]byte("x"), 100), false, false},
	} {
		m, _ := twoLinks(t)
		p := m.peers[2]
		m.resolve(t.Context(), p)
		for spokeGpcs, want := range map[bool]bool{false: tc.unknown, true: tc.known} {
			p.spokeGpcs.Store(spokeGpcs)
			p.corosyncAt.Store(0)
			if got := m.corosyncSender(tc.packet, netip.MustParseAddrPort(tc.from), linkPort, true); (got == p) != want {
				t.Errorf("%s, after heartbeats = %t: recognized as Corosync = %t, want %t", tc.name, spokeGpcs, got == p, want)
			}
		}
	}
}
