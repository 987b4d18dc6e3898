package link

import (
	"encoding/binary"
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
	if j.lastCheck >= 0 && j.loopDeadline != 0 && now-j.lastCheck >= j.token {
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
	m.detector.lease.Inherit(m.now() + left)
}

// SetLeaseTerms implements node.Heartbeats. Calls must not overlap.
func (m *Mesh) SetLeaseTerms(t membership.LeaseTerms) {
	if last := m.leaseTerms.Load(); last != nil && last.Equal(t) {
		return // the core sets the terms after each step, and they rarely change
	}
	m.leaseTerms.Store(new(t))
	m.mu.Lock()
	urgent := m.detector.lease.SetTerms(t, m.now())
	m.publishLocked()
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
		m.fastPollUntil = max(m.fastPollUntil, m.now()+m.opt.Token/2)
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

// Silence implements node.Heartbeats.
func (m *Mesh) Silence(id uint32) (time.Duration, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	heard := m.detector.LastHeard(id, now)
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

// A grant follows the fixed part of a heartbeat as 32-bit words, each preceded by four zero bytes. Release cd97f134
// reads that area as pairs of a node id and a time, and ignores node id 0. Feature level 4 has only the first five
// words. The last word holds flags.
const (
	grantWords    = 7
	minGrantWords = 5

	flagDelegable = 1 << 0 // lease.Grant.Delegable
	flagRelaxed   = 1 << 1 // Heartbeat.Relaxed
	flagPostpones = 1 << 2 // Heartbeat.Postpones
)

func appendGrant(b []byte, g lease.Grant, flags uint32) []byte {
	if !g.Supported {
		return b
	}
	if g.Delegable {
		flags |= flagDelegable
	}
	counter := g.Ballot.Counter
	for _, word := range [grantWords]uint32{uint32(counter >> 32), uint32(counter), g.Ballot.Node, micros(g.For), micros(g.DeviceFor), micros(g.QuorumFor), flags} {
		b = binary.BigEndian.AppendUint64(b, uint64(word))
	}
	return b
}

// parseGrant returns the zero Grant if b does not start with a grant.
func parseGrant(b []byte) (g lease.Grant, flags uint32) {
	if len(b) < 8*minGrantWords || binary.BigEndian.Uint32(b) != 0 {
		return lease.Grant{}, 0
	}
	var words [grantWords]uint32
	for i := range min(grantWords, len(b)/8) {
		words[i] = binary.BigEndian.Uint32(b[8*i+4:])
	}
	return lease.Grant{
		Supported: true,
		Ballot:    membership.Ballot{Counter: uint64(words[0])<<32 | uint64(words[1]), Node: words[2]},
		For:       time.Duration(words[3]) * time.Microsecond,
		DeviceFor: time.Duration(words[4]) * time.Microsecond,
		QuorumFor: time.Duration(words[5]) * time.Microsecond,
		Delegable: words[6]&flagDelegable != 0,
	}, words[6]
}
