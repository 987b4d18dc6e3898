package node

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

const ms = time.Millisecond

type fakeHeartbeats struct {
	granting   bool
	granted    map[uint32]time.Duration
	silence    time.Duration
	neverHeard bool
	terms      membership.LeaseTerms
}

func (f *fakeHeartbeats) SetLeaseTerms(t membership.LeaseTerms)   { f.terms = t }
func (*fakeHeartbeats) SetDeviceVote(time.Duration)               {}
func (f *fakeHeartbeats) GrantedLeases() map[uint32]time.Duration { return f.granted }
func (f *fakeHeartbeats) Silence(uint32) (time.Duration, bool)    { return f.silence, !f.neverHeard }
func (f *fakeHeartbeats) IsGranting(uint32) bool                  { return f.granting }
func (*fakeHeartbeats) LongestGrant() time.Duration               { return 0 }
func (*fakeHeartbeats) Tolerance() time.Duration                  { return time.Second }

// viewOf returns a view of the first nodes of a cluster of three.
func viewOf(size int) *membership.View {
	members := []membership.Peer{{ID: 1}, {ID: 2}, {ID: 3}}
	return &membership.View{DC: 1, Members: members[:size], Quorum: quorum.Outcome{Quorate: size > 1}}
}

func TestAbsences_ReleaseTime(t *testing.T) {
	type grants = map[uint32]time.Duration
	now := time.Unix(1000, 0)
	for _, tc := range []struct {
		name          string
		report        grants        // grants that the other member reports; this node's own grant to node 3 has just ended
		end, released time.Duration // relative to now
	}{
		{"all grants have ended", grants{0: -time.Hour, 3: -50 * ms}, 0, 125 * ms},
		{"another member still heard the node", grants{0: -time.Hour, 3: 900 * ms}, 900 * ms, 1025 * ms},
		{"another member granted for longer", grants{0: -time.Hour, 3: 20_000 * ms}, 20_000 * ms, 20_125 * ms},
		{"another member's daemon has just started", grants{0: 700 * ms}, 700 * ms, 825 * ms},
	} {
		a := newAbsences(Config{Heartbeats: &fakeHeartbeats{granted: grants{0: -time.Hour, 3: 0}}})
		a.noteEntered(viewOf(3), 1, now.Add(-time.Hour))
		a.noteEntered(viewOf(2), 1, now)
		a.noteGrants(tc.report, now)
		got := a.describe(3, true)
		if end, released := got.LeaseEnd.Sub(now), got.ReleasedBy.Sub(now); end != tc.end || released != tc.released {
			t.Errorf("%s: LeaseEnd, ReleasedBy = %v, %v, want %v, %v", tc.name, end, released, tc.end, tc.released)
		}
	}
}

func TestAbsences_PeersGetOneToleranceAfterOwnStall(t *testing.T) {
	heartbeats := &fakeHeartbeats{silence: time.Minute}
	c := &Core{now: time.Unix(1000, 0), absences: newAbsences(Config{Heartbeats: heartbeats})}
	c.observe(membership.Stalled{})
	if got := c.absences.describe(3, true).FenceAfter.Sub(c.now); got != heartbeats.Tolerance() {
		t.Errorf("wait before fencing = %v, want %v", got, heartbeats.Tolerance())
	}
}

func TestAbsences_LostMemberMakesTheOthersIndispensable(t *testing.T) {
	a, now := newAbsences(Config{Heartbeats: &fakeHeartbeats{}}), time.Unix(1000, 0)
	twoVotes := func(ids []uint32) bool { return len(ids) >= 2 }
	if a.noteEntered(viewOf(3), 1, now); len(a.dispensable(viewOf(3), twoVotes)) != 3 {
		t.Errorf("dispensable() = %v, want all three members", a.dispensable(viewOf(3), twoVotes))
	}
	if a.noteLost(3, now); !slices.Equal(a.dispensable(viewOf(3), twoVotes), []uint32{3}) {
		t.Errorf("after the loss of node 3: dispensable() = %v, want only that node", a.dispensable(viewOf(3), twoVotes))
	}
}

