package link

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// A key mismatch is reported only if it persists. A silent peer, or a key change in progress, is not reported.
func TestMesh_ReportsPersistentKeyMismatch(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	m.start -= time.Minute
	remote, seq := membership.Peer{ID: 2, Incarnation: 7}, uint64(0)
	receive := func(key string, ago time.Duration) {
		seq++
		h := header{from: remote, to: 1, seq: seq}
		m.handleDatagramLocked(0, new(datagramBuffers).seal(keyring{[]byte(key), "alpha"}.ciphersFor(remote), h, heartbeat{sent: seq}.append(nil)), m.now()-ago)
	}
	for _, c := range []struct {
		what string
		key  string
		ago  time.Duration
		want []uint32
	}{
		{"one datagram", "guess", 30 * time.Second, nil},
		{"another one long after", "guess", 3 * time.Second, nil},
		{"continuing datagrams", "guess", 1500 * time.Millisecond, nil},
		{"for longer than a key change takes", "guess", 0, []uint32{2}},
		{"a valid datagram", "secret", 0, nil},
		{"one invalid datagram after that", "guess", 0, nil},
	} {
		receive(c.key, c.ago)
		if got := m.KeyMismatches(); !slices.Equal(got, c.want) {
			t.Errorf("%s: peers with another key = %v, want %v", c.what, got, c.want)
		}
	}
}
