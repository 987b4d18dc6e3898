package selffence

import (
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/fence"
)

// maxIdleAge is how long the daemon's report that the node is evacuated prevents a reset for a missing release.
const maxIdleAge = time.Second

// ChecksRelease reports whether the watchdog process acts on SetMustRelease. A process of release 0.5 can outlive an
// upgrade, and does not.
func (s *Session) ChecksRelease() bool { return s.state.checksRelease.Load() }

// SetMustRelease records whether a resource may be active that the node has promised to release at the end of its lease.
// If it stays true after that end, the watchdog process resets the machine; see fence.ReleaseCheck. It never blocks.
func (s *Session) SetMustRelease(mustRelease bool) { s.state.mustRelease.Store(mustRelease) }

// releaseEvidence collects the input for fence.ReleaseCheck. It does not allocate.
func (s *state) releaseEvidence(now time.Duration, e *fence.Evidence) fence.ReleaseEvidence {
	// An evacuated node gives up its lease just before it disarms the watchdog. It has recorded what stays active.
	isLeaving := e.Idle != notIdle && now-e.Idle < maxIdleAge
	return fence.ReleaseEvidence{
		MustRelease: s.mustRelease.Load() && !isLeaving,
		LeaseExpiry: e.LeaseExpiry,
		Guard:       lease.Guard(e.Tolerance),
	}
}
