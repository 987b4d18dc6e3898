package simulator

import (
	"slices"
	"testing"
	"time"
)

// With auto_tie_breaker, the halves {2,4} and {1,3} can both have quorum, one after the other. No member of the second
// half has granted a lease to n4, but its DC must still wait for the lease that n4 has from n2.
func TestTieBreaker_DCAwaitsLeaseFromEarlierHalf(t *testing.T) {
	c := newTieBreakerCluster(t)
	c.blockPartitions([]int{1, 0, 1, 0}, time.Hour)
	c.awaitQuorum(2, 4)
	c.wait(2 * token)

	n4 := c.hosts[3]
	clear(c.net.blocked)
	c.separate(n4, c.hosts[0], c.hosts[2]) // n4 reaches only n2, so the next view excludes it
	c.awaitQuorum(1, 2, 3)
	c.wait(token / 10) // the members learn that the view has opened
	c.hosts[1].d.leave()
	c.awaitQuorum(1, 3)
	c.wantLeaseKnown(c.hosts[0], n4)
}

// Only n1 learns that the view of all nodes has opened, so {1,4} is a quorum only for n1. The other nodes drop that
// view's rule when they return to their earlier membership.
func TestTieBreaker_DCAwaitsLeaseFromAbandonedView(t *testing.T) {
	c := newTieBreakerCluster(t)
	c.blockPartitions([]int{0, 1, 2, 3}, time.Hour)
	c.wait(4 * token)
	clear(c.net.blocked)
	c.awaitQuorum(1, 2, 3, 4)

	n1 := c.hosts[0]
	c.separate(n1, c.hosts[1], c.hosts[2])
	n1.streamsBlockedUntil = c.now + time.Hour
	c.awaitQuorum(2, 3, 4)
	c.hosts[3].d.leave()
	c.awaitQuorum(2, 3)
	c.wantLeaseKnown(c.hosts[1], n1)
}

// newTieBreakerCluster returns a cluster of four nodes with auto_tie_breaker, in which n1 is partitioned from the rest.
func newTieBreakerCluster(t *testing.T) scriptedCluster {
	t.Helper()
	fits := func(w *world) bool {
		votes := w.conf.votes
		return len(w.hosts) == 4 && votes.Total([]uint32{1, 2, 3, 4}) == 4 && votes.TieBreaker != nil &&
			!votes.LastManStanding && !w.reconfigures
	}
	opt := Options{Engine: true}
	for !fits(newWorld(opt)) {
		opt.Seed++
	}
	c := startScripted(t, newWorld(opt))
	c.blockPartitions([]int{1, 0, 0, 0}, time.Hour)
	c.awaitQuorum(2, 3, 4)
	c.wait(2 * token)
	return c
}

// separate blocks all traffic between h and each of the other hosts.
func (c scriptedCluster) separate(h *host, others ...*host) {
	for _, other := range others {
		c.block(h, other, time.Hour)
		c.block(other, h, time.Hour)
	}
}

// awaitQuorum waits until the DC of the given nodes has opened a quorate view with exactly those members.
func (c scriptedCluster) awaitQuorum(ids ...uint32) {
	c.t.Helper()
	opened := func() bool {
		dc := c.hosts[c.hosts[ids[0]-1].d.core.View().DC-1].d
		if dc == nil {
			return false
		}
		v := dc.core.View()
		return dc.core.Open() && v.Quorum.Quorate && slices.Equal(v.IDs(), ids)
	}
	c.runUntil(c.now+settleLimit, opened)
	if c.violation != nil || !opened() {
		c.t.Fatalf("no quorate view %v without a violation: %v", ids, c.violation)
	}
}

// wantLeaseKnown checks that the DC's LeaseEnd for an excluded node covers that node's lease.
func (c scriptedCluster) wantLeaseKnown(dc, excluded *host) {
	c.t.Helper()
	if !excluded.holdsLease() {
		c.t.Fatalf("%s has no lease, so the scenario tests nothing", excluded.name)
	}
	assumed := dc.d.core.Status().Absent[excluded.id].LeaseEnd.Sub(c.wall())
	if left := excluded.leaseExpiry - c.now; assumed < left {
		c.t.Errorf("%s assumes that the lease of %s ends in %v, want at least %v", dc.name, excluded.name, assumed, left)
	}
}
