package link

import (
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
)

// Lease reports that this node acquired or lost its membership lease.
type Lease struct{ Held bool }

func (Lease) event() {}

// Lease returns the holder of this node's membership lease, which the detector renews.
func (j *Detector) Lease() *lease.Holder { return j.lease }

// LoopRan records that the membership loop ran. If it does not run again within limit,
// the node gives up its lease and stops sending heartbeats, so that its peers exclude it.
func (j *Detector) LoopRan(now, limit time.Duration) { j.loopDeadline = now + limit }

// Responsive reports whether the membership loop has run recently enough to send heartbeats.
func (j *Detector) Responsive(now time.Duration) bool {
	return j.loopDeadline == 0 || now < j.loopDeadline
}

// checkLease renews the lease and returns the event for a change, if any.
func (j *Detector) checkLease(now time.Duration) []Event {
	if j.lastCheck >= 0 && j.loopDeadline != 0 && now-j.lastCheck >= j.tolerance {
		j.loopDeadline += now - j.lastCheck // the whole process stalled, not only the loop
	}
	if change := j.lease.Check(now, j.Responsive(now)); change != lease.Unchanged {
		return []Event{Lease{Held: change == lease.Acquired}}
	}
	return nil
}

// InheritLease takes over the lease of an earlier daemon. left is the time that remains on the lease, and is negative
// if it has ended. InheritLease must be called before Run.
func (m *Mesh) InheritLease(left time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.detector.lease.Inherit(m.now()+left, m.now())
}

// SetLeaseTerms implements node.Heartbeats. Calls must not overlap.
func (m *Mesh) SetLeaseTerms(t membership.LeaseTerms) {
	if last := m.leaseTerms.Load(); last != nil && last.Equal(t) {
		return // the core sets the terms after each step, and they rarely change
	}
	m.leaseTerms.Store(new(t))
	m.mu.Lock()
	urgent := m.detector.SetTerms(t, m.now())
	m.publishTimingLocked()
	m.unlockAndBeat(urgent)
}

// SetDeviceVote implements node.Heartbeats.
func (m *Mesh) SetDeviceVote(left time.Duration) {
	m.mu.Lock()
	now := m.now()
	m.unlockAndBeat(m.detector.lease.SetDeviceVote(now+left, now))
}

// unlockAndBeat unlocks m.mu. If urgent is true, it makes the heartbeat thread check the lease and send heartbeats at
// once, and then poll for the replies. That thread preempts its waker, so it must not be woken under the lock.
func (m *Mesh) unlockAndBeat(urgent bool) {
	if urgent {
		m.fastPollUntil = max(m.fastPollUntil, m.now()+fastPollTime/2)
		defer m.alarm.ring()
	}
	m.mu.Unlock()
}

// GrantedLeases implements node.Heartbeats.
func (m *Mesh) GrantedLeases() map[uint32]time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector.lease.Given(m.now())
}

// LongestGrant implements node.Heartbeats.
func (m *Mesh) LongestGrant() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.detector.lease.LongestGrant(m.now())
}

// IsGranting implements node.Heartbeats. It makes the heartbeat thread poll, because the caller is waiting for a change.
func (m *Mesh) IsGranting(id uint32) bool {
	m.mu.Lock()
	granting := m.detector.IsGranting(id)
	m.unlockAndBeat(granting && m.now() >= m.fastPollUntil)
	return granting
}

// Expel declares an incarnation of a peer lost; see Detector.Expel.
func (m *Mesh) Expel(p membership.Peer, ifSilent bool) {
	m.mu.Lock()
	events := m.detector.Expel(p, ifSilent, m.now())
	m.mu.Unlock()
	m.deliver(events)
}

// Silence implements node.Heartbeats.
func (m *Mesh) Silence(id uint32) (time.Duration, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	heard := m.detector.LastHeard(id)
	return now - heard, heard != 0
}

// LoopRan records that the membership loop ran; see Detector.LoopRan.
func (m *Mesh) LoopRan(limit time.Duration) { m.loopDeadline.Store(int64(m.now() + limit)) }

// applyLoopDeadlineLocked passes the last call of LoopRan to the detector.
func (m *Mesh) applyLoopDeadlineLocked() {
	if deadline := m.loopDeadline.Swap(0); deadline != 0 {
		m.detector.loopDeadline = time.Duration(deadline)
	}
}
