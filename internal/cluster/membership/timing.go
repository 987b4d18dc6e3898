package membership

import "time"

// TickLength is the time between two Tick events.
const TickLength = 50 * time.Millisecond

// Ticks converts a duration to ticks, rounding up.
func Ticks(d time.Duration) int { return int((d + TickLength - 1) / TickLength) }

// These intervals set the pace of the protocol. None of them decides whether a member is left out of a view, so they do
// not depend on the tolerance.
const (
	// helloTicks is the base interval between periodic hellos.
	helloTicks = 10
	// startTicks is how long a node that has just started waits for the other nodes before it forms a view without
	// them.
	startTicks = 20
	// connectTicks replaces startTicks while the nodes of a large cluster are still connecting.
	connectTicks = 120
	// reconnectTicks is the time that a member is given, beyond the tolerance, to replace its streams after an outage.
	reconnectTicks = 20
	// maxResendTicks limits the exponential backoff between repetitions of a Prepare or Install.
	maxResendTicks = 16
	// maxSkipDoublings limits the exponential backoff for a node that does not respond to proposals.
	maxSkipDoublings = 5
	// evaluationTicks is the interval at which a large cluster checks the need for a new view if no event arrives.
	evaluationTicks = 4
	// mismatchRepeatTicks is the interval at which ConfigMismatch is repeated while the difference lasts.
	mismatchRepeatTicks = 4 * helloTicks
)

// toleranceTicks returns how long a silent member stays a member.
func (c *Core) toleranceTicks() int { return Ticks(c.cfg.Tolerance()) }

// responseTicks returns how long a view change waits for a node that is not a member. It is short, because the members
// have no DC meanwhile.
func (c *Core) responseTicks() int { return min(max(c.toleranceTicks()/2, helloTicks), 5*helloTicks) }

// memberTicks returns how long a view change waits for a member whose heartbeats arrive. A node without a lease has no
// resources to protect, and must quickly form a view in which it can apply no-quorum-policy.
func (c *Core) memberTicks() int {
	if c.isolated {
		return c.responseTicks()
	}
	return c.toleranceTicks() + reconnectTicks
}

// pauseTicks returns the minimum time between hellos that announce new peers or a new view. After a change, each node
// sends a hello to every other node, so the pause grows with the square of the number of nodes. It is 0 in a small
// cluster.
func (c *Core) pauseTicks() int {
	nodes := len(c.cfg.Nodes)
	return nodes * nodes / (c.cfg.LargeCluster * c.cfg.LargeCluster)
}

// isLargeCluster reports whether the cluster has at least Config.LargeCluster nodes.
func (c *Core) isLargeCluster() bool { return c.pauseTicks() > 0 }
