package history

import (
	"slices"
	"time"
)

// This file derives causes from silences: which node the cluster may exclude, and which nodes may lose quorum.

// advance records the causes that the silences have created by the given time.
func (r *round) advance(now time.Duration) {
	s, cluster := r.silences, r.setup.Cluster
	s.advance(now)
	for _, node := range cluster.Members {
		for _, peer := range cluster.Members {
			r.observeLink(link{node, peer})
		}
		if device := (link{node, quorumDevice}); !r.lost[device] && (s.isDeviceCut(node) || s.isLong(device)) {
			r.lost[device], r.hasNewLoss = true, true
		}
		if cluster.Watchdog > 0 && s.isPausedFor(node, LongPause(cluster.Watchdog)) {
			r.addCause(node, permitReset)
		}
	}
	if !r.hasNewLoss {
		return
	}
	r.hasNewLoss = false
	lossOfQuorum := permitStops
	if cluster.Watchdog > 0 {
		lossOfQuorum |= permitReset
	}
	for _, node := range cluster.Members {
		// A silence that has just become a cause for the node is the same event as its loss of quorum.
		covered := slices.ContainsFunc(r.causes[node], func(c *cause) bool {
			return c.left == permitStops|permitShutdown
		})
		if !covered && !s.isOff(node) && r.mayLackQuorum(node) {
			r.addCause(node, lossOfQuorum)
		}
	}
}

// observeLink creates a cause if a link's silence has just become long. A degraded link can fail again, so it creates
// one cause for each long silence that fits into the fault.
func (r *round) observeLink(l link) {
	s := r.silences
	if !s.isLong(l) {
		delete(r.blamedAt, l)
		return
	}
	if !r.lost[l] {
		r.lost[l], r.hasNewLoss = true, true
	}
	at, blamed := r.blamedAt[l]
	again := s.isLongAgain(l, at) || s.isDegraded(l) && s.now-at >= s.long
	if blamed && !again || !r.isToBlame(l) {
		return
	}
	r.blamedAt[l], r.hasNewLoss = s.now, true
	c := r.addCause(l.node, permitStops|permitShutdown)
	c.peers = append(c.peers, l.peer)
}

// isToBlame reports whether the cluster may exclude l.node because of a long silence on l. It may not if the peer is
// down, if the peer reaches fewer nodes, or if the tie breaker decides against the peer.
func (r *round) isToBlame(l link) bool {
	s := r.silences
	wasDown := func(node string) bool { return s.isDown(node) || s.isLong(link{node, node}) }
	switch {
	case wasDown(l.node):
		return true
	case wasDown(l.peer):
		return false
	case s.isDegraded(l):
		return true
	}
	own, other := s.reachable(l.node), s.reachable(l.peer)
	return len(own) <= len(other) && !(r.isQuorum(len(own), own) && !r.isQuorum(len(other), other))
}

// loseNode records that no node can count on the vote of the given node any longer.
func (r *round) loseNode(gone string) {
	for _, node := range r.setup.Cluster.Members {
		r.lost[link{node, gone}] = true
	}
	r.hasNewLoss = true
}

// mayLackQuorum reports whether a node and the peers that it can rely on may be too few for quorum.
func (r *round) mayLackQuorum(node string) bool {
	members := r.setup.Cluster.Members
	if len(members) == 2 && !(r.setup.QuorumDevice && r.lost[link{node, quorumDevice}]) {
		return false // two_node or the device keeps a lone node quorate
	}
	present := slices.DeleteFunc(slices.Clone(members), func(peer string) bool {
		return peer != node && r.lost[link{node, peer}]
	})
	// Of two peers that have lost each other, the cluster may exclude either one.
	conflicts, certain := 0, slices.Clone(present)
	for i, a := range present {
		for _, b := range present[:i] {
			if a != node && b != node && r.lost[link{a, b}] {
				conflicts++
				certain = slices.DeleteFunc(certain, func(peer string) bool { return peer == a || peer == b })
			}
		}
	}
	return !r.isQuorum(max(len(present)-conflicts, len(certain)), certain)
}

// isQuorum reports whether a number of nodes has quorum without a quorum device, if they include the given nodes.
func (r *round) isQuorum(count int, including []string) bool {
	c := r.setup.Cluster
	return 2*count > len(c.Members) ||
		2*count == len(c.Members) && c.TieBreaker && slices.Contains(including, c.Members[0])
}
