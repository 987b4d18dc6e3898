// Package quorum decides whether a set of members has quorum, following the rules in votequorum(5). It replaces
// Corosync's votequorum service.
//
// The decision is a pure function of the configuration, the members, and the state that they saved from earlier views
// (Memory). It is evaluated once for each view. The engine decides what a node does without quorum (no-quorum-policy).
package quorum

import "slices"

// Memory is the quorum state that a node keeps from earlier views. The zero value represents a node that has never been
// in a view.
type Memory struct {
	// Expected is the number of votes that the last quorate view expected, or 0 if corosync.conf applies. Additional
	// members raise it. last_man_standing or an administrator can lower it.
	Expected int `json:"expected,omitempty"`
	// Tracked is the highest number of votes that was ever expected, if tracking is enabled. It survives a boot.
	Tracked int `json:"tracked,omitempty"`
	// SeenAll is true once wait_for_all is satisfied. A boot clears it.
	SeenAll bool `json:"seen_all,omitempty"`
	// Last holds the members of the last quorate view. Round is the sequence number of that view among quorate views.
	Last  []uint32 `json:"last,omitempty"`
	Round uint64   `json:"round,omitempty"`
	// BaseCIB is the sort key of the CIB with which the last quorate view began. Keys are compared lexicographically. A
	// node with an older CIB must not derive quorum from its memory of that view. See AfterRestart.
	BaseCIB []int64 `json:"began,omitempty"`
	// Booted is true if this state was saved before the last boot. Such state is never used to gain quorum. It can
	// still prevent quorum, because other nodes may be quorate with the lowered expected votes that it records.
	Booted bool `json:"booted,omitempty"`
	// CededBy is the node of a pair that has ceded its vote to its peer, or 0. See cede.go.
	CededBy uint32 `json:"ceded_by,omitempty"`
	// Before is the previous Memory. Settled removes it once all members of the view are known to have the new value.
	// Until then, other nodes may act on the previous value, so a partition needs quorum under both.
	Before *Memory `json:"before,omitempty"`
}

// Equal reports whether m and o, including their predecessors, have the same values. Either may be nil.
func (m *Memory) Equal(o *Memory) bool {
	if m == nil || o == nil {
		return m == o
	}
	return m.Expected == o.Expected && m.Tracked == o.Tracked && m.SeenAll == o.SeenAll && m.Round == o.Round && m.Booted == o.Booted &&
		m.CededBy == o.CededBy && slices.Equal(m.Last, o.Last) && slices.Equal(m.BaseCIB, o.BaseCIB) && m.Before.Equal(o.Before)
}

// Settled returns m without Before. Call it when all members of the view are known to have m.
func (m Memory) Settled() Memory {
	m.Before = nil
	return m
}

// containsEquivalent reports whether m or one of its predecessors has the same members, expected votes, ceded vote
// and boot state as o.
func (m *Memory) containsEquivalent(o Memory) bool {
	for ; m != nil; m = m.Before {
		if m.Expected == o.Expected && m.Booted == o.Booted && m.CededBy == o.CededBy && slices.Equal(m.Last, o.Last) {
			return true
		}
	}
	return false
}

// NeedsDisks reports whether all members must have m on disk before its predecessors may be dropped. A member that
// reboots without m has an earlier state, which AfterBoot has made unable to win a tie. That is harmless unless the
// expected votes were changed, a vote was ceded or taken back, or an absent node still has an earlier state with which
// it can win a tie. hasLeft reports whether a node has left cleanly, which has the same effect on its state as a reboot.
func (m Memory) NeedsDisks(hasLeft func(id uint32) bool) bool {
	mayWinTie := func(id uint32) bool { return !slices.Contains(m.Last, id) && !hasLeft(id) }
	for b := m.Before; b != nil; b = b.Before {
		if m.Expected > 0 || b.Expected > 0 || m.CededBy != b.CededBy || slices.ContainsFunc(b.Last, mayWinTie) {
			return true
		}
	}
	return false
}

// DropsRule reports whether before, or one of its predecessors, restricts quorum in a way that m does not. A quorum
// under m then need not overlap a quorum under the dropped state.
func (c Config) DropsRule(before, m Memory) bool {
	for b := &before; b != nil; b = b.Before {
		if c.dependsOnMemory(*b, m) && !m.containsEquivalent(*b) {
			return true
		}
	}
	return false
}

// dependsOnMemory reports whether the quorum decision can differ between the saved states before and m.
func (c Config) dependsOnMemory(before, m Memory) bool {
	return c.TieBreaker != nil || before.Expected > 0 || m.Expected > 0 || before.CededBy != m.CededBy
}

// AfterBoot returns the saved quorum state as it applies after the node has rebooted.
func (m Memory) AfterBoot() Memory {
	m.SeenAll, m.Booted = false, m.Round > 0
	return m
}

