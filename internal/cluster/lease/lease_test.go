package lease

import (
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

const (
	ms        = time.Millisecond
	tolerance = time.Second
	start     = 10 * time.Second
)

func peer(id uint32) membership.Peer { return membership.Peer{ID: id, Incarnation: 7} }

func ballot(counter uint64) membership.Ballot { return membership.Ballot{Counter: counter, Node: 1} }

// terms returns the lease terms of a quorate view of the given members in a cluster of n nodes.
func terms(counter uint64, n uint32, members ...uint32) membership.LeaseTerms {
	t := membership.LeaseTerms{
		View:  &membership.View{Ballot: ballot(counter), Quorum: quorum.Outcome{Quorate: true}},
		Votes: quorum.Config{Votes: map[uint32]int{}},
	}
	for id := range n {
		t.Votes.Votes[id+1] = 1
	}
	for _, id := range members {
		t.View.Members = append(t.View.Members, peer(id))
	}
	return t
}

func grant(counter uint64) Grant { return Grant{Ballot: ballot(counter), For: tolerance} }

func holder(t membership.LeaseTerms) *Holder {
	h := New(1, tolerance, tolerance, time.Second)
	h.SetTerms(t, start)
	return h
}

func wantChange(t *testing.T, h *Holder, now time.Duration, want Change) {
	t.Helper()
	if got := h.Check(now, true); got != want {
		t.Fatalf("Check(%v) = %v, want %v", now, got, want)
	}
}

func TestHolder_ExpiryFollowsTheQuorum(t *testing.T) {
	withDevice := func(t *membership.LeaseTerms) { t.Votes.DeviceVotes = 1 }
	for _, tc := range []struct {
		name   string
		nodes  uint32
		change func(*membership.LeaseTerms)
		events func(*Holder)
		want   time.Duration // time left; 0 if there is no lease
	}{
		{"no grant", 3, nil, func(*Holder) {}, 0},
		{"newest of two grants", 3, nil, func(h *Holder) {
			h.Receive(peer(2), grant(5), start-300*ms)
			h.Receive(peer(3), grant(5), start-100*ms)
		}, 900 * ms},
		{"five nodes need two grants", 5, nil, func(h *Holder) {
			h.Receive(peer(2), grant(5), start-300*ms)
			h.Receive(peer(3), grant(5), start-100*ms)
		}, 700 * ms},
		{"grant of an earlier view", 3, nil, func(h *Holder) { h.Receive(peer(2), grant(4), start) }, tolerance},
		{"grant of a later view", 3, nil, func(h *Holder) { h.Receive(peer(2), grant(6), start) }, 0},
		{"grant of a later view keeps the earlier one", 3, nil, func(h *Holder) {
			h.Receive(peer(2), grant(5), start-100*ms)
			h.Receive(peer(2), grant(6), start)
		}, 900 * ms},
		{"grant of a view that is installed later", 3, nil, func(h *Holder) {
			h.Receive(peer(2), grant(6), start)
			h.SetTerms(terms(6, 3, 1, 2), start)
		}, tolerance},
		{"heartbeat without a grant", 3, nil, func(h *Holder) { h.Receive(peer(2), Grant{}, start) }, 0},
		{"other incarnation", 3, nil, func(h *Holder) { h.Receive(membership.Peer{ID: 2, Incarnation: 8}, grant(5), start) }, 0},
		{"peer has a shorter tolerance", 3, nil, func(h *Holder) {
			h.Receive(peer(2), Grant{Ballot: ballot(5), For: 400 * ms}, start)
		}, 400 * ms},
		{"peer has a longer tolerance", 3, nil, func(h *Holder) { h.Receive(peer(2), Grant{Ballot: ballot(5), For: time.Minute}, start) }, tolerance},
		{"tolerance is lowered", 3, nil, func(h *Holder) {
			h.Receive(peer(2), grant(5), start)
			h.SetTolerance(400*ms, start)
		}, 400 * ms},
		{"tolerance is raised after the heartbeat was sent", 3, nil, func(h *Holder) {
			h.SetTolerance(time.Minute, start)
			h.Receive(peer(2), Grant{Ballot: ballot(5), For: time.Minute}, start-100*ms)
		}, 900 * ms},
		{"view without quorum", 3, func(t *membership.LeaseTerms) { t.View.Quorum.Quorate = false }, func(h *Holder) { h.Receive(peer(2), grant(5), start) }, 0},
		{"two_node", 2, func(t *membership.LeaseTerms) { t.Votes.TwoNode = true }, func(*Holder) {}, tolerance},
		{"device vote", 2, withDevice, func(h *Holder) { h.SetDeviceVote(start+600*ms, start) }, 600 * ms},
		{"long device vote", 2, withDevice, func(h *Holder) { h.SetDeviceVote(start+time.Minute, start) }, tolerance},
		{"device vote of a member", 4, withDevice, func(h *Holder) {
			h.Receive(peer(2), Grant{Ballot: ballot(5), For: tolerance, DeviceFor: 500 * ms}, start-100*ms)
		}, 400 * ms},
	} {
		t.Run(tc.name, func(t *testing.T) {
			terms := terms(5, tc.nodes, []uint32{1, 2, 3, 4, 5}[:tc.nodes]...)
			if tc.change != nil {
				tc.change(&terms)
			}
			h := holder(terms)
			tc.events(h)
			h.Check(start, true)
			if got := max(h.Expiry()-start, 0); got != tc.want || h.Held() != (tc.want > 0) {
				t.Errorf("time left = %v, Held() = %v, want %v", got, h.Held(), tc.want)
			}
		})
	}
}

func TestHolder_LostLeaseNeedsANewView(t *testing.T) {
	h := holder(terms(5, 3, 1, 2, 3))
	h.Receive(peer(2), grant(5), start-100*ms)
	wantChange(t, h, start, Acquired)
	wantChange(t, h, start+899*ms, Unchanged)
	wantChange(t, h, start+900*ms, Lost)
	h.Receive(peer(2), grant(5), start+900*ms)
	wantChange(t, h, start+950*ms, Unchanged)
	h.SetTerms(terms(6, 3, 1, 2), start+tolerance)
	wantChange(t, h, start+tolerance, Acquired)
}

func TestHolder_EndsLease(t *testing.T) {
	alone := func(n uint32) *Holder {
		terms := terms(5, n, 1)
		terms.Votes.TwoNode = n == 2
		h := holder(terms)
		wantChange(t, h, start, Acquired)
		return h
	}
	t.Run("after a stall", func(t *testing.T) { wantChange(t, alone(2), start+tolerance, Lost) })
	t.Run("not after a stall of the only node", func(t *testing.T) { wantChange(t, alone(1), start+tolerance, Unchanged) })
	t.Run("if the loop hangs", func(t *testing.T) {
		if got := alone(2).Check(start+ms, false); got != Lost {
			t.Errorf("Check(unresponsive) = %v, want Lost", got)
		}
	})
	t.Run("if the device withdraws its vote", func(t *testing.T) {
		terms := terms(5, 2, 1)
		terms.Votes.DeviceVotes = 1
		h := holder(terms)
		h.SetDeviceVote(start+time.Minute, start)
		wantChange(t, h, start, Acquired)
		if !h.SetDeviceVote(start, start) {
			t.Error("SetDeviceVote() = false, want an urgent check")
		}
		wantChange(t, h, start+ms, Lost)
	})
	t.Run("if a quorate view yields no grant", func(t *testing.T) {
		h := holder(terms(5, 3, 1, 2))
		wantChange(t, h, start+tolerance-ms, Unchanged)
		wantChange(t, h, start+tolerance, Lost)
	})
	t.Run("of an earlier daemon on time", func(t *testing.T) {
		h := New(1, tolerance, tolerance, start)
		h.Inherit(start+300*ms, start)
		wantChange(t, h, start+299*ms, Unchanged)
		wantChange(t, h, start+300*ms, Lost)
	})
}

// A node whose clock has stopped during a pause still counts the grants from before. Its lease ends at once if it
// learns that it is excluded, and otherwise within one tolerance.
func TestHolder_EndsLeaseAfterPauseWithStoppedClock(t *testing.T) {
	for _, isRevoked := range []bool{true, false} {
		terms := terms(5, 3, 1, 2, 3)
		h := holder(terms)
		h.Receive(peer(2), grant(5), start)
		wantChange(t, h, start, Acquired)
		terms.Revoked = isRevoked
		if urgent := h.SetTerms(terms, start); urgent != isRevoked {
			t.Errorf("SetTerms(Revoked: %v) = %v, want an urgent check only if revoked", isRevoked, urgent)
		}
		if isRevoked {
			wantChange(t, h, start+ms, Lost)
			continue
		}
		wantChange(t, h, start+tolerance-ms, Unchanged)
		wantChange(t, h, start+tolerance, Lost)
	}
}

func TestHolder_RefusedDeviceVoteOverridesThatOfAMember(t *testing.T) {
	half := terms(5, 4, 1, 2)
	half.Votes.DeviceVotes = 1
	h := holder(half)
	h.Receive(peer(2), Grant{Ballot: ballot(5), For: tolerance, DeviceFor: tolerance}, start)
	wantChange(t, h, start, Acquired)
	half.DeviceRefused = true
	h.SetTerms(half, start)
	wantChange(t, h, start+ms, Lost)
}

// The first heartbeat announces the new tolerance. The second, from the peer, acknowledges it with a longer grant.
func TestHolder_LeaseGrowsOnlyAfterRaisedToleranceIsAcknowledged(t *testing.T) {
	h := holder(terms(5, 3, 1, 2, 3))
	h.SetTolerance(time.Minute, start)
	for _, tc := range []struct{ sent, want time.Duration }{
		{start - 100*ms, tolerance},
		{start + 100*ms, time.Minute},
	} {
		h.Receive(peer(2), Grant{Ballot: ballot(5), For: time.Minute}, tc.sent)
		h.Check(start+200*ms, true)
		if got := h.Expiry() - tc.sent; got != tc.want {
			t.Errorf("lease for a heartbeat sent %v after the raise = %v, want %v", tc.sent-start, got, tc.want)
		}
	}
}

func TestHolder_StopsGrantingToExcludedNode(t *testing.T) {
	h := holder(terms(5, 3, 1, 2, 3))
	if got, want := h.Give(peer(3), start-50*ms, start), grant(5); got != want {
		t.Errorf("Give(member) = %+v, want %+v", got, want)
	}
	h.SetTerms(terms(6, 3, 1, 2), start)
	if got := h.Give(peer(3), start+100*ms, start+100*ms); !got.Ballot.IsZero() {
		t.Errorf("Give(excluded node) = %+v, want no grant", got)
	}
	given := h.Given(start + 200*ms)
	if len(given) != 2 || given[3] != 750*ms || given[0] != 2*time.Second-start-200*ms {
		t.Errorf("Given() = %v, want 750ms for node 3 and one tolerance after the start for all", given)
	}
}

func TestHolder_ReportsLeasesOfFormerQuorums(t *testing.T) {
	const inherited = time.Second + tolerance - start // the daemon starts at 1 s
	earlier := quorum.Memory{Round: 1, Last: []uint32{2, 4}}
	settled := quorum.Memory{Round: 2, Last: []uint32{1, 3, 4}}
	unsettled := settled
	unsettled.Before = &earlier
	lowered := quorum.Memory{Round: 3, Last: settled.Last, Expected: 3}
	for _, tc := range []struct {
		name          string
		tieBreaker    *quorum.TieBreaker
		before, after quorum.Memory
		voteChange    *quorum.Change // set before, and confirmed afterwards
		want          time.Duration
	}{
		{"new members without a tie breaker", nil, earlier, settled, nil, inherited},
		{"the earlier members still decide ties", &quorum.TieBreaker{}, earlier, unsettled, nil, inherited},
		{"the earlier members no longer decide ties", &quorum.TieBreaker{}, unsettled, settled, nil, tolerance},
		{"lowered expected votes", nil, settled, lowered, nil, tolerance},
		{"a confirmed change of the votes", nil, settled, settled, &quorum.Change{}, tolerance},
	} {
		terms := terms(5, 4, 1, 3, 4)
		terms.Votes.TieBreaker, terms.Memory, terms.VoteChange = tc.tieBreaker, tc.before, tc.voteChange
		h := New(1, tolerance, tolerance, time.Second)
		h.SetTerms(terms, time.Second)
		terms.Memory, terms.VoteChange = tc.after, nil
		h.SetTerms(terms, start)
		if got := h.Given(start)[0]; got != tc.want {
			t.Errorf("%s: Given()[0] = %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestHolder_RevocationOutlastsNextView(t *testing.T) {
	excluded := terms(5, 3, 1, 2, 3)
	h := holder(excluded)
	h.Receive(peer(2), grant(5), start)
	wantChange(t, h, start, Acquired)
	excluded.Revoked = true
	h.SetTerms(excluded, start)
	h.SetTerms(terms(7, 3, 1, 2, 3), start)
	wantChange(t, h, start+ms, Lost)
	h.SetTerms(terms(8, 3, 1, 2, 3), start+2*ms)
	wantChange(t, h, start+2*ms, Acquired)
}

func TestHolder_ExclusiveVoteSavesSecondTolerance(t *testing.T) {
	for _, tc := range []struct {
		name       string
		exclusive  bool
		voteChange *quorum.Change // confirmed by the same view
		want       time.Duration
	}{
		{"ordinary vote", false, nil, tolerance},
		{"exclusive vote", true, nil, 0},
		{"exclusive vote and another dropped rule", true, &quorum.Change{}, tolerance},
	} {
		pair, alone := terms(5, 2, 1, 2), terms(6, 2, 1)
		pair.VoteChange = tc.voteChange
		alone.View.Quorum.Device, alone.DeviceExclusive = true, tc.exclusive
		h := holder(pair)
		h.Announce(2, tolerance, start)
		h.Give(peer(2), start, start)
		h.SetTerms(alone, start+300*ms)
		given := h.Given(start + 300*ms)
		if given[0] != tc.want || given[2] != 700*ms {
			t.Errorf("%s: Given() = %v, want %v for all nodes and 700ms for node 2", tc.name, given, tc.want)
		}
	}
}

func TestHolder_WaitsForWhatWasGranted(t *testing.T) {
	for _, tc := range []struct {
		name   string
		events func(*Holder)
		want   time.Duration
	}{
		{"tolerance is lowered", func(h *Holder) {
			h.SetTolerance(200*ms, start)
			h.Give(peer(3), start, start)
		}, tolerance},
		{"tolerance is raised", func(h *Holder) { h.SetTolerance(time.Minute, start) }, tolerance},
		{"holder announces a shorter tolerance", func(h *Holder) { h.Announce(3, 200*ms, start) }, 200 * ms},
		{"holder announces a longer tolerance", func(h *Holder) { h.Announce(3, time.Minute, start) }, tolerance},
	} {
		h := holder(terms(5, 3, 1, 2, 3))
		h.Give(peer(3), start, start)
		tc.events(h)
		h.SetTerms(terms(6, 3, 1, 2), start)
		if got, longest := h.Given(start)[3], h.LongestGrant(start); got != tc.want || longest != tc.want {
			t.Errorf("%s: Given()[3] = %v and LongestGrant() = %v, want %v", tc.name, got, longest, tc.want)
		}
	}
}

func TestHolder_WaitsForGrantsOfEarlierDaemon(t *testing.T) {
	h := New(1, tolerance, time.Minute, start)
	h.SetTerms(terms(5, 3, 1, 2), start)
	if got := h.Given(start + time.Second)[0]; got != 59*time.Second {
		t.Errorf("Given()[0] = %v, want 59s", got)
	}
}

// The vote may still be the one for an earlier view with a majority, which the server grants without ruling out another
// partition.
func TestHolder_ViewThatAwaitsDeviceOnlyContinuesLease(t *testing.T) {
	for _, held := range []bool{false, true} {
		awaiting := terms(2, 2, 1)
		awaiting.Votes.DeviceVotes, awaiting.View.Quorum.Quorate, awaiting.View.AwaitsDevice = 1, false, true
		h := holder(awaiting)
		if held {
			h.Inherit(start+100*ms, start)
		}
		h.SetDeviceVote(start+700*ms, start)
		h.Check(start, true)
		if h.Check(start+500*ms, true); h.Held() != held {
			t.Errorf("lease held before the view = %v, held in the view = %v", held, h.Held())
		}
	}
}
