package simulator

import (
	"slices"
	"testing"
	"time"
)

// With auto_tie_breaker, the halves {2,4} and {1,3} can both have quorum, one after the other. No member of the second
// half has granted a lease to n4, but its DC must still wait for the lease that n4 has from n2.
func TestTieBreaker_DCAwaitsLeaseFromEarlierHalf(t *testing.T) {
	opt := Options{Engine: true}
	for w := newWorld(opt); !hasFourNodesAndTieBreaker(w); w = newWorld(opt) {
		opt.Seed++
	}
	c := startScripted(t, newWorld(opt))
	awaitQuorum := func(ids ...uint32) {
		t.Helper()
		formed := func() bool {
			d := c.hosts[ids[0]-1].d
			v := d.core.View()
			return d.core.Open() && v.Quorum.Quorate && slices.Equal(v.IDs(), ids) && d.core.Memory().Before == nil
		}
		c.runUntil(c.now+settleLimit, formed)
		if c.violation != nil || !formed() {
			t.Fatalf("no quorate view %v without a violation: %v", ids, c.violation)
		}
	}
	c.blockPartitions([]int{1, 0, 0, 0}, time.Hour)
	awaitQuorum(2, 3, 4)
	c.blockPartitions([]int{1, 0, 1, 0}, time.Hour)
	awaitQuorum(2, 4)
	c.wait(2 * token)

	n4 := c.hosts[3]
	clear(c.net.blocked)
	for _, h := range []*host{c.hosts[0], c.hosts[2]} { // n4 reaches only n2, so the next view excludes it
		c.block(n4, h, time.Hour)
		c.block(h, n4, time.Hour)
	}
	awaitQuorum(1, 2, 3)
	c.hosts[1].d.leave()
	awaitQuorum(1, 3)
	if !n4.holdsLease() {
		t.Fatal("n4 has no lease, so the scenario tests nothing")
	}
	c.wait(token)
	if c.violation != nil {
		t.Error(c.violation)
	}
}

func hasFourNodesAndTieBreaker(w *world) bool {
	votes := w.conf.votes
	return len(w.hosts) == 4 && votes.Total([]uint32{1, 2, 3, 4}) == 4 && !votes.LastManStanding && votes.TieBreaker != nil &&
		!w.legacy() && !w.reconfigures
}
