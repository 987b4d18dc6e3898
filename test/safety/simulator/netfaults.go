package simulator

import (
	"slices"
	"time"
)

// block drops the traffic from one host to another for the duration d. The caller must tell the oracle.
func (w *world) block(from, to *host, d time.Duration) {
	if from != to {
		w.raise(w.net.blockCount(from.index, to.index), d)
	}
}

// raise increments one of the network's fault counters for the duration d.
func (w *world) raise(counter *int, d time.Duration) {
	*counter++
	w.unlessHealed(d, func() { *counter = max(*counter-1, 0) })
}

// blockBetween drops the traffic between h and the peers, in the direction that the step gives from the viewpoint of h.
func (w *world) blockBetween(s *step, h *host, peers []*host, d time.Duration) {
	direction := s.oneOf("direction", "both", "in", "out")
	for _, peer := range peers {
		if direction != "in" {
			w.block(h, peer, d)
		}
		if direction != "out" {
			w.block(peer, h, d)
		}
	}
}

// groupsOf returns, for each host, 1 + the index of the last list that has it, or 0.
func (w *world) groupsOf(lists ...[]*host) []int {
	groups := make([]int, len(w.hosts))
	for i, list := range lists {
		for _, h := range list {
			groups[h.index] = i + 1
		}
	}
	return groups
}

// partition splits the nodes into two or three partitions.
func (w *world) partition(s *step) {
	var third []*host
	if w.choices.IntN(4) == 0 {
		third = slices.DeleteFunc(slices.Clone(w.hosts), func(*host) bool { return w.choices.IntN(3) != 0 })
	}
	groups, d := w.groupsOf(s.someNodes("nodes", 2), s.nodes("third", third)), s.between("for", token/10, 8*token)
	h := w.pauseBeforeLeaseExpiry(s, groups)
	if h == nil || w.chance(2) {
		w.blockPartitions(groups, d)
		return
	}
	// Make another node miss the last heartbeats that h sends before the partition.
	lead := w.between(beat, 2*beat)
	w.dropDatagramsTo(h, w.hosts[w.rnd.IntN(len(w.hosts))], lead)
	w.unlessHealed(lead, func() { w.blockPartitions(groups, d) })
}

// blockPartitions blocks the traffic between nodes in different partitions. groups is indexed by host.
func (w *world) blockPartitions(groups []int, d time.Duration) {
	w.logf("FAULT partition %v for %v", groups, d)
	w.silence(d, w.partitionOf(groups))
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if groups[a.index] != groups[b.index] {
				w.block(a, b, d)
			}
		}
	}
}

// pauseBeforeLeaseExpiry implements the option "pause". It stalls a node just before its lease expires, for at most as long as
// the guard time allows. It prefers a node that has to release a virtual IP. It returns the chosen node, or nil.
func (w *world) pauseBeforeLeaseExpiry(s *step, groups []int) *host {
	if !s.flag("pause", w.opt.Engine && !w.opt.Fencing && w.choices.IntN(7) < 3) || w.plan == nil {
		return nil
	}
	h := w.hosts[w.rnd.IntN(len(w.hosts))]
	for _, other := range w.hosts {
		side := slices.DeleteFunc(slices.Clone(groups), func(group int) bool { return group != groups[other.index] })
		if 2*len(side) < len(groups) && other.machine.hasVirtualIP() {
			h = other
		}
	}
	if h.d == nil {
		return nil
	}
	d, end := h.d, w.now+token+2*beat
	var again func()
	again = func() {
		switch {
		case h.d != d || w.now > end:
		case d.judge.Next(h.now()) > h.now()+2*time.Millisecond: // no peer is about to time out
			w.unlessHealed(time.Millisecond, again)
		default:
			w.pause(h, w.between(maxCoveredStall/4, maxCoveredStall))
		}
	}
	w.unlessHealed(token-2*beat, again)
	return h
}

func (w *world) isolate(s *step) {
	d := s.between("for", token/10, 6*token)
	w.logf("FAULT %s is isolated for %v", s.h.name, d)
	w.silence(d, w.silenceOf(s.h))
	w.blockBetween(s, s.h, w.hosts, d)
}

func (w *world) outage(s *step) {
	groups := make([]int, len(w.hosts))
	for i := range groups {
		groups[i] = i
	}
	w.blockPartitions(groups, s.between("for", token/10, 6*token))
}

// cutLink blocks the traffic between two nodes, in one or both directions.
func (w *world) cutLink(s *step) {
	h, other, d, both := s.h, s.node("to"), s.between("for", token/10, 6*token), s.oneIn("both", 2)
	if h == other {
		return
	}
	w.logf("FAULT traffic from %s to %s is blocked for %v (both directions: %v)", h.name, other.name, d, both)
	w.silence(d, w.silenceOf(h, other))
	if w.block(h, other, d); both {
		w.block(other, h, d)
	}
}

// dropDatagrams drops the datagrams to another node but lets streams pass. The fault lasts about one token timeout, so it is
// possible that only one of the two nodes declares the other lost.
func (w *world) dropDatagrams(s *step) {
	w.dropDatagramsTo(s.h, s.node("to"), s.between("for", token-2*beat, token+3*beat))
}

func (w *world) dropDatagramsTo(h, other *host, d time.Duration) {
	w.logf("FAULT datagrams from %s to %s are dropped for %v", h.name, other.name, d)
	w.silence(d, w.silenceOf(h, other))
	w.raise(&w.net.filtered[h.index*w.net.n+other.index], d)
}

// resetStreams resets some of a node's connections. Part of the data in flight is lost.
func (w *world) resetStreams(s *step) {
	if s.h.d == nil {
		return
	}
	w.impair(0)
	for _, p := range s.h.d.peers {
		if p == nil || p.conn == nil || w.chance(2) {
			continue
		}
		c := p.conn
		for e := range c.pipes {
			if wr := &c.pipes[e]; len(wr.waiting) > 0 {
				wr.waiting = wr.waiting[:w.rnd.IntN(len(wr.waiting)+1)]
			}
			c.push(e, frame{kind: frameEnd})
		}
	}
}

// noise drops and delays packets on the whole network.
func (w *world) noise(s *step) {
	loss, jitter := s.number("loss", w.choices.IntN(40), 0, 0, 100), s.between("jitter", 0, 300*time.Millisecond)
	d := s.between("for", token, 5*token)
	w.logf("FAULT %d %% of packets are dropped, and others delayed by up to %v, for %v", loss, jitter, d)
	w.destabilize(d)
	w.net.loss, w.net.jitter = loss, jitter
	w.unlessHealed(d, func() { w.net.loss, w.net.jitter = 0, 0 })
}
