package membership

// helloSchedule decides when a node broadcasts its hello. It is independent of views and peers. All times are in ticks.
type helloSchedule struct {
	// lastTick is the tick of the last broadcast.
	lastTick int
	// nextTick is the tick at which a delayed hello is due, or 0 if none is scheduled.
	nextTick int
}

// sent records a broadcast and cancels any delayed hello.
func (h *helloSchedule) sent(now int) {
	h.lastTick = now
	h.cancel()
}

// pending reports whether a delayed hello is scheduled.
func (h *helloSchedule) pending() bool { return h.nextTick != 0 }

// cancel drops the delayed hello.
func (h *helloSchedule) cancel() { h.nextTick = 0 }

// schedule schedules a hello for the given tick, unless one is due earlier.
func (h *helloSchedule) schedule(at int) {
	if !h.pending() || at < h.nextTick {
		h.nextTick = at
	}
}

// throttle reports whether fewer than pause ticks have passed since the last broadcast. If so, it schedules a hello for
// the end of the pause.
func (h *helloSchedule) throttle(now, pause int) bool {
	if now-h.lastTick >= pause {
		return false
	}
	h.schedule(h.lastTick + pause)
	return true
}

// delayedDue reports whether a delayed hello is due.
func (h *helloSchedule) delayedDue(now int) bool { return h.pending() && now >= h.nextTick }

// periodicDue reports whether a periodic hello is due. common is Tick.Common. If the common clock jumps or ticks are
// missed, the hello's timing shifts by at most half an interval.
func (h *helloSchedule) periodicDue(now, common, interval int) bool {
	since := now - h.lastTick
	if common == 0 {
		return since >= interval
	}
	isAligned := common%interval == 0 && since >= interval/2
	isOverdue := since >= interval*3/2
	return isAligned || isOverdue
}
