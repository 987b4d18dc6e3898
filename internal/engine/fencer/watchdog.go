package fencer

import (
	"fmt"
	"time"
)

// awaitReset sets the time at which a watchdog order is due. Call it when the
// order arrives and after each change of the view.
//
// A target that is still a member is told to reset itself. That message may be lost, so the wait for the reset starts
// only when the target is lost and its lease has ended. The DC sends the order for a node that is already lost only
// after that lease has ended.
//
// The order fails if the target returns or has a new daemon. The target may have rebooted before the wait ended, and repeating the
// request would cause a reset loop.
func (c *Core) awaitReset(now time.Time, o *order) {
	if !o.byWatchdog() || o.targetReturned {
		return
	}
	n := c.named(o.Order.Target)
	timeout := time.Duration(o.Order.TimeoutMS) * time.Millisecond
	lease := time.Duration(o.Order.LeaseMS) * time.Millisecond
	switch {
	case !n.Online && o.targetLost:
		if at := n.LeaseEnd.Add(timeout); at.After(o.dueAt) { // known only on the DC, once the view is open
			o.dueAt = at
		}
	case !n.Online: // or a remote node, which views do not include
		o.targetLost, o.dueAt = true, now.Add(timeout)
		if n.ID != 0 && (o.resetSentTo != 0 || o.Order.AwaitsLease) { // another member may have renewed the lease until this view
			o.dueAt = o.dueAt.Add(lease)
		}
	case o.targetLost || o.resetSentTo != 0 && o.resetSentTo != n.Incarnation:
		o.targetReturned, o.dueAt = true, now
	case o.resetSentTo == 0:
		o.resetSentTo, o.dueAt = n.Incarnation, now.Add(timeout+lease) // a node that has reset itself stays a member for one tolerance
		c.log(fmt.Sprintf("requesting node %s to reset itself", n.Name))
		c.send(Send{To: n.ID, Kind: kindReset}, nil)
	}
}
