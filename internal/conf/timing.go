package conf

import (
	"strconv"
	"time"
)

// Timing holds the totem timeouts that decide when a silent node is lost.
type Timing struct {
	// Token is totem.token, plus token_coefficient for each node above two.
	Token     time.Duration
	Consensus time.Duration
}

// Tolerance returns how long a silent member stays a member. As in Corosync, that is the sum of both timeouts.
func (t Timing) Tolerance() time.Duration { return t.Token + t.Consensus }

// The defaults with fencing are those of Corosync 3.1.
const (
	corosyncToken       = 3000 * time.Millisecond
	corosyncCoefficient = 650 * time.Millisecond
)

// The default token without fencing is one second, but at least unfencedTokenPerNode for each node. That keeps the
// number of heartbeats that a node sends per second constant in a large cluster.
const (
	unfencedToken        = time.Second
	unfencedTokenPerNode = 125 * time.Millisecond
)

// HasToken reports whether totem.token is set to a valid value.
func (c *Corosync) HasToken() bool {
	_, ok := c.milliseconds("totem", "token")
	return ok
}

// Timing returns the timeouts of a cluster with or without fencing. Only the defaults depend on that.
func (c *Corosync) Timing(fencing bool) Timing {
	nodes := time.Duration(len(c.Nodes()))
	token, configured := c.milliseconds("totem", "token")
	switch {
	case configured:
		token += max(nodes-2, 0) * c.tokenCoefficient()
	case fencing:
		token = corosyncToken + max(nodes-2, 0)*c.tokenCoefficient()
	default:
		token = max(unfencedToken, nodes*unfencedTokenPerNode)
	}
	consensus, configured := c.milliseconds("totem", "consensus")
	if !configured && fencing {
		consensus = token * 12 / 10
	}
	return Timing{token, consensus}
}

// tokenCoefficient returns totem.token_coefficient, or its default if it is not set or is invalid.
func (c *Corosync) tokenCoefficient() time.Duration {
	v, _ := c.Option("totem", "token_coefficient")
	if n, err := strconv.Atoi(v); err == nil && n >= 0 {
		return time.Duration(n) * time.Millisecond
	}
	return corosyncCoefficient
}
