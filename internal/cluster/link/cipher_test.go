package link

import (
	"testing"
)

// A datagram that is sealed with the approved cipher opens only with that cipher.
func TestDatagram_ApprovedCipher(t *testing.T) {
	h := header{to: 4, seq: 9, approved: true}
	h.from.ID = 3
	keys := keyring{[]byte("authkey"), "alpha"}.ciphersFor(h.from)
	sealed := new(datagramBuffers).seal(keys, h, []byte("body"))
	got, err := parseHeader(sealed)
	if err != nil || got != h {
		t.Fatalf("parseHeader() = %+v, %v, want %+v", got, err, h)
	}
	if body, err := new(datagramBuffers).open(keys, got, sealed); err != nil || string(body) != "body" {
		t.Errorf("open() = %q, %v, want the sealed body", body, err)
	}
	sealed[0], got.approved = datagramVersion, false
	if _, err := new(datagramBuffers).open(keys, got, sealed); err == nil {
		t.Error("open() with the wrong cipher succeeded, want an error")
	}
	keys.standard = nil
	if new(datagramBuffers).seal(keys, got, nil) != nil {
		t.Error("seal() with a disallowed cipher returned a datagram, want nil")
	}
}

func TestMesh_UsesApprovedCipherIfEitherHostNeedsIt(t *testing.T) {
	for _, tc := range []struct{ fips, peerApproved bool }{{false, false}, {true, false}, {false, true}, {true, true}} {
		m, remote := twoLinks(t)
		m.opt.FIPS = tc.fips
		m.resolve(t.Context(), m.peers[2])
		h := header{from: remote, to: 1, seq: 1, approved: tc.peerApproved}
		m.handleDatagramLocked(0, new(datagramBuffers).seal(m.keys.ciphersFor(remote), h, heartbeat{sent: 1}.append(nil)), m.now())
		if got, err := parseHeader(m.sealLocked(m.peers[2], 0, []byte{kindHeartbeat})); err != nil || got.approved != (tc.fips || tc.peerApproved) {
			t.Errorf("%+v: sent %+v, %v", tc, got, err)
		}
	}
}
