package lease

import (
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
)

// withGrantors returns the lease terms of a five-node view with the given grantors.
func withGrantors(counter uint64, grantors ...uint32) membership.LeaseTerms {
	t := terms(counter, 5, 1, 2, 3, 4, 5)
	t.View.Grantors = grantors
	return t
}

func delegated(counter uint64, d time.Duration) Grant {
	g := grant(counter)
	g.QuorumFor = d
	return g
}

func delegable(counter uint64) Grant {
	g := grant(counter)
	g.Delegable = true
	return g
}

func TestHolder_DelegatedLease(t *testing.T) {
	for _, tc := range []struct {
		name string
		from uint32
		g    Grant
		want time.Duration // time left; 0 without a lease
	}{
		{"from a grantor", 2, delegated(5, 800*ms), 700 * ms},
		{"from a grantor without a quorum", 2, grant(5), 0},
		{"from another member", 3, delegated(5, 800*ms), 0},
		{"from a later view", 2, delegated(6, 800*ms), 0},
	} {
		h := holder(withGrantors(5, 2))
		h.Receive(peer(tc.from), tc.g, start-100*ms)
		h.Check(start, true)
		if got := h.Expiry() - start; got != tc.want || h.Held() != (tc.want > 0) {
			t.Errorf("%s: time left = %v, held = %v, want %v", tc.name, got, h.Held(), tc.want)
		}
	}
}

func TestHolder_DelegatesOnlyDelegableGrants(t *testing.T) {
	for _, tc := range []struct {
		name   string
		grants map[uint32]Grant
		want   time.Duration
	}{
		{"quorum of delegable grants", map[uint32]Grant{2: delegable(5), 3: delegable(5)}, 900 * ms},
		{"a grant from before this node was a grantor", map[uint32]Grant{2: delegable(5), 3: grant(4)}, 0},
		{"a lease from another grantor", map[uint32]Grant{2: delegated(5, token)}, 0},
	} {
		h := holder(withGrantors(5, 1, 2))
		for id, g := range tc.grants {
			h.Receive(peer(id), g, start-100*ms)
		}
		wantChange(t, h, start, Acquired)
		if got := h.Give(peer(4), start, start).QuorumFor; got != tc.want {
			t.Errorf("%s: QuorumFor = %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestHolder_DelegatesNothingAfterLosingItsLease(t *testing.T) {
	h := holder(withGrantors(5, 1))
	h.Receive(peer(2), delegable(5), start)
	h.Receive(peer(3), delegable(5), start)
	wantChange(t, h, start, Acquired)
	if got := h.Check(start+ms, false); got != Lost {
		t.Fatalf("Check of an unresponsive node = %v, want Lost", got)
	}
	if got := h.Give(peer(4), start, start+ms).QuorumFor; got != 0 {
		t.Errorf("QuorumFor = %v, want 0", got)
	}
}

func TestHolder_GrantToExcludedGrantorAppliesToAllNodes(t *testing.T) {
	h := holder(withGrantors(5, 2, 3))
	h.Give(peer(2), start-200*ms, start)
	h.Give(peer(3), start, start)
	h.SetTerms(terms(6, 5, 1, 3, 4), start)
	if got := h.Given(start)[0]; got != 800*ms {
		t.Errorf("time left for every node = %v, want the 800ms of the excluded grantor", got)
	}
}

func TestHolder_NeedsHeartbeats(t *testing.T) {
	h := holder(withGrantors(5, 2))
	h.Receive(peer(2), delegated(5, token), start)
	wantChange(t, h, start, Acquired)
	for _, tc := range []struct {
		name  string
		peer  membership.Peer
		after time.Duration
		want  bool
	}{
		{"grantor", peer(2), 0, true},
		{"member", peer(3), 400 * ms, false},
		{"restarted member", membership.Peer{ID: 3, Incarnation: 8}, 0, true},
		{"member while the grantors are silent", peer(3), 500 * ms, true},
	} {
		if got := h.NeedsHeartbeats(tc.peer, start+tc.after); got != tc.want {
			t.Errorf("%s: NeedsHeartbeats() = %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestHolder_FallsBackIfFirstLeaseIsNotDelegated(t *testing.T) {
	h := New(1, token, 0)
	h.SetTerms(withGrantors(5, 2), start)
	for after, want := range map[time.Duration]bool{400 * ms: false, 500 * ms: true} {
		if got := h.NeedsHeartbeats(peer(3), start+after); got != want {
			t.Errorf("NeedsHeartbeats() %v after the first view = %v, want %v", after, got, want)
		}
	}
}
