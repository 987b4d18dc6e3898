package replica

import (
	"slices"
	"time"

	"gpcs/internal/cib"
)

// A CIB's lineage may be raised to a view's ballot only if enough members would still honour that ballot after a power
// failure. Otherwise they could form a view with a lower ballot and acknowledge changes in it, and this CIB would
// replace those changes. A DC could also use the same ballot again for a different CIB.
//
// A member whose disk hangs promises without having reserved the ballot. If a quorate view depends on such members, no
// lineage is raised, and the DC holds reads and edits until their disks have caught up or failed. After a failure, a
// view with a majority of all votes accepts edits without raising the lineage, so they cannot replace a majority's changes.

// isBallotSafe reports whether enough members have reserved the view's ballot. unreserved lists those that have not.
func (c *Core) isBallotSafe(unreserved []uint32) bool {
	reserved := func(id uint32) bool { return !slices.Contains(unreserved, id) }
	return c.isAckQuorum(c.filterMembers(reserved)) || !c.view.Quorum.Majority && c.isStoredEnough(reserved)
}

// awaitsDisks reports whether the DC still expects that working disks will reserve the view's ballot.
func (c *Core) awaitsDisks() bool {
	reserved := func(id uint32) bool { return !slices.Contains(c.dc.unreserved, id) }
	return c.awaitsReservation && c.checkStorable() == nil && !c.isStoredEnough(reserved)
}

// hasReservedLate reports whether this node promised to the view's ballot before reserving it on disk, and has reserved
// it since.
func (c *Core) hasReservedLate() bool {
	return slices.Contains(c.view.Unreserved, c.cfg.Self) && c.cfg.IsReserved(c.view.Ballot)
}

// holdForReservation queues a request on the DC if it must wait until the view's ballot is reserved on disk. It reports
// whether the request was queued. next is the result of a change, or nil for a read. Automatic changes wait like edits.
func (c *Core) holdForReservation(request heldRequest, next *cib.Document) bool {
	if !c.awaitsDisks() || next != nil && !isEdit(c.doc, next, By{Client: request.change.Client}) && !ticketsChanged(c.doc, next) {
		return false
	}
	if !slices.ContainsFunc(c.dc.held, func(h heldRequest) bool { return h.id == request.id && h.from == request.from }) {
		c.dc.held = append(c.dc.held, request)
	}
	return true
}

// checkReservation ends the wait for the reservation as soon as possible. It is called after each event.
func (c *Core) checkReservation(ticked bool, now time.Time) {
	if !c.awaitsReservation || c.view == nil {
		return
	}
	if ticked && c.hasReservedLate() {
		c.acknowledge() // repeat at each tick, in case an acknowledgement is lost
	}
	if !c.isDC() || !c.opened {
		return
	}
	if c.isBallotSafe(c.dc.unreserved) {
		c.raiseReserved()
		c.seq++
		c.configSeq = c.seq
		c.recordAck(c.cfg.Self, c.currentAck())
		c.broadcast(Message{Version: c.doc.Version(), Raise: true})
	} else if c.awaitsDisks() {
		return
	}
	c.serveHeld(now)
	c.completePending()
}

// raiseReserved ends the wait for the reservation, and raises the CIB's lineage if entering the view would have.
func (c *Core) raiseReserved() {
	if c.awaitsReservation = false; c.raiseOnEntry() {
		c.store()
	}
}
