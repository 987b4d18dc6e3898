package membership

import (
	"math"
	"slices"
)

// candidates returns the nodes that should form the next view as far as this node knows, sorted by id. They are this
// node and the participating peers, reduced to a set in which all nodes reach each other. The result is valid until the
// next call.
func (c *Core) candidates() []Peer {
	set := append(c.candidateBuf[:0], c.cfg.Self)
	for p := range c.reachablePeers() {
		if c.participates(p) && reaches(p.hello, c.cfg.Self) && c.cfg.Features.compatibleWith(p.hello.Features) {
			set = append(set, p.Peer)
		}
	}
	c.candidateBuf = set
	hasOtherDC := func(p Peer) bool { return c.followsOtherDC(p, set) }
	if slices.ContainsFunc(set, hasOtherDC) {
		all := slices.Clone(set)
		set = slices.DeleteFunc(set, func(p Peer) bool { return c.followsOtherDC(p, all) })
	}
	if !c.allConnected(set) {
		set = c.reduceToClique(set)
	}
	sortPeers(set)
	return set
}

// allConnected reports whether all nodes in set reach each other and have a feature level in common. set must hold this
// node first, followed by peers sorted by id. This is the fast path for the usual case, which is checked at each step.
// It scans each peer's sorted Reach list in parallel with set.
func (c *Core) allConnected(set []Peer) bool {
	highest, oldest := c.cfg.Features.Level, c.cfg.Features.Oldest
	for _, p := range set[1:] {
		h := c.peers[p.ID].hello
		highest, oldest = min(highest, h.Features.Level), max(oldest, h.Features.Oldest)
		next := 0
		for _, q := range set[1:] {
			if q == p {
				continue
			}
			for next < len(h.Reach) && h.Reach[next].ID < q.ID {
				next++
			}
			if next == len(h.Reach) || h.Reach[next] != q {
				return false
			}
		}
	}
	return highest >= oldest
}

// participates reports whether a peer takes part in the protocol: it has sent a hello recently, and it is not being
// skipped for failing to respond.
func (c *Core) participates(p *peer) bool {
	return p.hello != nil && p.skipUntilTick <= c.nowTick && c.nowTick-p.helloTick <= c.helloTimeout(p) && !c.unresponsive(p)
}

// helloTimeout returns the maximum number of ticks allowed between two hellos from a peer. It detects a peer whose
// heartbeats arrive although its stream does not work.
//
// The timeout does not apply between two members that follow the same DC, because the DC decides on their membership.
func (c *Core) helloTimeout(p *peer) int {
	tolerance := max(c.toleranceTicks(), startTicks)
	switch {
	case c.view.Has(p.ID) && p.ID != c.view.DC && c.view.DC != c.cfg.Self.ID && !c.phase.closed() && c.hasDC():
		return math.MaxInt - 1 - p.helloTick
	case c.view.Has(p.ID) || c.pauseTicks() > 0:
		return 10 * tolerance
	}
	return 2 * tolerance
}

// nextDeadline returns the earliest tick at which the passage of time alone can change the result of evaluate. That
// happens when a peer's hello times out, or when a skipped peer may be tried again.
func (c *Core) nextDeadline() int {
	until := math.MaxInt
	for p := range c.reachablePeers() {
		if p.hello == nil {
			continue
		}
		until = min(until, p.helloTick+c.helloTimeout(p)+1)
		if p.skipUntilTick > c.nowTick {
			until = min(until, p.skipUntilTick)
		}
	}
	return until
}

// mismatchTicks returns the number of ticks since the installed view became outdated, or 0 if it is current.
func (c *Core) mismatchTicks() int {
	if c.mismatchSinceTick < 0 {
		return 0
	}
	return c.nowTick - c.mismatchSinceTick
}

// followsOtherDC reports whether p is in the view of a DC that is not in set. Such a peer ignores this node's proposals
// while it reaches that DC. A member of this node's own view gets time to notice that the DC is gone, unless this
// node loses its lease first.
func (c *Core) followsOtherDC(p Peer, set []Peer) bool {
	if p == c.cfg.Self {
		return false
	}
	if slices.Contains(c.members(), p) && c.mismatchTicks() <= c.memberTicks() && !c.isolated {
		return false
	}
	h := c.peers[p.ID].hello
	return h.DC != 0 && h.DC != p.ID && !slices.ContainsFunc(set, func(q Peer) bool { return q.ID == h.DC })
}

