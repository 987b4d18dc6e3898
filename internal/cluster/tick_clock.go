package cluster

import "time"

// Wake-ups account for most of the CPU time of an idle node, so the loop runs several ticks per wake-up while the view
// is current.
const (
	// idleTicks makes each wake-up coincide with a heartbeat, which wakes the process anyway.
	idleTicks = 2
	// restingTicks applies until the next event. It divides the interval of the periodic hellos.
	restingTicks = ticksPerToken / 2
	// maxRest is the longest period for which restingTicks is used.
	maxRest = 500 * time.Millisecond
)

// tickClock is the loop's timer. It counts the ticks that pass while the loop sleeps.
type tickClock struct {
	untilBeat func(period time.Duration) time.Duration // see link.Mesh.UntilBeat
	timer     *time.Timer

	// ticks is the number of ticks, each of the given length, from armedAt until the timer fires.
	ticks   int
	length  time.Duration
	armedAt time.Time
}

func newTickClock(untilBeat func(time.Duration) time.Duration, length time.Duration) *tickClock {
	t := &tickClock{untilBeat: untilBeat, timer: time.NewTimer(time.Hour)}
	t.arm(length, 1)
	return t
}

// arm sets the timer to the next multiple of the given number of ticks.
func (t *tickClock) arm(length time.Duration, multiple int) {
	wait := t.untilBeat(time.Duration(multiple) * length)
	t.ticks, t.length, t.armedAt = max(1, int((wait+length/2)/length)), length, time.Now()
	if multiple <= idleTicks {
		t.ticks = min(t.ticks, multiple)
	}
	t.timer.Reset(wait)
}

// resting reports whether the timer is too distant for the core to process an event without its elapsed ticks.
func (t *tickClock) resting() bool { return t.ticks > idleTicks }

// elapsed returns the number of whole ticks that have passed since arm. A stall does not add to them.
func (t *tickClock) elapsed() int { return min(t.ticks, int(time.Since(t.armedAt)/t.length)) }

// extraSleep returns how much longer than idleTicks the loop may sleep.
func (t *tickClock) extraSleep() time.Duration {
	return time.Duration(max(0, t.ticks-idleTicks)) * t.length
}
