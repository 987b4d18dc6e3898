package simulator

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/test/safety/oracle"
)

// rejoinTime is what a new daemon needs to become a member again. It is part of the silence of a restart.
const rejoinTime = 150 * time.Millisecond

// longestHarmless returns the longest duration of a step that the cluster must tolerate.
func (w *world) longestHarmless(step string) time.Duration {
	switch d := w.toleratedSilence(); {
	case step == "restart":
		return d - rejoinTime
	case step == "pause" && w.fences != nil && w.fences.sbd != nil:
		return min(d, w.fences.sbd.longestPause())
	default:
		return d
	}
}

func (w *world) restartStep(s *step) { w.restart(s.h, s.between("for", 0, 2*grace)) }

// restart kills the daemon and starts it again after downtime. Resources keep running.
func (w *world) restart(h *host, downtime time.Duration) {
	w.logf("FAULT the daemon of %s is down for %v", h.name, downtime)
	if d := downtime + rejoinTime; w.isWithinGrace(h, d) {
		w.fault(oracle.Silence, d, oracle.Scope{Resources: append(w.guestsRoutedBy([]*host{h}), w.plan.virtualIPs...)})
	} else {
		w.silence(d, w.silenceOf(h))
	}
	h.restartDaemon(downtime)
}

// isWithinGrace reports whether a restart costs at most the lease, and not the membership. docs/concepts/guarantees.md then lets only
// the virtual IPs restart. With SBD, the end of the lease can reset the node.
func (w *world) isWithinGrace(h *host, d time.Duration) bool {
	return w.plan != nil && !h.isRemote() && (w.fences == nil || w.fences.sbd == nil) &&
		d < w.grace(w.conf)-(w.conf.tolerance-w.toleratedSilence())
}

func (h *host) restartDaemon(downtime time.Duration) {
	h.kill()
	h.w.after(downtime, h.boot)
}

func (w *world) pauseStep(s *step) { w.pause(s.h, s.between("for", token/4, 7*token/2)) }

// pause stalls a machine.
func (w *world) pause(h *host, d time.Duration) {
	switch {
	case h.stalled || !h.power:
	case w.fences != nil && w.fences.sbd != nil:
		w.reportFault(oracle.Event{Effect: oracle.Silence, Scope: w.silenceOf(h), Tolerated: w.fences.sbd.longestPause()}, d)
	default:
		w.silence(d, w.silenceOf(h))
	}
	h.stall(d)
}

func (w *world) powerCut(s *step) { w.powerCycle(s.h, s.between("for", token/2, 8*token)) }

func (w *world) powerCycle(h *host, d time.Duration) {
	w.fault(oracle.Loss, d, w.lossOf(h))
	h.setMains(false)
	w.unlessHealed(d, func() { h.setMains(true) })
}

func (w *world) blackout(*step) {
	for _, h := range w.hosts {
		w.powerCycle(h, w.between(token/2, 8*token))
	}
}

// setClock sets a node's wall clock to a time that is not before the start of the history.
func (w *world) setClock(s *step) {
	s.h.clockOffset = s.between("to", time.Millisecond, 1000*token) - w.now
	w.logf("FAULT the clock of %s is %v fast", s.h.name, s.h.clockOffset)
	w.impair(0)
}

// newDisk power-cycles a node and gives it an empty disk. It does so only if no acknowledged change can be lost: the
// other nodes must form a quorum and have the newest CIB on disk.
func (w *world) newDisk(s *step) {
	h, newest := s.h, s.h
	for _, other := range w.members() {
		if other.storedStamp().Compare(newest.storedStamp()) > 0 {
			newest = other
		}
	}
	if !w.conf.has(h.id) {
		return
	}
	var others []uint32
	for _, other := range w.membersExcept(h) {
		others = append(others, other.id)
		if confirmedPosition(other.doc) < confirmedPosition(h.doc) {
			return
		}
		if other.storedStamp() != newest.storedStamp() || other.stalled || other.d == nil || other.d.saving || other.diskFull ||
			other.d.core.View() == nil || !other.d.core.Open() ||
			!other.d.core.View().Quorum.Quorate || len(other.d.core.View().Members) < len(w.conf.nodes)-1 {
			return
		}
	}
	if !w.conf.votes.TwoNode && !w.conf.votes.IsQuorum(others, quorum.Memory{}, false) {
		return // h might be quorate alone, and could not know that a cluster existed before
	}
	w.powerCut(s)
	h.loseDisk()
}

// storedStamp returns the stamp of the configuration on the host's disk.
func (h *host) storedStamp() membership.Stamp {
	return membership.Stamp{Lineage: membership.Lineage{Ballot: h.lineage.Ballot}, Version: cib.Version{Epoch: h.doc.Version().Epoch}}
}

func (w *world) slowDisk(s *step) {
	h, d := s.h, s.between("for", token, 10*token)
	h.maxWriteTime = s.between("latency", 0, 2*token)
	w.logf("FAULT disk writes on %s take up to %v for %v", h.name, h.maxWriteTime, d)
	w.impair(d)
	w.unlessHealed(d, func() { h.maxWriteTime = 0 })
}

func (w *world) fullDisk(s *step) {
	h, d := s.h, s.between("for", token/10, 6*token)
	w.logf("FAULT the disk of %s is full for %v", h.name, d)
	w.impair(d)
	h.diskFull = true
	w.unlessHealed(d, func() { h.diskFull = false })
}

func (w *world) requestLeave(s *step) {
	h, d := s.h, s.h.d
	if d == nil {
		return
	}
	d.runOrDefer(arrival, func() { d.engine.leave(d) })
	absence := s.between("for", 2*token, 8*token)
	w.lastsFor(absence)
	w.unlessHealed(absence, func() {
		if h.stopped {
			h.boot()
		}
	})
}
