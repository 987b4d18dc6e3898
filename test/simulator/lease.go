package simulator

import (
	"time"

	"gpcs/internal/cluster/lease"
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
	if h.d.judge.Lease().SetTerms(t, h.d.h.w.now) {
		h.d.beatSoon()
	}
}

func (h heartbeats) SetDeviceVote(left time.Duration) {
	if now := h.d.h.w.now; h.d.judge.Lease().SetDeviceVote(now+left, now) {
		h.d.beatSoon()
	}
}

func (h heartbeats) GrantedLeases() map[uint32]time.Duration {
	if h.d.h.w.legacy() {
		return nil
	}
	return h.d.judge.Lease().Given(h.d.h.w.now)
}

func (h heartbeats) Silence(id uint32) (time.Duration, bool) {
	heard := h.d.judge.LastHeard(id, h.d.h.w.now)
	return h.d.h.w.now - heard, heard != 0
}

func (h heartbeats) Token() time.Duration { return h.d.conf.token }

// legacy reports whether this history simulates a rolling upgrade. Each node then sees its peers as running an older
// release that has no leases.
func (w *world) legacy() bool { return w.opt.Seed%17 == 11 && w.qnetd == nil }

func (w *world) features() membership.Features {
	if w.legacy() {
		return membership.Features{Level: node.LeaseLevel - 1, Oldest: 1}
	}
	if w.opt.Grantors {
		return membership.Features{Level: membership.GrantorLevel, Oldest: 1}
	}
	return membership.Features{Level: node.LeaseLevel, Oldest: 1}
}

// grantors returns the number of members that grant leases in a view.
// It is lower than in package cluster for most seeds, so that small
// clusters have members that are not grantors.
func (w *world) grantors() int {
	if !w.opt.Grantors {
		return 0
	}
	return max(1, min(1+int(w.opt.Seed/4%3), w.stats.Nodes-2))
}

// largeCluster returns the value for node.Config.LargeCluster. For most seeds, it is so low that small clusters run the
// code for large clusters.
func (w *world) largeCluster() int {
	if w.opt.Grantors {
		return 3
	}
	return int(w.opt.Seed % 4)
}

// heartbeatTo returns the heartbeat for a peer.
func (d *daemon) heartbeatTo(id uint32) link.Heartbeat {
	b := d.judge.NextHeartbeat(id, d.h.w.now)
	if d.h.w.legacy() {
		b.Grant = lease.Grant{}
	}
	return b
}

// beatSoon checks the lease and sends heartbeats ahead of the next interval.
func (d *daemon) beatSoon() {
	d.after(d.h.w.between(10*time.Microsecond, 200*time.Microsecond), timer, func() {
		d.check()
		for id := range d.judge.Beat() {
			if !d.dead {
				d.sendHeartbeat(d.peers[id-1])
			}
		}
	})
}

// leaseChanged handles a change of the lease. If the lease is lost, the virtual IPs are removed immediately, even if
// the loop is stalled.
func (d *daemon) leaseChanged(e link.Lease) {
	d.h.w.logf("%s: lease held: %v", d.h.name, e.Held)
	if !e.Held {
		d.engine.withdraw()
	}
	d.stepView(membership.Lease{Held: e.Held})
}

// holdsLease reports whether the lease that is stored in /run is valid.
func (h *host) holdsLease() bool { return h.w.now < h.leaseExpiry }

// mayActivate reports whether the node may begin a start or promote operation. Remote nodes have no lease.
func (h *host) mayActivate() bool {
	return h.d == nil || h.holdsLease() || coordinator.MayActivate(h.d.core.Status(), false)
}

// checkLeases checks the lease invariant. While a node holds its lease, the DC of a later quorate view must not assume
// that the node has released its virtual IPs.
func (w *world) checkLeases(holder *daemon) {
	own := holder.core.View()
	if own == nil || !holder.h.holdsLease() || w.tokenChanged {
		return
	}
	for _, h := range w.hosts {
		if h.d == nil || !h.d.core.Open() {
			continue
		}
		v := h.d.core.View()
		if v.DC != h.id || !v.Quorum.Quorate || w.conf.votes.TwoNode || v.Has(holder.self.ID) || v.Ballot.Compare(own.Ballot) <= 0 {
			continue
		}
		if v.Quorum.Device && !v.Quorum.Majority && h.leaseExpired() {
			continue // the vote may have passed to the holder, whose view can have a lower ballot although it is later
		}
		// In a rolling upgrade, only a message ends the lease; see docs/guarantees.md. A lone DC sends none while its
		// disk hangs, and the holder needs some time to receive them afterwards.
		diskHung := h.diskHungUntil > 0 && w.now < h.diskHungUntil+token
		if w.legacy() && w.conf.votes.TieBreaker != nil && len(v.Members) == 1 && diskHung {
			continue
		}
		if by := h.d.core.Status().Absent[holder.self.ID].ReleasedBy; w.wall().After(by) {
			w.fail("%s still holds its lease in %s, but the DC of %s assumes that the lease expired %v ago", holder.h.name, own, v, w.wall().Sub(by))
		}
	}
}