func TestAbsences_FenceAfter(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, tc := range []struct {
		name    string
		before  []*membership.View // empty if the daemon has just restarted
		silence time.Duration
		want    time.Duration
	}{
		{"silent for the tolerance", []*membership.View{viewOf(3)}, time.Second, 0},
		{"heard until just now", []*membership.View{viewOf(3)}, 100 * ms, 400 * ms},
		{"quorum has just returned", []*membership.View{viewOf(3), viewOf(1)}, time.Minute, regroupTime},
		{"the daemon has just restarted", nil, time.Minute, 800 * ms},
	} {
		a := newAbsences(Config{Heartbeats: &fakeHeartbeats{silence: tc.silence}, Memory: quorum.Memory{Last: []uint32{1, 2, 3}}})
		a.startedAt = now.Add(-200 * ms)
		for _, v := range tc.before {
			a.noteEntered(v, 1, now.Add(-time.Hour))
		}
		a.noteEntered(viewOf(2), 1, now)
		if got := max(a.describe(3, true).FenceAfter.Sub(now), 0); got != tc.want {
			t.Errorf("%s: wait before fencing = %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestAbsences_LostNodeIsSparedIfAnotherSilenceHasJustEnded(t *testing.T) {
	for name, c := range map[string]struct{ silence, want time.Duration }{
		"the others were heard":      {100 * ms, 400 * ms},
		"the others were silent too": {900 * ms, rejoinTime},
	} {
		core := &Core{now: time.Unix(1000, 0), absences: newAbsences(Config{Heartbeats: &fakeHeartbeats{silence: c.silence}})}
		core.absences.noteEntered(viewOf(3), 1, core.now.Add(-time.Hour))
		core.observe(membership.Reach{Peer: membership.Peer{ID: 3}})
		core.absences.noteEntered(viewOf(2), 1, core.now)
		if got := core.absences.describe(3, true).FenceAfter.Sub(core.now); got != c.want {
			t.Errorf("%s: wait before fencing = %v, want %v", name, got, c.want)
		}
	}
}

func TestAbsences_DepartureLastsUntilAnotherIncarnationJoins(t *testing.T) {
	leaver := membership.Peer{ID: 3, Incarnation: 7}
	for name, tc := range map[string]struct {
		member   membership.Peer
		wantLeft bool
	}{
		"the view was formed before the departure": {leaver, true},
		"the node has started again":               {membership.Peer{ID: 3, Incarnation: 8}, false},
	} {
		c := &Core{now: time.Unix(1000, 0), nodes: []uint32{3}, absences: newAbsences(Config{Heartbeats: &fakeHeartbeats{granting: true}})}
		c.observe(membership.Receive{From: leaver, Message: &membership.Message{Kind: membership.Bye}})
		late := viewOf(3)
		late.Members[2] = tc.member
		c.absences.noteEntered(late, 2, c.now)
		c.absences.noteEntered(viewOf(2), 2, c.now)
		if got := c.absences.describe(3, true).Left; got != tc.wantLeft {
			t.Errorf("%s: Left = %v, want %v", name, got, tc.wantLeft)
		}
		// The last heartbeat of node 3 granted a lease, so this node's own departure waits for it unless it has left.
		if got := c.Departed(); got != tc.wantLeft {
			t.Errorf("%s: Departed() = %v, want %v", name, got, tc.wantLeft)
		}
	}
}

func TestAbsences_RejoinByNeedsInheritedLease(t *testing.T) {
	started := time.Unix(1000, 0)
	members := quorum.Memory{Last: []uint32{1, 2, 3}}
	for _, tc := range []struct {
		name         string
		memory       quorum.Memory
		lease, grace time.Duration
		heardAfter   time.Duration // 0 if this daemon has never heard node 3
		want         time.Duration // since the start; 0 if there is no deadline
	}{
		{"a short restart", members, 500 * ms, 0, 0, time.Second},
		{"the grace period is longer", members, 500 * ms, 3 * time.Second, 0, 3 * time.Second},
		{"the node was heard after the start", members, 500 * ms, 0, 400 * ms, 1400 * ms},
		{"the lease had ended", members, -ms, 0, 0, 0},
		{"the node was not a member", quorum.Memory{Last: []uint32{1, 2}}, 500 * ms, 0, 0, 0},
		{"a boot", quorum.Memory{Last: members.Last, Booted: true}, 500 * ms, 0, 0, 0},
	} {
		heartbeats := &fakeHeartbeats{neverHeard: tc.heardAfter == 0, silence: 500*ms - tc.heardAfter}
		a := newAbsences(Config{Heartbeats: heartbeats, Memory: tc.memory, InheritedLease: tc.lease, Timing: Timing{Grace: tc.grace}})
		a.startedAt = started
		a.noteEntered(viewOf(2), 1, started.Add(500*ms))
		var want time.Time
		if tc.want > 0 {
			want = started.Add(tc.want)
		}
		if got := a.describe(3, true).RejoinBy; !got.Equal(want) {
			t.Errorf("%s: RejoinBy = %v, want %v", tc.name, got, want)
		}
		a.noteEntered(viewOf(3), 1, started.Add(time.Minute))
		a.noteEntered(viewOf(2), 1, started.Add(time.Hour))
		if got := a.describe(3, true).RejoinBy; !got.IsZero() {
			t.Errorf("%s: after the node has joined, RejoinBy = %v, want none", tc.name, got)
		}
	}
}

func TestAbsences_LeftMembers(t *testing.T) {
	a := newAbsences(Config{Heartbeats: &fakeHeartbeats{}})
	v := &membership.View{Members: []membership.Peer{{ID: 1, Incarnation: 5}, {ID: 2, Incarnation: 6}, {ID: 3, Incarnation: 7}}}
	a.lost[2] = Absence{Left: true, LeftAs: 6}
	a.lost[3] = Absence{Left: true, LeftAs: 8} // the member may have left resources running
	if got, want := a.leftMembers(v), v.Members[1:2]; !slices.Equal(got, want) {
		t.Errorf("leftMembers() = %v, want %v", got, want)
	}
}
