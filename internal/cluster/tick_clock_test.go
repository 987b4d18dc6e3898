package cluster

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Timeouts are measured in ticks, so resting must neither add nor lose ticks.
func TestTickClock_CountsTheTicksThatPass(t *testing.T) {
	for _, tc := range []struct {
		multiple          int
		wait, interrupted time.Duration
		ticks, elapsed    int
		extraSleep        time.Duration
	}{
		{1, 20 * time.Millisecond, 0, 1, 0, 0},
		{idleTicks, 55 * time.Millisecond, 10 * time.Millisecond, 2, 1, 0},
		{restingTicks, 499 * time.Millisecond, 245 * time.Millisecond, 10, 4, 400 * time.Millisecond},
		{restingTicks, 150 * time.Millisecond, time.Minute, 3, 3, 50 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			clock := newTickClock(func(time.Duration) time.Duration { return tc.wait })
			clock.arm(tc.multiple)
			time.Sleep(tc.interrupted)
			if clock.ticks != tc.ticks || clock.elapsed() != tc.elapsed || clock.extraSleep() != tc.extraSleep || clock.resting() != (tc.extraSleep > 0) {
				t.Errorf("%+v: got %d ticks, %d elapsed, an extra sleep of %v, resting %t", tc, clock.ticks, clock.elapsed(), clock.extraSleep(), clock.resting())
			}
		})
	}
}

func TestRunWhileIdle_StopsWhenTheCoreBecomesBusy(t *testing.T) {
	var got []int
	runWhileIdle(10, func(left int) bool {
		got = append(got, left)
		return left > 8
	})
	if want := []int{9, 8}; !slices.Equal(got, want) {
		t.Errorf("ran the ticks %v, want %v", got, want)
	}
}