// reduceToClique removes nodes from set until all remaining nodes reach each other, and returns the remainder. It
// removes the node with the fewest connections first. Among equally connected nodes, it keeps those with the higher
// standing, and then lower ids before higher ones. It modifies set in place.
func (c *Core) reduceToClique(set []Peer) []Peer {
	connected := c.connectivity(set)
	links, standings := make([]int, len(set)), make([]standing, len(set))
	for i, p := range set {
		standings[i] = c.standingOf(p)
		for j := range set {
			if connected[i*len(set)+j] {
				links[i]++
			}
		}
	}
	remaining, removed := len(set), make([]bool, len(set))
	for {
		worst := -1
		for i := range set {
			if removed[i] || links[i] == remaining {
				continue
			}
			if worst < 0 || links[i] < links[worst] || (links[i] == links[worst] && standings[i] <= standings[worst]) {
				worst = i
			}
		}
		if worst < 0 {
			break
		}
		for j := range set {
			if connected[worst*len(set)+j] {
				links[j]--
			}
		}
		remaining, removed[worst] = remaining-1, true
	}
	kept := set[:0]
	for i, p := range set {
		if !removed[i] {
			kept = append(kept, p)
		}
	}
	return kept
}

// standing decides which of two nodes that do not reach each other stays in the view.
type standing int

const (
	newcomer standing = iota
	// silentMember is reachable only because its daemon may be restarting. Nodes whose settings allow less time for that
	// have already lost it, and must not be excluded in its place.
	silentMember
	heardMember
)

func (c *Core) standingOf(p Peer) standing {
	switch {
	case !c.isRunningMember(p):
		return newcomer
	case p != c.cfg.Self && c.cfg.Hears != nil && !c.cfg.Hears(p.ID):
		return silentMember
	}
	return heardMember
}

// isRunningMember reports whether p is a member of the installed view that may be running resources. A new
// incarnation counts unless its hello shows that it has booted and has not been in a view since. p must be this node or
// a reachable peer.
func (c *Core) isRunningMember(p Peer) bool {
	if c.view == nil {
		return c.isRestarting() && slices.Contains(c.cfg.Memory.Last, p.ID)
	}
	if !c.view.Has(p.ID) {
		return false
	}
	if p == c.cfg.Self || slices.Contains(c.view.Members, p) {
		return true
	}
	h := c.peers[p.ID].hello
	return h == nil || h.Restarting || h.WasInView
}

// connectivity returns an n×n matrix that is true where two nodes of set reach each other according to their hellos and
// have a feature level in common. set must hold this node first, followed by peers sorted by id. All candidates are
// connected to this node.
func (c *Core) connectivity(set []Peer) []bool {
	n := len(set)
	connected, features := make([]bool, n*n), make([]Features, n)
	for i, p := range set {
		connected[i], connected[i*n], connected[i*n+i] = true, true, true
		if i == 0 {
			continue
		}
		h, next := c.peers[p.ID].hello, 1
		features[i] = h.Features
		for _, q := range h.Reach {
			for next < n && set[next].ID < q.ID {
				next++
			}
			if next == n {
				break
			}
			connected[i*n+next] = connected[i*n+next] || set[next] == q
		}
	}
	for i := 1; i < n; i++ {
		for j := 1; j < i; j++ {
			both := connected[i*n+j] && connected[j*n+i] && features[i].compatibleWith(features[j])
			connected[i*n+j], connected[j*n+i] = both, both
		}
	}
	return connected
}

func reaches(h *Message, p Peer) bool { return h != nil && slices.Contains(h.Reach, p) }

// rank orders the nodes that could propose the next view. The criteria, in order of precedence, are: a healthy disk,
// being a DC, a quorate view, a larger view, and having been in a view. The lower id breaks ties.
type rank struct {
	dc, quorate bool
	size        int
	wasInView   bool
	impaired    bool
}

func (r rank) outranks(o rank) bool {
	switch {
	case r.impaired != o.impaired:
		return o.impaired
	case r.dc != o.dc:
		return r.dc
	case r.quorate != o.quorate:
		return r.quorate
	case r.size != o.size:
		return r.size > o.size
	}
	return r.wasInView && !o.wasInView
}

func (c *Core) rankOf(p Peer) rank {
	var h *Message
	if p != c.cfg.Self {
		h = c.peers[p.ID].hello
	} else {
		own := c.viewStatus()
		h = &own
	}
	if h.DC != p.ID {
		return rank{wasInView: h.WasInView, impaired: h.Impaired}
	}
	return rank{true, h.Quorate, h.Size, true, h.Impaired}
}

// bestProposer returns the id of the node in set that should propose the next view. set must be sorted by id.
func (c *Core) bestProposer(set []Peer) uint32 {
	best := set[0]
	for _, p := range set[1:] {
		if c.rankOf(p).outranks(c.rankOf(best)) {
			best = p
		}
	}
	return best.ID
}

