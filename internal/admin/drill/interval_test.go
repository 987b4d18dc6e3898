package drill

import (
	"testing"
	"time"
)

// The host spends a fixed time on each attempt, and a share of its processor on other work in gpcsd.
func TestNextInterval_SettlesByTheCostOfAnAttempt(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name, probe string
		start, cost time.Duration
		otherShare  float64
		want        time.Duration
	}{
		{"fast host", "icmp://192.0.2.1", 10 * ms, ms / 5, 0.01, 10 * ms},
		{"fast host after a busy period", "icmp://192.0.2.1", 100 * ms, ms / 5, 0.01, 10 * ms},
		{"slow host", "http://192.0.2.1/", 10 * ms, 4 * ms, 0.01, 20 * ms},
		{"saturated host", "icmp://192.0.2.1", 10 * ms, 15 * ms, 0.05, 80 * ms},
		{"gpcsd is busy anyway", "icmp://192.0.2.1", 10 * ms, ms, 0.5, 100 * ms},
		{"program", "exec:/usr/local/bin/probe", 100 * ms, ms, 0, 100 * ms},
	} {
		interval := tt.start
		for period := range 10 {
			interval = NextInterval(tt.probe, interval, min(1, tt.otherShare+float64(tt.cost)/float64(interval)))
			if period >= 4 && interval != tt.want {
				t.Errorf("%s: interval after %d periods = %v, want %v", tt.name, period+1, interval, tt.want)
				break
			}
		}
	}
}

func TestTracker_IsUpAtTheMaximumInterval(t *testing.T) {
	now := time.Unix(1000, 0)
	tracker := NewTracker(0, now)
	for range 20 {
		now = now.Add(maxProbeInterval)
		tracker.Add(now, now, nil)
	}
	if m := tracker.Measurement(now.Add(maxProbeInterval)); !m.Up || len(m.Outages) > 0 {
		t.Errorf("Measurement() = %+v, want up without an outage", m)
	}
}
