package lease

import (
	"log/slog"
	"testing"
	"time"

	"gpcs/internal/base/invariant"
)

// asInProduction makes violations return instead of panicking, and expects some by the end of the test.
func asInProduction(t *testing.T) {
	before := invariant.Violations()
	restore := invariant.LogTo(slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if invariant.Violations() == before {
			t.Error("no violation was reported")
		}
		restore()
	})
}

func TestHolder_RefusesToBeginLeaseWithoutQuorum(t *testing.T) {
	asInProduction(t)
	minority := terms(5, 3, 1)
	minority.View.Quorum.Quorate = false
	h := holder(minority)
	h.grantedUntil = start + 500*ms // a bug has left this behind
	wantChange(t, h, start, Unchanged)
	if h.Held() || h.Expiry() > start {
		t.Errorf("Held() = %v and Expiry() = %v, want no lease", h.Held(), h.Expiry())
	}

	h.SetTerms(terms(6, 3, 1, 2), start)
	wantChange(t, h, start, Unchanged) // the refused time must not count in the next view either
	h.Receive(peer(2), grant(6), start)
	wantChange(t, h, start, Acquired)
}

func TestHolder_CutsRenewalToWhatWasGranted(t *testing.T) {
	for _, tc := range []struct {
		name           string
		grant2, device time.Duration // time left on node 2's grant and on the quorum device's vote
		grantedBefore  time.Duration
		want           time.Duration
	}{
		{name: "nothing is granted"},
		{name: "a member's grant", grant2: 700 * ms, want: 700 * ms},
		{name: "the quorum device's vote", grant2: 200 * ms, device: 400 * ms, want: 400 * ms},
		{name: "the lease from an earlier view", grantedBefore: 300 * ms, want: 300 * ms},
	} {
		t.Run(tc.name, func(t *testing.T) {
			asInProduction(t)
			pair := terms(5, 2, 1, 2)
			pair.Votes.DeviceVotes = 1
			h := holder(pair)
			h.Receive(peer(2), Grant{Ballot: ballot(5), For: tc.grant2}, start)
			h.SetDeviceVote(start+tc.device, start)
			h.grantedUntil = start + tolerance // as if renew had computed this
			got := h.checkRenewal(h.grantedUntil, start+tc.grantedBefore, start) - start
			if got != tc.want || h.grantedUntil > start+tc.want {
				t.Errorf("time left = %v, of which %v outlasts the view; want %v", got, h.grantedUntil-start, tc.want)
			}
		})
	}
}
