package link

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

func TestMesh_ReportsOnlyAuthenticDatagramsWithOtherNodeIDs(t *testing.T) {
	m := testMesh(t, 1, "secret", "alpha", nil)
	now := time.Second
	for i, c := range []struct {
		what         string
		key, cluster string
		from, to     uint32
		after        time.Duration
		want         bool
	}{
		{"another ID for this node", "secret", "alpha", 2, 11, 0, true},
		{"the same again at once", "secret", "alpha", 2, 11, otherNodeIDsInterval / 2, false},
		{"an unknown sender", "secret", "alpha", 12, 1, time.Second, true},
		{"another key", "guess", "alpha", 2, 11, time.Second, false},
		{"another cluster", "secret", "beta", 12, 1, time.Second, false},
		{"the configured IDs", "secret", "alpha", 2, 1, time.Second, false},
	} {
		now += c.after
		h := header{from: membership.Peer{ID: c.from, Incarnation: 7}, to: c.to, seq: uint64(i + 1)}
		ciphers := keyring{[]byte(c.key), c.cluster}.ciphersFor(h.from)
		events := m.handleDatagramLocked(0, new(datagramBuffers).seal(ciphers, h, heartbeat{sent: h.seq}.append(nil)), now)
		if got := slices.Contains(events, Event(OtherNodeIDs{})); got != c.want {
			t.Errorf("%s: events = %v, want OtherNodeIDs = %t", c.what, events, c.want)
		}
		if _, wasHeard := m.Silence(2); wasHeard && c.to != 1 {
			t.Errorf("%s: the datagram counts as a heartbeat", c.what)
		}
	}
}
