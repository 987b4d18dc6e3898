package qdevice

import "time"

// A server that loses power sends nothing, so both nodes of a pair keep its vote until their leases end. A node that left
// during that time would not cede its own vote, and its peer would lose quorum. It therefore probes the server first.

// Probe makes the next request due at once, to learn whether the server is still there.
func (c *Core) Probe(now time.Duration) []Effect {
	c.probedAt = now
	return c.Tick(now)
}

// IsProbing reports whether the server has not answered the last Probe, while another node may still hold its vote. That
// node has renewed its lease at most a quarter of the silence timeout after this one, and then needs time for a hello.
func (c *Core) IsProbing(now time.Duration) bool {
	hasAnswered := c.lastAnsweredAt >= c.probedAt
	mayOthersHoldVote := c.leaseEnd > 0 && now < c.leaseEnd+c.silence/2
	return !hasAnswered && mayOthersHoldVote
}
