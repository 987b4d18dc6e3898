package fence

import (
	"testing"
	"time"
)

// resetTime calls a ReleaseCheck as the watchdog process does, from start until end. It returns the time of the reset, or 0.
// stall returns by how much the sleep that begins at a time is late.
func resetTime(start, end time.Duration, evidence func(now time.Duration) ReleaseEvidence,
	stall func(now time.Duration) time.Duration) time.Duration {
	var c ReleaseCheck
	for now := start; now < end; now += c.Sleep() + stall(now) {
		if c.IsOverdue(now, evidence(now)) {
			return now
		}
	}
	return 0
}

func noStall(time.Duration) time.Duration { return 0 }

func TestReleaseCheck_ResetPrecedesTakeover(t *testing.T) {
	for _, tolerance := range []time.Duration{500 * time.Millisecond, time.Second, 3 * time.Second, 6600 * time.Millisecond, time.Minute} {
		guard := tolerance / 8
		for expiry := 2 * time.Second; expiry < 2*time.Second+SelfFenceTick; expiry += time.Millisecond {
			e := ReleaseEvidence{MustRelease: true, LeaseExpiry: expiry, Guard: guard}
			delay := resetTime(time.Second, time.Minute, func(time.Duration) ReleaseEvidence { return e }, noStall) - expiry
			if delay < guard/2 || delay > guard*5/8 {
				t.Fatalf("%+v: reset %v after the end of the lease, want %v to %v", e, delay, guard/2, guard*5/8)
			}
		}
	}
}

func TestReleaseCheck_ResetsOnlyWithoutConfirmation(t *testing.T) {
	const ms, expiry, guard = time.Millisecond, 10 * time.Second, 800 * time.Millisecond
	const never = time.Hour
	for _, c := range []struct {
		name                   string
		confirmedAt, renewedAt time.Duration
		stallAt, stall         time.Duration
		want                   time.Duration
	}{
		{name: "hung daemon", confirmedAt: never, renewedAt: never, want: expiry + 400*ms},
		{name: "nothing active", confirmedAt: 0, renewedAt: never},
		{name: "late confirmation", confirmedAt: expiry + 399*ms, renewedAt: never},
		{name: "late renewal", confirmedAt: never, renewedAt: expiry + 399*ms},
		{name: "pause across the end", stallAt: expiry - time.Second, stall: 5950 * ms, confirmedAt: expiry + 5399*ms, renewedAt: never},
		{name: "pause during the wait", stallAt: expiry + 350*ms, stall: 600 * ms, confirmedAt: expiry + 1399*ms, renewedAt: never},
		{name: "hung after a pause", stallAt: expiry + 350*ms, stall: 600 * ms, confirmedAt: never, renewedAt: never, want: expiry + 1400*ms},
		{name: "jitter is not a pause", stallAt: expiry + 100*ms, stall: 50 * ms, confirmedAt: never, renewedAt: never, want: expiry + 400*ms},
	} {
		evidence := func(now time.Duration) ReleaseEvidence {
			e := ReleaseEvidence{MustRelease: now < c.confirmedAt, LeaseExpiry: expiry, Guard: guard}
			if now >= c.renewedAt {
				e.LeaseExpiry = never
			}
			return e
		}
		stall := func(now time.Duration) time.Duration {
			if now == c.stallAt {
				return c.stall
			}
			return 0
		}
		if got := resetTime(time.Second, time.Minute, evidence, stall); got != c.want {
			t.Errorf("%s: reset at %v, want %v", c.name, got, c.want)
		}
	}
}
