package qdevice

import (
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster/qnetd/wire"
)

// checkVote runs before the vote is published. It gives up as much of the vote as the server may have granted to other
// nodes. The rest stays, because a node that depends on the vote stops its resources without it.
func (c *Core) checkVote(now time.Duration) {
	if !c.held {
		return
	}
	hasReleased := c.left || c.phase == closing
	if !invariant.Check(c.verdict != wire.NACK && !hasReleased, "a node holds no vote that was refused or released") {
		c.held = false
		return
	}
	// Even if the server has received a message at this very moment, it waits for only one silence timeout.
	latestEnd := now + c.safeSilence()
	if !invariant.Check(c.leaseEnd <= latestEnd, "the lease on the vote lasts for one silence timeout at most") {
		c.leaseEnd = latestEnd
	}
}
