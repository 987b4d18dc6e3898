package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/engine/coordinator"
)

// loopLimit is how long the membership loop may stall before the node stops its heartbeats.
const loopLimit = 3 * token

// heartbeats connects the membership core to the failure detector, as link.Mesh does.
type heartbeats struct{ d *daemon }

var _ node.Heartbeats = heartbeats{}

func (h heartbeats) SetLeaseTerms(t membership.LeaseTerms) {
	if t.Revoked && !h.d.judge.Lease().Terms().Revoked {
		h.d.excluded()
	}
	if h.d.judge.SetTerms(t, h.d.h.now()) {
		h.d.beatSoon()
	}
}

func (h heartbeats) SetDeviceVote(left time.Duration) {
	if now := h.d.h.now(); h.d.judge.Lease().SetDeviceVote(now+left, now) {
		h.d.beatSoon()
	}
}

func (h heartbeats) GrantedLeases() map[uint32]time.Duration {
	return h.d.judge.Lease().Given(h.d.h.now())
}

func (h heartbeats) Silence(id uint32) (time.Duration, bool) {
	heard := h.d.judge.LastHeard(id)
	return h.d.h.now() - heard, heard != 0
}

func (h heartbeats) IsGranting(id uint32) bool { return h.d.judge.IsGranting(id) }

func (h heartbeats) Tolerance() time.Duration { return h.d.judge.Tolerance() }

func (h heartbeats) LongestGrant() time.Duration { return h.d.judge.Lease().LongestGrant(h.d.h.now()) }

// beatSoon checks the lease and sends heartbeats ahead of the next interval.
func (d *daemon) beatSoon() {
	d.after(d.h.w.between(10*time.Microsecond, 200*time.Microsecond), timer, func() {
		d.check()
		for _, p := range d.peers {
			if p != nil && !d.dead {
				d.sendHeartbeat(p)
			}
		}
	})
}

// suspicionTime is the silence after which the roster, which is not simulated, has dropped a node.
const suspicionTime = 700 * time.Millisecond

// followTolerance updates the suspects and the quorum device client, as package cluster does.
func (d *daemon) followTolerance() {
	v, tolerance := d.core.View(), d.judge.Tolerance()
	if d.dead || d.loopStalled {
		return
	}
	if tolerance != d.tolerance {
		d.tolerance = tolerance
		d.qdevice.configure()
	}
	if v == nil || d.h.w.fences == nil || tolerance <= 2*suspicionTime {
		return
	}
	suspects := slices.DeleteFunc(v.IDs(), func(id uint32) bool {
		return id == d.self.ID || d.core.HasLeft(id) || d.h.now()-d.judge.LastHeard(id) < suspicionTime
	})
	if !slices.Equal(suspects, d.suspects) {
		d.suspects = suspects
		d.engine.fencing.changed()
	}
}

// leaseChanged handles a change of the lease. If the lease is lost, the virtual IPs are removed immediately, even if
// the loop is stalled.
func (d *daemon) leaseChanged(e link.Lease) {
	d.h.w.logf("%s: lease held: %v", d.h.name, e.Held)
	if !e.Held {
		d.mustRevoke = false
		d.engine.withdraw()
	}
	d.stepView(membership.Lease{Held: e.Held})
}

// holdsLease reports whether the lease that is stored in /run is valid.
func (h *host) holdsLease() bool { return h.now() < h.leaseExpiry }

// mayActivate reports whether the node may begin a start or promote operation. Remote nodes have no lease.
func (h *host) mayActivate() bool {
	return h.d == nil || h.holdsLease() || coordinator.MayActivate(h.d.core.Status(), false)
}

// checkLeases checks the lease invariant. While a node holds its lease, the DC of a later quorate view must not assume
// that the node has released its virtual IPs.
func (w *world) checkLeases(holder *daemon) {
	own := holder.core.View()
	if own == nil || !holder.h.holdsLease() || holder.h.mayHaveLateLease() {
		return
	}
	for _, h := range w.hosts {
		if h.d == nil || !h.d.core.Open() || h.mayHaveLateLease() {
			continue
		}
		v := h.d.core.View()
		if v.DC != h.id || !v.Quorum.Quorate || w.conf.votes.TwoNode || v.Has(holder.self.ID) || v.Ballot.Compare(own.Ballot) <= 0 {
			continue
		}
		if v.Quorum.Device && !v.Quorum.Majority && h.leaseExpired() {
			continue // the vote may have passed to the holder, whose view can have a lower ballot although it is later
		}
		if by := h.d.core.Status().Absent[holder.self.ID].ReleasedBy; h.wall().After(by) {
			w.fail("%s still holds its lease in %s, but the DC of %s assumes that the lease expired %v ago", holder.h.name, own, v, h.wall().Sub(by))
		}
	}
}
