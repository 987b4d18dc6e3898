package simulator

import "time"

// process is one run of a program on a host. It dies and stalls with the host.
type process struct {
	h     *host
	began time.Duration
	dead  bool
}

// after schedules the function do to run after a delay. The function is not called if the process has died by then.
func (p *process) after(after time.Duration, kind eventKind, do func()) {
	p.h.w.events.add(event{at: p.h.w.now + after, do: do, p: p, kind: kind, dueAt: p.h.now() + after})
}

// handle runs an event of the process, unless it is a timer that a stopped clock has delayed.
func (p *process) handle(e event) {
	if e.kind != timer || p.dead || !p.h.delayTimer(e.dueAt, func() { p.handle(e) }) {
		p.runOrDefer(e.kind, e.do)
	}
}

// runOrDefer calls do immediately, or after the stall if the host is stalled. It does nothing if the process has died.
func (p *process) runOrDefer(kind eventKind, do func()) {
	switch {
	case p.dead:
	case p.h.stalled:
		p.h.backlog = append(p.h.backlog, deferredEvent{kind, func() { p.runOrDefer(kind, do) }})
	default:
		do()
	}
}

func (p *process) program() *process { return p }
