package fencer

import (
	"fmt"
	"time"
)

// awaitReset sets the time at which a watchdog job is due. Call it when the
// job arrives and after each change of the view.
//
// A target that is still a member is told to reset itself. That message may be lost, so the wait for the reset starts
// only when the target is lost and its lease has ended. The DC sends the job for a node that is already lost only
// after that lease has ended.
//
// The job fails if the target returns or has a new daemon. The target may have rebooted before the wait ended, and repeating the
// request would cause a reset loop.
func (c *Core) awaitReset(now time.Time, j *job) {
	if !j.byWatchdog() || j.targetReturned {
		return
	}
	n := c.named(j.Job.Target)
	timeout := time.Duration(j.Job.TimeoutMS) * time.Millisecond
	lease := time.Duration(j.Job.LeaseMS) * time.Millisecond
	switch {
	case !n.Online && j.targetLost:
		if at := n.LeaseEnd.Add(timeout); at.After(j.dueAt) { // known only on the DC, once the view is open
			j.dueAt = at
		}
	case !n.Online: // or a remote node, which views do not include
		j.targetLost, j.dueAt = true, now.Add(timeout)
		if n.ID != 0 && (j.resetSentTo != 0 || j.Job.AwaitsLease) { // another member may have renewed the lease until this view
			j.dueAt = j.dueAt.Add(lease)
		}
	case j.targetLost || j.resetSentTo != 0 && j.resetSentTo != n.Incarnation:
		j.targetReturned, j.dueAt = true, now
	case j.resetSentTo == 0:
		j.resetSentTo, j.dueAt = n.Incarnation, now.Add(timeout+lease) // a node that has reset itself stays a member for one tolerance
		c.log(fmt.Sprintf("requesting node %s to reset itself", n.Name))
		c.send(Send{To: n.ID, Kind: kindReset}, nil)
	}
}
