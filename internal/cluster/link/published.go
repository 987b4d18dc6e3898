package link

import (
	"maps"
	"time"
)

// The heartbeat thread needs Mesh.mu, but the other threads have no real-time priority. If one of them is preempted
// while it holds the lock, a busy machine can delay the heartbeats for longer than the tolerance. Code that runs for
// each message or tick therefore avoids the lock, and reads published instead. No code may block, or wait for another
// goroutine, while it holds the lock.

// published is an immutable copy of the mesh state that rarely changes.
type published struct {
	nodes int // number of configured nodes
	// peers is a copy of Mesh.peers. The comment of peer says which fields may be used without Mesh.mu.
	peers map[uint32]*peer
}

// publishLocked updates m.published. It must be called after a change of the configuration.
func (m *Mesh) publishLocked() { m.published.Store(&published{len(m.opt.Nodes), maps.Clone(m.peers)}) }

// publishTimingLocked copies the detector's tolerance and interval. It does not allocate.
func (m *Mesh) publishTimingLocked() {
	m.tolerance.Store(int64(m.detector.tolerance))
	m.agreedTolerance.Store(int64(m.detector.AgreedTolerance()))
	m.interval.Store(int64(m.detector.interval))
}

// Tolerance returns the tolerance in effect. It implements node.Heartbeats.
func (m *Mesh) Tolerance() time.Duration { return time.Duration(m.tolerance.Load()) }

// AgreedTolerance returns the result of Detector.AgreedTolerance.
func (m *Mesh) AgreedTolerance() time.Duration { return time.Duration(m.agreedTolerance.Load()) }

// Interval returns the time between heartbeats.
func (m *Mesh) Interval() time.Duration { return time.Duration(m.interval.Load()) }

// connectTimeout returns the time scale for connection attempts and stalled streams. It is limited, because a long
// tolerance is meant for outages, and must not delay the switch to a route that works.
func (m *Mesh) connectTimeout() time.Duration { return min(m.Tolerance(), helloTimeout) }

// UntilBeat returns the time until the next multiple of period on the wall clock, shifted by this node's heartbeat
// phase. Periodic work that is scheduled this way runs when the daemon wakes up anyway. The result is between 0.25 and
// 1.25 periods.
func (m *Mesh) UntilBeat(period time.Duration) time.Duration {
	wait := period - m.phasedTime()%period
	if wait < period/4 {
		wait += period
	}
	return wait
}

// phasedTime returns the wall-clock time minus this node's heartbeat phase.
func (m *Mesh) phasedTime() time.Duration {
	return time.Duration(time.Now().UnixNano()) - phaseOf(m.opt.Self.ID, m.published.Load().nodes, m.Interval())
}

// Beats returns phasedTime in units of period, rounded to the nearest integer, modulo 2^30. If clocks are
// synchronized, all nodes reach the same number within one heartbeat interval.
func (m *Mesh) Beats(period time.Duration) int {
	const modulus = 1 << 30 // fits a 32-bit int
	return int((m.phasedTime() + period/2) / period % modulus)
}
