package fencer

import (
	"fmt"
	"time"
)

// awaitReset sets the time at which a watchdog order is due. Call it when the
// order arrives and after each change of the view.
//
// A target that is still a member is told to reset itself, and is told again if its daemon restarts. That message may
// be lost, so the wait for the reset starts only when the target is lost. It starts one token timeout after the
// target's last heartbeat, but not before the first view in which this node found the target missing.
//
// The order fails if the lost target returns. The target may have rebooted before the wait ended, and repeating the
// request would cause a reset loop.
func (c *Core) awaitReset(now time.Time, o *order) {
	if !o.byWatchdog() || o.targetReturned {
		return
	}
	n := c.named(o.Order.Target)
	timeout := time.Duration(o.Order.TimeoutMS) * time.Millisecond
	switch {
	case n.ID == 0: // a remote node, which views do not include
		if !o.targetLost {
			o.targetLost, o.dueAt = true, now.Add(timeout)
		}
	case !n.Online:
		if !o.targetLost {
			o.targetLost, o.dueAt = true, c.viewChangedAt.Add(timeout)
			if o.resetSentTo != 0 {
				// The target was still a member when the DC gave the order, so the DC has not waited for its lease to
				// end. Another member may have renewed that lease until this view.
				o.dueAt = o.dueAt.Add(time.Duration(o.Order.TokenMS) * time.Millisecond)
			}
		}
		if at := n.LastHeard.Add(time.Duration(o.Order.TokenMS)*time.Millisecond + timeout); at.After(o.dueAt) {
			o.dueAt = at
		}
	case o.targetLost:
		o.targetReturned, o.dueAt = true, now
	case n.Incarnation != o.resetSentTo:
		o.resetSentTo, o.dueAt = n.Incarnation, now.Add(timeout)
		c.log(fmt.Sprintf("requesting node %s to reset itself", n.Name))
		c.send(Send{To: n.ID, Kind: kindReset}, nil)
	}
}