// viewIsCurrent reports whether the installed view has exactly the members in want and needs no replacement. A DC must
// also replace a view that it could not open, which happens if a member has promised to another proposer meanwhile.
func (c *Core) viewIsCurrent(want []Peer) bool {
	same := slices.Equal(c.members(), want)
	opened := c.phase.opened() || c.phase == phaseAwaitingDevice || c.view == nil || c.view.DC != c.cfg.Self.ID
	return !c.phase.closed() && opened && !c.memberLeftView && c.promised == c.view.Ballot && same && !c.needsRecount() && !c.needsHealthyDC()
}

// needsHealthyDC reports whether this node should replace an impaired DC of the installed view.
func (c *Core) needsHealthyDC() bool {
	dc := c.peers[c.view.DC]
	return dc != nil && dc.hello != nil && dc.hello.Impaired && !c.impaired
}

// shouldDelayProposal reports whether this node should wait for other nodes before it proposes.
func (c *Core) shouldDelayProposal(want []Peer) bool {
	switch {
	case c.nowTick < c.noProposalUntilTick:
		return true
	case c.view == nil:
		return len(want) < len(c.cfg.Nodes) && c.awaitsFirstMembers(want)
	case c.omitsReachableMember(want):
		// That member and another have not connected yet, for example after a daemon restart during a short outage. Or
		// one of them is silent, and this node is about to lose it too.
		return c.mismatchTicks() < c.memberTicks()
	case slices.ContainsFunc(c.members(), func(m Peer) bool { return m != c.cfg.Self && !c.isReachable(m.ID) }):
		return false // the lost member's resources must be recovered
	case slices.ContainsFunc(want, c.hasLostDCFirst):
		return c.mismatchTicks() < c.toleranceTicks()+reconnectTicks
	}
	// Wait briefly for the hellos of new and returning nodes, so that they all join in one view change.
	expected := 1
	for p := range c.reachablePeers() {
		if c.isResponsive(p) {
			expected++
		}
	}
	return len(want) < expected && c.mismatchTicks() < c.responseTicks()
}

// hasLostDCFirst reports whether p is in another view, and has lost a DC that other members of that view still follow. A view
// with p but without them could cost p its quorum.
func (c *Core) hasLostDCFirst(p Peer) bool {
	if p == c.cfg.Self || slices.Contains(c.members(), p) || c.peers[p.ID].hello.DC != 0 {
		return false
	}
	h := c.peers[p.ID].hello
	for other := range c.reachablePeers() {
		sharesView := other.hello != nil && other.hello.Ballot == h.Ballot && reaches(h, other.Peer)
		if sharesView && other.hello.DC != 0 && !c.isReachable(other.hello.DC) {
			return true
		}
	}
	return false
}

func (c *Core) isResponsive(p *peer) bool { return p.skipUntilTick <= c.nowTick && !c.unresponsive(p) }

// omitsReachableMember reports whether want lacks a member that this node reaches and that may be running resources.
func (c *Core) omitsReachableMember(want []Peer) bool {
	for p := range c.reachablePeers() {
		if c.isResponsive(p) && c.isRunningMember(p.Peer) && !slices.Contains(want, p.Peer) {
			return true
		}
	}
	return false
}

// awaitsFirstMembers reports whether a node without a view should wait for nodes that are not in want.
//
// A restarted daemon waits for the members of its last quorate view for as long as its inherited lease lasts, because
// they may be in a short outage. It stops slightly earlier if it can renew that lease without them, perhaps with the
// vote of the quorum device.
func (c *Core) awaitsFirstMembers(want []Peer) bool {
	if !c.isRestarting() {
		return c.nowTick < startTicks || c.nodesStillArriving()
	}
	found := ids(want)
	if c.cfg.LeaseTicks > 0 && !c.isolated && c.nowTick >= c.cfg.LeaseTicks-helloTicks/2 && c.LeaseTerms().IsQuorum(found, c.deviceWillDecide(want)) {
		return false
	}
	missing := slices.ContainsFunc(c.cfg.Memory.Last, func(id uint32) bool { return c.peers[id] != nil && !slices.Contains(found, id) })
	return missing && (c.nowTick < startTicks || !c.isolated && c.nowTick < c.toleranceTicks())
}

// isRestarting reports whether this node's daemon has restarted without a reboot and has not installed a view since.
func (c *Core) isRestarting() bool {
	return c.view == nil && c.cfg.Memory.Round > 0 && !c.cfg.Memory.Booted
}

func (c *Core) members() []Peer {
	if c.view == nil {
		return nil
	}
	return c.view.Members
}
