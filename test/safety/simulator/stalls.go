package simulator

import (
	"time"

	"gpcs/internal/cluster/membership"
)

// This file contains the faults in which heartbeats continue although the node cannot make progress.

// inLoop runs a step of the membership loop, or queues it while the loop is stalled.
func (d *daemon) inLoop(step func()) {
	if d.loopStalled {
		d.loopBacklog = append(d.loopBacklog, step)
		return
	}
	step()
}

func (d *daemon) stepView(ev membership.Event) {
	d.inLoop(func() { d.applyEffects(d.core.StepView(ev, d.h.wall())) })
}

// stallLoop blocks a daemon's membership loop. Its heartbeat thread keeps running.
// The simulated quorum device client runs outside the loop, so the step does not apply to a cluster with one.
func (w *world) stallLoop(s *step) {
	h, d, length := s.h, s.h.d, s.between("for", token/4, 2*loopLimit)
	if d == nil || d.loopStalled {
		return
	}
	w.logf("FAULT the membership loop of %s stalls for %v", h.name, length)
	w.silence(length, w.silenceOf(h))
	d.loopStalled = true
	if limit := max(loopLimit, w.timing(&configuration{tolerance: w.longestTolerance()}).Fenced) + token/2; length > limit {
		w.after(limit, func() {
			if !d.dead && !h.stalled && h.resumed < w.now-limit-token && h.holdsLease() {
				w.fail("%s still holds its lease %v after its membership loop stalled", h.name, limit)
			}
		})
	}
	d.after(length, timer, func() {
		backlog := d.loopBacklog
		d.loopStalled, d.loopBacklog = false, nil
		for _, step := range backlog {
			if !d.dead {
				step()
			}
		}
	})
}

// blockStreams drops the TCP traffic of a node. Its datagrams are still delivered.
func (w *world) blockStreams(s *step) {
	h, length := s.h, s.between("for", token/2, 12*token)
	w.logf("FAULT TCP traffic of %s is blocked for %v", h.name, length)
	w.silence(length, w.silenceOf(h))
	h.streamsBlockedUntil = max(h.streamsBlockedUntil, w.now+length)
}

// streamsPass reports whether a stream between two cluster nodes can carry data.
func (w *world) streamsPass(a, b *host) bool {
	return w.now >= max(a.streamsBlockedUntil, b.streamsBlockedUntil)
}

// hangDisk makes writes to a node's disk block for a while.
func (w *world) hangDisk(s *step) {
	h, length := s.h, s.between("for", token, 10*token)
	w.impair(length)
	w.logf("FAULT the disk of %s hangs for %v", h.name, length)
	h.diskHungUntil = max(h.diskHungUntil, w.now+length)
}

// diskDelay returns how long a write that begins now must wait for a hung disk.
func (h *host) diskDelay() time.Duration { return max(h.diskHungUntil-h.w.now, 0) }

// crashLoop kills a daemon repeatedly, each time soon after it has started.
func (w *world) crashLoop(s *step) {
	h, left := s.h, s.number("times", 3+w.choices.IntN(6), 3, 1, 100)
	w.logf("FAULT the daemon of %s crashes %d times", h.name, left)
	var crash func()
	crash = func() {
		if left--; left < 0 {
			return
		}
		down := w.between(0, token/4)
		w.restart(h, down)
		next := down + w.between(token/20, token)
		w.lastsFor(next)
		w.unlessHealed(next, crash)
	}
	crash()
}
