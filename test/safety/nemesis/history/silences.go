package history

import (
	"slices"
	"time"
)

// reconnectTime is the time that two nodes may need to exchange heartbeats after a fault. Faults with a shorter gap
// between them are one silence.
const reconnectTime = 600 * time.Millisecond

// rejoinTime is the time that a restarted daemon may need to join the cluster after it has begun to respond.
const rejoinTime = 250 * time.Millisecond

// LongSilence returns the length from which a silence is a cause. It is below the tolerance, because a node measures a
// silence from the last heartbeat before the fault to the first heartbeat after it.
func LongSilence(tolerance time.Duration) time.Duration {
	return tolerance - min(tolerance*4/10, 750*time.Millisecond)
}

// LongPause returns the length from which a pause lets a watchdog expire. A node feeds its watchdog once a second.
func LongPause(watchdog time.Duration) time.Duration { return watchdog - 1500*time.Millisecond }

// quorumDevice stands for the quorum device in a link.
const quorumDevice = "#device"

// link is the connection from a node to a peer. A node's link to itself is silent while its daemon does not run.
type link struct{ node, peer string }

// silences measures for how long the injected faults of one round have kept each pair of nodes from communicating.
type silences struct {
	members []string
	long    time.Duration // see LongSilence
	events  []Event       // the Fault and Restart events of the round

	now time.Duration
	// offSince holds the nodes that are off. lastOff holds the time of each node's last power-off.
	offSince, lastOff map[string]time.Duration
	periods           map[link]interval
	// unbroken holds the part of each current silence that follows its last gap.
	unbroken map[link]interval
}

func newSilences(members []string, tolerance time.Duration, events []Event) *silences {
	return &silences{
		members: members, long: LongSilence(tolerance),
		events:   filter(events, func(e Event) bool { return e.Kind == Fault || e.Kind == Restart }),
		offSince: map[string]time.Duration{}, lastOff: map[string]time.Duration{}, periods: map[link]interval{},
		unbroken: map[link]interval{},
	}
}

func (s *silences) isOff(node string) bool {
	_, off := s.offSince[node]
	return off
}

// powerOff ends the silences of a node. Being off is a cause of its own.
func (s *silences) powerOff(node string) {
	s.offSince[node], s.lastOff[node] = s.now, s.now
	for l := range s.periods {
		if l.node == node || l.peer == node {
			delete(s.periods, l)
			delete(s.unbroken, l)
		}
	}
}

// anyInEffect reports whether a fault or restart that matches is in effect now.
func (s *silences) anyInEffect(matches func(Event) bool) bool {
	return slices.ContainsFunc(s.events, func(e Event) bool {
		ended := e.Ended
		if e.Kind == Restart {
			ended += rejoinTime
		}
		return e.Begun <= s.now && s.now <= ended && matches(e)
	})
}

// haltsProcess reports whether e concerns the processes that are now running on a node. A power-off ends such a fault.
func (s *silences) haltsProcess(e Event, node string) bool {
	lastOff, wasOff := s.lastOff[node]
	return (e.Node == node || slices.Contains(e.Nodes, node)) && !(wasOff && lastOff >= e.Begun)
}

// isDown reports whether a node is on, but its daemon does not run.
func (s *silences) isDown(node string) bool {
	return s.anyInEffect(func(e Event) bool {
		return (e.Kind == Restart || e.Effect == Pauses || e.Effect == StopsDaemon) && s.haltsProcess(e, node)
	})
}

// isPausedFor reports whether a node has been paused for at least the given time.
func (s *silences) isPausedFor(node string, d time.Duration) bool {
	return s.anyInEffect(func(e Event) bool {
		return e.Effect == Pauses && s.now-e.Begun >= d && s.haltsProcess(e, node)
	})
}

// isDegraded reports whether a link can fail and recover at any time.
func (s *silences) isDegraded(l link) bool {
	return s.anyInEffect(func(e Event) bool {
		return e.Effect == Degrades && (slices.Contains(e.Nodes, l.node) || slices.Contains(e.Nodes, l.peer))
	})
}

// isDeviceCut reports whether a fault of the quorum device or of its network affects a node.
func (s *silences) isDeviceCut(node string) bool {
	return s.anyInEffect(func(e Event) bool {
		return e.Effect == CutsDevice && (len(e.Nodes) == 0 || slices.Contains(e.Nodes, node))
	})
}

// isImpaired reports whether a fault affects a link now.
func (s *silences) isImpaired(l link) bool {
	switch {
	case s.isOff(l.node) || s.isOff(l.peer):
		return false
	case s.isDown(l.node) || s.isDown(l.peer):
		return true
	case l.node == l.peer:
		return false
	}
	return s.anyInEffect(func(e Event) bool {
		node, peer := slices.Contains(e.Nodes, l.node), slices.Contains(e.Nodes, l.peer)
		switch e.Effect {
		case Isolates, Degrades:
			return node || peer
		case Partitions:
			return node != peer && l.peer != quorumDevice
		case Separates:
			return node && peer
		}
		return false
	})
}

// advance extends the silences of the links that are impaired at the given time.
func (s *silences) advance(now time.Duration) {
	s.now = now
	for _, node := range s.members {
		for _, peer := range append(slices.Clip(s.members), quorumDevice) {
			l := link{node, peer}
			if s.isImpaired(l) {
				extend(s.periods, l, now)
				extend(s.unbroken, l, now)
				continue
			}
			delete(s.unbroken, l)
			if p, silent := s.periods[l]; silent && now-p.to > reconnectTime {
				delete(s.periods, l)
			}
		}
	}
}

// extend makes a link's interval end at the given time. A new interval also begins then.
func extend(intervals map[link]interval, l link, now time.Duration) {
	i, found := intervals[l]
	if !found {
		i.from = now
	}
	intervals[l] = interval{i.from, now}
}

// isLongAgain reports whether a link had a gap after the given time, and has since been silent for long enough to be a
// cause. Even a short gap may have let the nodes rejoin.
func (s *silences) isLongAgain(l link, after time.Duration) bool {
	p, silent := s.unbroken[l]
	return silent && p.from > after && p.to-p.from >= s.long
}

// isLong reports whether a link is in a silence that has become long enough to be a cause.
func (s *silences) isLong(l link) bool {
	p, silent := s.periods[l]
	return silent && p.to-p.from >= s.long
}

// reachable returns a node and the running peers with which it is not in a long silence.
func (s *silences) reachable(node string) []string {
	return slices.DeleteFunc(slices.Clone(s.members), func(peer string) bool {
		return peer != node && (s.isOff(peer) || s.isLong(link{node, peer}))
	})
}
