package drill

import (
	"strings"
	"time"
)

const (
	// ProbeInterval is the minimum time between the starts of two attempts of a probe. Attempts overlap.
	ProbeInterval = 10 * time.Millisecond
	// maxProbeInterval is the maximum time between two attempts. It is below the gap that a Tracker counts as a
	// disturbance. A program always has this interval, because it costs more than a connection.
	maxProbeInterval = 100 * time.Millisecond

	// PacingPeriod is the time between two calls of NextInterval.
	PacingPeriod = time.Second
	// A probe slows down above busyShare of a processor, and speeds up again below calmShare. calmShare is less than
	// half of busyShare, so that doubling the rate does not cause the next slowdown.
	busyShare, calmShare = 0.25, 0.1
)

// IntervalOf returns the minimum time between the starts of two attempts of a probe.
func IntervalOf(probe string) time.Duration {
	if strings.HasPrefix(probe, "exec:") {
		return maxProbeInterval
	}
	return ProbeInterval
}

// MaySlowDown reports whether NextInterval can exceed IntervalOf.
func MaySlowDown(probe string) bool { return IntervalOf(probe) < maxProbeInterval }

// NextInterval returns a probe's interval for the next PacingPeriod. cpuShare is the share of one processor that gpcsd
// has used in the last period.
//
// The observer is often the node that takes over, and gpcsd has a higher priority than its agents. On a slow host, a probe
// at the full rate would make their operations time out.
func NextInterval(probe string, current time.Duration, cpuShare float64) time.Duration {
	switch {
	case cpuShare > busyShare:
		return min(2*current, maxProbeInterval)
	case cpuShare < calmShare:
		return max(current/2, IntervalOf(probe))
	}
	return current
}
