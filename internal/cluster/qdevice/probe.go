package qdevice

import "time"

// A node that has silently lost the server keeps its vote until the lease ends. If its peer left during that time without
// ceding its own vote, the node would lose quorum. It therefore probes the server, and the peer waits for the result.

// SetProbing begins or ends a probe. A probe makes the next request due at once. Its reply sets
// membership.Device.Confirmed until the probe ends.
func (c *Core) SetProbing(now time.Duration, isProbing bool) {
	if isProbing && !c.isProbing {
		c.probedAt = now
	}
	c.isProbing = isProbing
}

func (c *Core) owesProbe() bool { return c.isProbing && c.lastAnsweredAt < c.probedAt }
