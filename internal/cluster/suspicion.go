package cluster

import (
	"slices"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
)

// suspicion holds what the roster has found out about the members. Only the loop may use it.
type suspicion struct {
	seen     map[uint32]bool // result of gossip.Roster.Seen
	suspects []uint32        // see State.Suspects; the slice is replaced, never modified
}

// minSuspicionTolerance is the tolerance above which suspicion can shorten a failover.
const minSuspicionTolerance = 1500 * time.Millisecond

// followTolerance passes a changed tolerance to the components that depend on it.
func (c *Cluster) followTolerance() {
	c.roster.SetFast(c.suspects())
	if tolerance := c.mesh.Tolerance(); tolerance != c.tolerance {
		c.tolerance = tolerance
		c.configureDevice()
		c.publish()
	}
}

// suspects reports whether this node looks for suspects.
func (c *Cluster) suspects() bool {
	return c.core.View() != nil && c.core.FencingEnabled() && c.mesh.Tolerance() > minSuspicionTolerance
}

// onRosterChange passes a change of the roster to the loop. The delay coalesces the burst of changes that occurs when this
// node joins the roster and learns of all other nodes.
func (c *Cluster) onRosterChange() {
	if c.rosterChanged.Swap(true) {
		return
	}
	time.AfterFunc(10*time.Millisecond, func() {
		c.rosterChanged.Store(false)
		c.inbox.Put(func() {
			c.suspicion.seen = c.roster.Seen()
			if !c.updateSuspects() {
				c.publish()
			}
		})
	})
}

// updateSuspects publishes the state if the suspected members have changed, and reports whether they have.
func (c *Cluster) updateSuspects() bool {
	var suspects []uint32
	if c.suspects() {
		for _, m := range c.core.View().Members {
			if m == c.self || c.core.HasLeft(m.ID) || c.suspicion.seen[m.ID] {
				continue
			}
			// The heartbeats of a member may arrive while it rejoins the roster.
			if silent, _ := c.mesh.Silence(m.ID); silent >= link.SuspectSilence(c.mesh.Interval()) {
				suspects = append(suspects, m.ID)
			}
		}
	}
	if slices.Equal(suspects, c.suspicion.suspects) {
		return false
	}
	c.suspicion.suspects = suspects
	c.publish()
	return true
}

// onResumed handles the end of a silence that was shorter than the tolerance.
func (c *Cluster) onResumed(e link.Resumed) {
	c.notify(Resumed{At: time.Now(), Node: c.name(e.Peer.ID), Silent: e.Silent, Tolerance: c.mesh.Tolerance()})
	c.roster.Wake()
	c.updateSuspects()
}

// Expel declares a member lost without waiting for the tolerance, because a fence device has reported that the node is
// off. If the report is wrong, the node rejoins. If ifSilent is true, a member that is still heard is spared.
func (c *Cluster) Expel(p membership.Peer, ifSilent bool) { c.mesh.Expel(p, ifSilent) }