// AfterRestart returns the saved quorum state that applies when the daemon starts with the CIB whose sort key is given.
// If that CIB is older than BaseCIB, the CIB of the last quorate view never reached this node's disk. The node could
// then continue without acknowledged changes, alone or with nodes from outside that view. To prevent this, the result
// is the same as that of AfterBoot.
func (m Memory) AfterRestart(cibKey []int64) Memory {
	if slices.Compare(cibKey, m.BaseCIB) < 0 {
		return m.AfterBoot()
	}
	return m
}

// Override is a change of the quorum rules at run time, made by an administrator, by last_man_standing, by
// allow_downscale or by a node that leaves.
type Override struct {
	Expected int  `json:"expected,omitempty"` // new expected votes; 0 leaves them unchanged
	Unblock  bool `json:"unblock,omitempty"`  // stop waiting for all nodes under wait_for_all, or for Outcome.AwaitsPeer
	// CededBy is the member that cedes its vote to its peer, or 0.
	CededBy uint32 `json:"ceded_by,omitempty"`
}

// IsZero reports whether the override changes nothing.
func (o Override) IsZero() bool { return o == Override{} }

// Outcome is the result of an evaluation. It includes the figures that corosync-quorumtool shows.
type Outcome struct {
	Quorate  bool `json:"quorate"`
	Expected int  `json:"expected"`
	Highest  int  `json:"highest"`
	Total    int  `json:"total"`  // votes of the members and the device
	Needed   int  `json:"needed"` // minimum votes for quorum
	// Majority is true if any set of members that has Needed votes overlaps every other possible quorum. It is false
	// under two_node, for a partition that won a tie or has a ceded vote, and if the expected votes are below the
	// configured total.
	Majority bool `json:"majority"`
	// WaitsForAll is true if wait_for_all is in effect and not yet satisfied.
	WaitsForAll bool `json:"waits,omitempty"`
	// Withheld is true if the members have enough votes, but lack quorum because of Change.MaySplit.
	Withheld bool `json:"withheld,omitempty"`
	// AwaitsPeer is true if the only member lacks quorum, whatever its votes, because it has ceded its vote to its peer.
	AwaitsPeer bool `json:"awaits_peer,omitempty"`
	// Device is true if Total includes the quorum device's votes.
	Device bool `json:"device,omitempty"`
	// ShrinkTo is the number of votes to expect if the view still exists after last_man_standing_window. It is 0 if the
	// expected votes stay as they are.
	ShrinkTo int      `json:"shrinks,omitempty"`
	Memory   Memory   `json:"memory"` // quorum state that the members save after this evaluation
	Flags    []string `json:"flags"`
}

// Merge combines the saved quorum states of the members. The state from the newest quorate view takes precedence, so
// new nodes and nodes that missed that view do not affect the result. Among the states from that view, Merge prefers
// one from a node that has not rebooted since. SeenAll and Tracked are combined from all states.
func Merge(list []Memory) Memory {
	var out Memory
	seen, tracked := false, 0
	for _, m := range list {
		seen, tracked = seen || m.SeenAll, max(tracked, m.Tracked)
		switch {
		case m.Round != out.Round:
			if m.Round > out.Round {
				out = m
			}
		case m.Booted != out.Booted:
			if out.Booted {
				out = m
			}
		case m.Expected > out.Expected || (m.Expected == out.Expected && m.Before == nil):
			out = m
		}
	}
	out.SeenAll, out.Tracked = seen, tracked
	return out
}

// IsQuorum reports whether members have quorum, ignoring wait_for_all. device is true if they have the quorum device's
// votes.
//
// If the expected votes were lowered, only members of the view that lowered them count. votequorum counts every node
// that is present, so nodes that were lost earlier could form a quorum with a minority of that view while its majority
// is also quorate.
// If every member that remembers that view has rebooted since, the members need a quorum of both that view and the
// configured votes. votequorum forgets the view in that case.
func (c Config) IsQuorum(members []uint32, m Memory, device bool) bool {
	for before := m.Before; before != nil; before = before.Before {
		if !c.IsQuorum(members, before.Settled(), device) {
			return false
		}
	}
	switch {
	case c.awaitsPeer(members, m):
		return false
	case c.hasCededVote(members, m):
		return true
	}
	lowered := m.Expected > 0 && m.Expected < max(c.configuredExpected(), c.allVotes(), m.Tracked)
	if blank := (Memory{Tracked: m.Tracked}); m.Booted && (!lowered || !c.IsQuorum(members, blank, device)) {
		return c.IsQuorum(members, blank, device)
	}
	if lowered {
		members = slices.DeleteFunc(slices.Clone(members), func(id uint32) bool { return !slices.Contains(m.Last, id) })
	}
	total := c.totalWithDevice(members, device)
	expected := c.expectedVotes(m, total)
	return total >= c.votesNeeded(expected) || c.winsTie(members, m, total, expected)
}

func (c Config) totalWithDevice(members []uint32, device bool) int {
	total := c.Total(members)
	if device {
		total += c.DeviceVotes
	}
	return total
}

