package lease

import (
	"log/slog"
	"testing"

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
