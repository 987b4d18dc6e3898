package conf

import (
	"fmt"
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

// The defaults of Corosync 3.1.
const (
	corosyncToken       = 3000 * time.Millisecond
	corosyncCoefficient = 650 * time.Millisecond
)

// The short default token is one second, but at least unfencedTokenPerNode for each node. That keeps the
// number of heartbeats that a node sends per second constant in a large cluster.
const (
	unfencedToken        = time.Second
	unfencedTokenPerNode = 125 * time.Millisecond
)

// minToken is the shortest token timeout that Corosync accepts with its default number of retransmissions.
const minToken = 126 * time.Millisecond

// HasToken reports whether totem.token is set to a valid value.
func (c *Corosync) HasToken() bool {
	token, ok := c.configuredToken()
	return ok && token >= minToken
}

// configuredToken returns totem.token with the addition for the number of nodes, and reports whether it is set.
func (c *Corosync) configuredToken() (time.Duration, bool) {
	token, ok := c.milliseconds("totem", "token")
	return token + time.Duration(max(len(c.Nodes())-2, 0))*c.tokenCoefficient(), ok
}

// CheckTiming returns an error for a timeout that Corosync refuses. Timing uses the default instead of such a value.
func (c *Corosync) CheckTiming() error {
	for _, name := range []string{"token", "token_coefficient", "consensus"} {
		if v, _ := c.Option("totem", name); v != "" {
			if _, err := strconv.ParseUint(v, 10, 32); err != nil {
				return fmt.Errorf("totem.%s is %q, expected a number of milliseconds", name, v)
			}
		}
	}
	if token, ok := c.configuredToken(); ok && token < minToken {
		return fmt.Errorf("totem.token gives a timeout of %d ms, expected at least %d ms. The unit is milliseconds, so 10 seconds are 10000",
			token.Milliseconds(), minToken.Milliseconds())
	}
	return nil
}

// CheckTimingChange is like CheckTiming, but accepts a problem that the file before had too. Earlier releases stored
// such files, and they must not block other changes. before may be nil.
func (c *Corosync) CheckTimingChange(before *Corosync) error {
	if before != nil && before.CheckTiming() != nil {
		return nil
	}
	return c.CheckTiming()
}

// Timing returns the timeouts with the defaults of Corosync, or with the short defaults of a cluster that has neither
// fencing nor data.
func (c *Corosync) Timing(corosyncDefaults bool) Timing {
	nodes := time.Duration(len(c.Nodes()))
	var token time.Duration
	switch {
	case c.HasToken():
		token, _ = c.configuredToken()
	case corosyncDefaults:
		token = corosyncToken + max(nodes-2, 0)*c.tokenCoefficient()
	default:
		token = max(unfencedToken, nodes*unfencedTokenPerNode)
	}
	consensus, configured := c.milliseconds("totem", "consensus")
	if !configured && corosyncDefaults {
		consensus = token * 12 / 10
	}
	return Timing{token, consensus}
}

// tokenCoefficient returns totem.token_coefficient, or its default if it is not set or is invalid.
func (c *Corosync) tokenCoefficient() time.Duration {
	v, _ := c.Option("totem", "token_coefficient")
	if n, err := strconv.ParseUint(v, 10, 32); err == nil {
		return time.Duration(n) * time.Millisecond
	}
	return corosyncCoefficient
}
