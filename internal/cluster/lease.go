package cluster

import (
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
)

// inheritLease passes the lease of an earlier daemon on this node to the mesh, and returns the time left.
func (c *Cluster) inheritLease() (left time.Duration) {
	if expiry := c.leaseFile.Expiry(); expiry != 0 {
		left = expiry - c.opt.Machine.SinceBoot()
		c.mesh.InheritLease(left)
	}
	return left
}

// storeLease publishes the end of the lease. Only the heartbeat thread calls it.
func (c *Cluster) storeLease(remaining func() time.Duration) {
	now := c.opt.Machine.SinceBoot() // read first, so that a delay can only shorten the lease
	if !c.left.Load() {
		c.leaseFile.SetExpiry(max(now+remaining(), 1))
	}
}

// surrenderLease ends the lease before this node announces its departure.
func (c *Cluster) surrenderLease() {
	c.left.Store(true)
	c.leaseFile.SetExpiry(min(c.leaseFile.Expiry(), c.opt.Machine.SinceBoot()))
}

// releaseIfLeaseLost calls Options.OnLeaseLost if e reports the loss of the lease. It runs in the heartbeat thread, which
// has a high priority, because the loop may be busy and the DC waits only for lease.Guard.
func (c *Cluster) releaseIfLeaseLost(e link.Event) {
	if change, ok := e.(link.Lease); ok && !change.Held && c.opt.OnLeaseLost != nil {
		c.opt.OnLeaseLost()
	}
}

// exclusionWatcher passes the core's calls on to the mesh, and reports an exclusion first. After a pause that has stopped
// its clock, a node still has its lease. It could join the next view before the heartbeat thread has ended that lease.
type exclusionWatcher struct {
	node.Heartbeats
	onExcluded func() // may be nil
	isRevoked  bool   // as of the latest terms
}

// SetLeaseTerms implements node.Heartbeats.
func (w *exclusionWatcher) SetLeaseTerms(t membership.LeaseTerms) {
	if t.Revoked && !w.isRevoked && w.onExcluded != nil {
		w.onExcluded()
	}
	w.isRevoked = t.Revoked
	w.Heartbeats.SetLeaseTerms(t)
}

// noteLoopRan informs the heartbeat thread and other processes that the event loop is making progress. extraSleep
// is how long the loop intends to rest, which does not count as a hang.
func (c *Cluster) noteLoopRan(extraSleep time.Duration) {
	c.leaseFile.SetLoopTime(c.opt.Machine.SinceBoot())
	c.mesh.LoopRan(max(c.mesh.Tolerance(), c.config.Fenced.Token) + extraSleep) // a large CIB can keep the loop busy for seconds
}

// HoldsLease reports whether this node's membership lease is valid now. It never blocks.
func (c *Cluster) HoldsLease() bool { return c.opt.Machine.SinceBoot() < c.leaseFile.Expiry() }

// AgreedTolerance returns the tolerance that every member is known to have in effect. It never blocks.
func (c *Cluster) AgreedTolerance() time.Duration { return c.mesh.AgreedTolerance() }

// LastGranted returns the time since this node sent the newest heartbeat for which another member granted it a lease. The
// result is false if there is none.
func (c *Cluster) LastGranted() (time.Duration, bool) { return c.mesh.LastGranted() }
