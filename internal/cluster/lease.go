package cluster

import (
	"time"

	"gpcs/internal/cluster/leasefile"
)

// renewLease stores the end of this node's lease: one token after the members of a
// quorate view last heard this node. Only the loop calls it.
func (c *Cluster) renewLease() {
	now := leasefile.Now()
	c.leaseFile.SetLoopTime(now)
	if heard, ok := c.HeardByAll(); ok {
		c.leaseFile.SetExpiry(now - time.Since(heard) + c.config.Token)
	}
}

// HoldsLease reports whether this node's membership lease is valid now. It never blocks.
func (c *Cluster) HoldsLease() bool { return leasefile.Now() < c.leaseFile.Expiry() }
