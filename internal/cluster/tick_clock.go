package cluster

import (
	"gpcs/internal/cluster/membership"
	"time"
)

// Wake-ups account for most of the CPU time of an idle node, so the loop runs several ticks per wake-up while the view
// is current.
const (
	// idleTicks applies after an event, and with a quorum device.
	idleTicks = 2
	// restingTicks applies until the next event. It divides the interval of the periodic hellos, and makes each wake-up
	// coincide with a heartbeat, which wakes the process anyway.
	restingTicks = 10
)

// tickClock is the loop's timer. It counts the ticks that pass while the loop sleeps.
type tickClock struct {
	untilBeat func(period time.Duration) time.Duration // see link.Mesh.UntilBeat
	timer     *time.Timer

	// ticks is the number of ticks that end after the last call of arm. The timer fires at
	// dueAt, when the last of them ends.
	ticks int
	dueAt time.Time
}

func newTickClock(untilBeat func(time.Duration) time.Duration) *tickClock {
	t := &tickClock{untilBeat: untilBeat, timer: time.NewTimer(time.Hour)}
	t.arm(1)
	return t
}

// arm sets the timer to the next multiple of the given number of ticks.
func (t *tickClock) arm(multiple int) {
	wait := t.untilBeat(time.Duration(multiple) * membership.TickLength)
	t.dueAt = time.Now().Add(wait)
	if t.ticks = max(1, t.ticksWithin(wait)); multiple == 1 {
		t.ticks = 1
	}
	t.timer.Reset(wait)
}

// ticksWithin returns the number of ticks that end within the last period d before the timer fires.
func (t *tickClock) ticksWithin(d time.Duration) int {
	const tolerance = time.Millisecond // for a timer that fires slightly early by the wall clock
	return int((max(d, 0) + membership.TickLength - tolerance) / membership.TickLength)
}

// resting reports whether the timer is too distant for the core to process an event without its elapsed ticks.
func (t *tickClock) resting() bool { return t.ticks > idleTicks }

// elapsed returns the number of ticks that have ended since arm. A stall does not add to them.
func (t *tickClock) elapsed() int { return max(0, t.ticks-t.ticksWithin(time.Until(t.dueAt))) }

// extraSleep returns how much longer than idleTicks the loop may sleep.
func (t *tickClock) extraSleep() time.Duration {
	return time.Duration(max(0, t.ticks-idleTicks)) * membership.TickLength
}

// runWhileIdle calls tick n times, with the number of calls that are left, but stops when tick returns false. A tick may
// start a proposal, and the remaining ticks would use up its timeout before any member could respond.
func runWhileIdle(n int, tick func(left int) (idle bool)) {
	for left := n - 1; left >= 0; left-- {
		if !tick(left) {
			return
		}
	}
}
