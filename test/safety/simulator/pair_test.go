package simulator

import (
	"slices"
	"testing"
)

// This test runs a few histories of a pair with takeover=lease. `make sim` runs thousands.
func TestRun_PairHistories(t *testing.T) {
	total := runSeeds(t, 24, Options{Pair: true})
	if total.MaxTakeoverTime == 0 {
		t.Errorf("stats = %+v, want a timed takeover", total)
	}
	wantInjected(t, total, slices.Concat(qnetdFaults, []weighted{{1, "stop-clock"}, {1, "restart"}, {1, "pause"}}))
}

func TestStopClock_DelaysTimersAndWatchdog(t *testing.T) {
	w := newWorld(Options{Pair: true})
	w.start()
	h := w.hosts[0]
	began, before, boots := w.now, h.now(), h.boots
	firedAt, firedOnClock := began, before
	h.d.after(token/10, timer, func() { firedAt, firedOnClock = w.now, h.now() })
	length := 2 * w.fences.sbd.Watchdog
	w.silence(length, w.silenceOf(h))
	h.stallWith(stoppedClock, length)
	w.runUntil(w.now+length+token/10, nil)
	if h.boots != boots {
		t.Fatal("the watchdog has reset the machine although its clock had stopped")
	}
	if firedAt-began != length+token/10 || firedOnClock-before != token/10 {
		t.Errorf("a timer of %v fired after %v, and after %v on the host's clock, with a pause of %v",
			token/10, firedAt-began, firedOnClock-before, length)
	}
}
