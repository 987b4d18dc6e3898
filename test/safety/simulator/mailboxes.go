package simulator

import (
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
)

// mailboxWatcher models the processes of package fence/selffence that poll the SBD disks. They outlive the daemon.
type mailboxWatcher struct {
	s       *sbdSetup
	h       *host
	cleared []bool          // by disk: the message from before this start has been removed
	read    []time.Duration // by disk: when the last successful read began; 0 means never
	ordered bool            // a disk has told the node to reset itself
	onRead  func()          // called after each successful read
}

func (s *sbdSetup) watch(h *host) *mailboxWatcher {
	t := &mailboxWatcher{s: s, h: h, cleared: make([]bool, len(s.disks)), read: make([]time.Duration, len(s.disks)), onRead: func() {}}
	h.watcher = t
	for n := range s.disks {
		t.poll(n)
	}
	return t
}

// obey acts on an SBD message that tells this node to fence itself.
func (t *mailboxWatcher) obey(m sbd.Message) {
	if p := t.h.watchdog.process; p != nil {
		p.evidence.Ordered = true
	}
	t.h.obey(m)
}

// poll reads the node's mailbox on disk n and then schedules the next read.
func (t *mailboxWatcher) poll(n int) {
	w, d, at, message := t.s.w, t.s.disks[n], t.s.w.now, sbd.Clear
	if t.h.watcher != t {
		return // the processes have ended
	}
	d.request(t.h, func() {
		if !t.cleared[n] {
			delete(d.mail, t.h)
		}
		t.cleared[n] = true
		message = d.mail[t.h]
	}, func(ok bool) {
		switch {
		case !ok || t.h.watcher != t:
		case message.Fatal() && w.opt.Mutant != ignoreSBDMessages:
			if !t.ordered {
				t.ordered = true
				t.obey(message)
			}
		default:
			t.read[n] = at
			t.onRead()
		}
	}, func() { w.after(max(at+t.s.PollInterval()-w.now, 0), func() { t.poll(n) }) })
}

// disksReadSince returns the number of disks that have been read successfully since at.
func (t *mailboxWatcher) disksReadSince(at time.Duration) (n int) {
	for _, read := range t.read {
		if read > 0 && read >= at {
			n++
		}
	}
	return n
}

// await calls then(true) once enough disks have been read again, or then(false) after the timeout.
func (t *mailboxWatcher) await(timeout time.Duration, then func(ok bool)) {
	w, from, over := t.s.w, t.s.w.now, false
	end := func(ok bool) {
		if !over && t.h.watcher == t {
			over, t.onRead = true, func() {}
			then(ok)
		}
	}
	t.onRead = func() {
		if sbd.HasReadQuorum(t.disksReadSince(from), len(t.s.disks)) {
			end(true)
		}
	}
	w.after(timeout, func() { end(false) })
}

// ready reports whether a machine may start its daemon. If the watchdog is not armed yet,
// the machine first reads the disks. With SBD_DELAY_START, it then waits for as long as its
// fencing would take, and reads them again.
func (s *sbdSetup) ready(h *host) bool {
	if s == nil || h.prepared || h.watchdog.process != nil && h.watchdog.process.core.MayRun {
		return true
	}
	if h.preparing {
		return false
	}
	braked := fence.BrakedStartDelay(h.doc, h.idText(), s.MsgWait, s.w.longestTolerance(), 0)
	if len(s.disks) == 0 {
		s.arm(h)
		if boots := h.boots; braked > 0 && h.leaseExpiry == 0 {
			h.preparing = true
			s.w.after(braked, func() {
				if h.boots == boots {
					h.preparing, h.prepared = false, true
					h.boot()
				}
			})
		}
		return !h.preparing
	}
	const timeout = 15 * token
	h.preparing = true
	t := s.watch(h)
	start := func(ok bool) {
		h.preparing, h.prepared = false, ok
		if ok {
			h.watchdog.process.core.MayRun = true
		} else {
			s.w.logf("%s does not start: cannot read the SBD disks", h.name)
			h.disarm()
		}
		h.boot() // start the daemon, or begin the next attempt
	}
	t.await(timeout, func(ok bool) {
		if ok {
			s.arm(h)
			h.watchdog.process.evidence.Ordered = t.ordered
		}
		if !ok || !s.delayed && braked == 0 {
			start(ok)
			return
		}
		s.w.after(max(s.MsgWait, braked), func() { t.await(timeout, start) })
	})
	return false
}