// winsTie reports whether the members have exactly half of the expected votes and win under auto_tie_breaker. An odd
// number of votes never yields a tie. This differs from votequorum, which rounds down under wait_for_all and can then
// make two partitions quorate.
func (c Config) winsTie(members []uint32, m Memory, total, expected int) bool {
	return c.autoTieBreaker() && expected%2 == 0 && total == expected/2 && c.TieBreaker.wins(members, m.Last)
}

// Evaluate computes the quorum of a view. members must be sorted by id, and m is their merged quorum state (see Merge).
// device is true if they have the quorum device's votes. override is applied on top of m.
//
// changes lists the changes of the settings that no quorate view has confirmed yet. They can withhold quorum, unless
// override sets the expected votes.
func (c Config) Evaluate(members []uint32, m Memory, device bool, override Override, changes ...Change) Outcome {
	remembered, keepsCededVote := m, c.keepsCededVote(members, m)
	isForcedAlone := len(members) == 1 && (override.Expected > 0 || override.Unblock)
	if isForcedAlone && !keepsCededVote { // the override states that the peer does not run
		m = m.Unceded()
	}
	if override.Expected > 0 {
		m.Expected, m.Last, m.Booted = override.Expected, members, false
	}
	if m.Booted && override.Unblock {
		m.Expected = 0
	}
	device = device && c.DeviceVotes > 0
	enough, before := c.IsQuorum(members, m, device), m
	if m.Booted {
		m.Expected = 0
	}
	total := c.totalWithDevice(members, device)
	expected := c.expectedVotes(m, total)
	o := Outcome{Expected: expected, Highest: expected, Total: total, Needed: c.votesNeeded(expected), Device: device}
	seen := m.SeenAll || override.Unblock || total >= expected || !c.waitForAll()
	o.Withheld = enough && seen && override.Expected == 0 &&
		slices.ContainsFunc(changes, func(ch Change) bool { return !ch.Old.Equal(c) && ch.MaySplit(members, device) })
	o.Quorate, o.WaitsForAll = enough && seen && !o.Withheld, !seen
	o.Majority = !c.twoNode(expected) && expected >= c.allVotes() && c.Total(members) >= o.Needed
	o.AwaitsPeer = !o.Quorate && c.awaitsPeerUnderAny(members, remembered)
	cededBy := override.CededBy
	if keepsCededVote {
		cededBy, o.Needed = m.CededBy, min(o.Needed, c.Total(members))
	}
	if c.lastManStanding() && o.Quorate && total < expected && c.Total(m.Last) > total && (total > 1 || c.autoTieBreaker()) {
		o.ShrinkTo = total
		if c.Downscale {
			o.ShrinkTo = max(total, c.configuredExpected())
		}
		if o.ShrinkTo >= expected {
			o.ShrinkTo = 0
		}
	}
	if o.Quorate && override.Expected > 0 {
		before = remembered // a member that misses this view still expects the earlier number of votes
	}
	if !o.Quorate { // an override that yields no quorum must not let a node forget that it has ceded its vote
		before.CededBy, before.Before = remembered.CededBy, remembered.Before
	}
	o.Memory = c.nextMemory(o, before, members, seen, cededBy)
	o.Flags = c.flags(o)
	return o
}

// nextMemory returns the quorum state that the members save after an evaluation with outcome o. cededBy is its
// CededBy if o has quorum.
func (c Config) nextMemory(o Outcome, m Memory, members []uint32, seen bool, cededBy uint32) Memory {
	next := Memory{SeenAll: c.waitForAll() && seen, Last: m.Last, Round: m.Round, BaseCIB: m.BaseCIB, CededBy: m.CededBy}
	if c.tracksExpected() {
		next.Tracked = max(m.Tracked, o.Expected)
	}
	// A view without quorum must not raise the expected votes. Otherwise the members of the last quorate view could be
	// left with too few votes permanently, no matter which nodes return.
	next.Expected, next.Before = m.Expected, m.Before
	switch {
	case o.Quorate:
		next.Expected = 0
		if o.Expected != c.configuredExpected() || c.tracksExpected() {
			next.Expected = o.Expected
		}
		next.Last, next.Round, next.CededBy = slices.Clone(members), m.Round+1, cededBy
		isNewRule := c.dependsOnMemory(m, next) && m.Round > 0 && !(&m).containsEquivalent(next)
		// A change of the ceded vote keeps m even if a predecessor has the new value. The peer may have settled m.
		if isNewRule || m.CededBy != next.CededBy {
			next.Before = &m
		}
	case m.Booted:
		next.Booted = true
	}
	return next
}

// flags returns the flags with the names and in the order that corosync-quorumtool prints.
func (c Config) flags(o Outcome) []string {
	flags := []string{}
	for _, f := range []struct {
		name string
		on   bool
	}{{"2Node", c.twoNode(o.Expected)}, {"Quorate", o.Quorate}, {"WaitForAll", c.waitForAll()},
		{"LastManStanding", c.lastManStanding()}, {"AutoTieBreaker", c.autoTieBreaker()}, {"AllowDownscale", c.Downscale}, {"Qdevice", o.Device}} {
		if f.on {
			flags = append(flags, f.name)
		}
	}
	return slices.Clip(flags)
}
