package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cluster/membership"
)

// silences measures for how long the injected faults have kept each pair of cluster nodes from communicating. It derives
// the causes causeSilence and causeQuorum from the state of the simulated hardware, not from the failure detector.
type silences struct {
	w     *world
	pairs map[[2]*host]*silence // a node is paired with itself while it is down
}

// silence is a period in which two nodes could not communicate, apart from gaps shorter than reconnectTime.
type silence struct{ from, until time.Duration }

// reconnectTime is the time that two nodes may need to exchange heartbeats and open a stream after a fault.
const reconnectTime = 600 * time.Millisecond

// longSilence returns the length from which a silence is a cause. It is slightly below the shortest tolerance of any
// node, because a node measures a silence from the last heartbeat before the fault.
func (w *world) longSilence() time.Duration {
	tolerance := w.shortestTolerance()
	return tolerance - min(tolerance*4/10, 750*time.Millisecond)
}

// isDown reports whether the node h is expected to communicate, but does not.
func (h *host) isDown() bool {
	if h.d == nil {
		return !h.stopped
	}
	return h.stalled || h.d.loopStalled
}

// hasExited reports whether h has left the cluster and its daemon has ended. Until then, a peer may not have heard of the
// departure.
func (h *host) hasExited() bool { return h.stopped && h.d == nil }

// isImpaired reports whether a fault currently affects the communication between two nodes.
func (s *silences) isImpaired(a, b *host) bool {
	w := s.w
	return a.isDown() || b.isDown() || !w.passes(a, b) || !w.passes(b, a) || !w.streamsPass(a, b) || w.net.loss > 0 || w.net.jitter > 0 ||
		w.net.filtered[a.index*w.net.n+b.index] > 0 || w.net.filtered[b.index*w.net.n+a.index] > 0
}

// any reports whether a fault currently affects two nodes whose daemons are running.
func (s *silences) any() bool {
	for pair, p := range s.pairs {
		if p.until == s.w.now && pair[0].d != nil && pair[1].d != nil {
			return true
		}
	}
	return false
}

// extend records that two nodes cannot communicate now.
func (s *silences) extend(a, b *host) {
	if a.id > b.id {
		a, b = b, a
	}
	now := s.w.now
	p := s.pairs[[2]*host{a, b}]
	if p == nil || now-p.until > reconnectTime {
		p = &silence{from: now}
		s.pairs[[2]*host{a, b}] = p
	}
	p.until = now
}

// extendAll records that h cannot communicate with any node now.
func (s *silences) extendAll(h *host) {
	for _, other := range s.w.members() {
		if other != h {
			s.extend(h, other)
		}
	}
}

// length returns the length of the current silence between two nodes, or 0 if there is none.
func (s *silences) length(a, b *host) time.Duration {
	if a.id > b.id {
		a, b = b, a
	}
	p := s.pairs[[2]*host{a, b}]
	if p == nil || s.w.now-p.until > reconnectTime {
		return 0
	}
	return p.until - p.from
}

// update extends the current silences and records the resulting causes.
func (s *silences) update() {
	nodes, impaired := s.w.members(), false
	for i, a := range nodes {
		if a.power && a.isDown() {
			if s.extend(a, a); s.length(a, a) >= s.w.longSilence() && !a.causes.offByFencing {
				a.holdCause(causePause)
			}
		}
		for _, b := range nodes[:i] {
			if !a.hasExited() && !b.hasExited() && s.isImpaired(a, b) {
				s.extend(a, b)
				impaired = true
			}
		}
	}
	for _, h := range nodes {
		// A new daemon exchanges no leases until it is in a view. It must connect first, and any fault can delay it further.
		if h.d != nil && h.d.core.View() == nil && (impaired || s.w.now-h.d.began < reconnectTime) {
			s.extendAll(h)
		}
	}
	silent := slices.DeleteFunc(slices.Clone(nodes), func(h *host) bool { return !s.isToBlame(h, nodes) })
	for _, h := range silent {
		h.holdCause(causeSilence)
	}
	for _, h := range nodes {
		if s.mayLackQuorum(h, nodes) {
			h.holdCause(causeQuorum)
		}
	}
}

