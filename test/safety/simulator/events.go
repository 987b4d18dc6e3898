package simulator

import "time"

// event is an action scheduled on the virtual clock. Events with the same time run in the order in which they were
// scheduled.
type event struct {
	at   time.Duration
	seq  uint64
	do   func()
	p    *process  // the owning process, or nil
	kind eventKind // used only if p is not nil
	// dueAt is the time of the event on the clock of p's host.
	dueAt time.Duration
}

func (e event) before(o event) bool { return e.at < o.at || (e.at == o.at && e.seq < o.seq) }

// alarm is a one-shot timer. Setting it again cancels the previous setting.
type alarm int

func (a *alarm) set(p *process, at time.Time, do func()) {
	*a++
	this := *a
	p.after(at.Sub(p.h.wall()), timer, func() {
		if *a == this {
			do()
		}
	})
}

// eventQueue is a binary heap of pending events.
type eventQueue struct {
	heap []event
	seq  uint64
}

func (q *eventQueue) add(e event) {
	q.seq++
	e.seq = q.seq
	q.heap = append(q.heap, e)
	for i := len(q.heap) - 1; i > 0; {
		up := (i - 1) / 2
		if !q.heap[i].before(q.heap[up]) {
			return
		}
		q.heap[i], q.heap[up] = q.heap[up], q.heap[i]
		i = up
	}
}

func (q *eventQueue) next() (e event, ok bool) {
	if len(q.heap) == 0 {
		return event{}, false
	}
	e = q.heap[0]
	last := len(q.heap) - 1
	q.heap[0] = q.heap[last]
	q.heap[last] = event{}
	q.heap = q.heap[:last]
	for i := 0; ; {
		least := i
		for _, k := range [2]int{2*i + 1, 2*i + 2} {
			if k < last && q.heap[k].before(q.heap[least]) {
				least = k
			}
		}
		if least == i {
			return e, true
		}
		q.heap[i], q.heap[least] = q.heap[least], q.heap[i]
		i = least
	}
}