// isToBlame reports whether the cluster may exclude h because of a long silence with a peer. It may not if that peer is
// down, or if h is certain to have quorum and the peer has long silences with more nodes than h has.
func (s *silences) isToBlame(h *host, nodes []*host) bool {
	w := s.w
	broken := func(a *host, stillSilent bool) (n int) {
		for _, b := range nodes {
			// Two nodes that hear each other's heartbeats stay together until a view needs their stream.
			isNoticed := a == h || b == h || w.streamsPass(a, b) || !w.passes(a, b) || !w.passes(b, a)
			if a != b && isNoticed && s.length(a, b) >= w.longSilence() && (!stillSilent || s.isImpaired(a, b)) {
				n++
			}
		}
		return n
	}
	if h.causes.offByFencing {
		return false
	}
	// With unequal votes or a tie breaker, a smaller partition can fence a larger one.
	split := slices.ContainsFunc(nodes, func(a *host) bool {
		return a != h && a.d != nil && slices.ContainsFunc(nodes, func(b *host) bool {
			return b != a && b.d != nil && s.length(a, b) >= w.longSilence()
		})
	})
	return split && w.qnetd == nil && s.mayLackQuorum(h, nodes) || slices.ContainsFunc(nodes, func(peer *host) bool {
		if peer == h || s.length(h, peer) < w.longSilence() {
			return false
		}
		if h.isDown() || w.plan.workloads.noQuorumPolicy() == "ignore" && peer.power {
			return true
		}
		return (peer.d != nil || w.conf.votes.TwoNode && peer.power) &&
			(broken(h, false) >= broken(peer, false) || s.isImpaired(h, peer) && broken(h, true) >= broken(peer, true))
	})
}

// mayLackQuorum reports whether h and the nodes that it can rely on may be too few for quorum.
func (s *silences) mayLackQuorum(h *host, nodes []*host) bool {
	w := s.w
	if w.qnetd != nil {
		return true // the checks of qdevice_checks.go apply instead
	}
	// A node that is joining cannot renew the lease of h while a silent member delays the view. Neither can a node that has
	// not yet installed the view that h has joined. A restarted daemon inherits the lease of the last view.
	isRestarting := h.d != nil && h.d.core.View() == nil
	wasMember := func(m *host) bool { return isRestarting && h.lastView != nil && h.lastView.Has(m.id) }
	delayed := h.d != nil && slices.ContainsFunc(nodes, func(m *host) bool {
		return (h.hasMember(m) || wasMember(m)) && s.length(h, m) >= w.longSilence()
	})
	var dc *host
	if h.d != nil && h.d.core.View() != nil {
		dc = w.hostNamed(hostName(h.d.core.View().DC))
	}
	var present []uint32
	for _, peer := range nodes {
		length := s.length(h, peer)
		if dc != nil && s.length(h, dc) < w.longSilence() { // h stays with a DC that it reaches, even in a minority
			length = max(length, s.length(dc, peer))
		}
		unreliable := slices.ContainsFunc(peer.causes.causes, func(c *cause) bool {
			return c.kind == causeSilence || c.kind == causeOff || c.kind == causeFenced || c.kind == causeFencing
		})
		absent := peer.stopped || peer.isReturningTo(h) || delayed && !wasMember(peer) && !(h.hasMember(peer) && peer.hasMember(h))
		cannotJoin := dc != nil && !h.hasMember(peer) && (s.isImpaired(h, peer) || s.length(h, peer) > 0) // also just after a fault
		if peer == h || length < w.longSilence() && !unreliable && !absent && !cannotJoin {
			present = append(present, peer.id)
		}
	}
	// One node of two can continue alone only in a view of its own, which a restarted daemon does not have yet.
	return !w.surelyQuorate(present) || isRestarting && h.lastView != nil && w.conf.votes.TwoNode && len(present) < 2
}

// isReturningTo reports whether h is outside the view of member, and has started too recently to have joined it. A node
// that merely restarts its daemon stays in the view.
func (h *host) isReturningTo(member *host) bool {
	if h.d == nil || h.w.now-h.d.began >= reconnectTime || member.d == nil || member.d.core.View() == nil {
		return false
	}
	return !slices.ContainsFunc(member.d.core.View().Members, func(p membership.Peer) bool { return p.ID == h.id })
}

// surelyQuorate reports whether the given nodes have quorum, whatever the earlier views were.
func (w *world) surelyQuorate(ids []uint32) bool {
	votes := w.conf.votes
	if votes.TwoNode {
		return len(ids) == 2 || w.fences == nil || w.fences.sbd == nil
	}
	present, total := votes.Total(ids), votes.Total(w.conf.nodes)
	if votes.LastManStanding {
		return len(ids) == len(w.conf.nodes)
	}
	return 2*present > total || 2*present == total && votes.TieBreaker != nil && w.opt.Harmless && slices.Contains(ids, w.conf.nodes[0])
}
