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
// lineage is raised, and the DC holds reads and edits until the disks have caught up. A view without a majority of all
// votes depends on every member, until that member reports that its disk has failed.

// isBallotSafe reports whether enough members have reserved the view's ballot. unreserved lists those that have not.
func (c *Core) isBallotSafe(unreserved []uint32) bool {
	return len(unreserved) == 0 || c.isStoredEnough(func(id uint32) bool { return !slices.Contains(unreserved, id) })
}

// hasReservedLate reports whether this node promised to the view's ballot before reserving it on disk, and has reserved
// it since.
func (c *Core) hasReservedLate() bool {
	return slices.Contains(c.view.Unreserved, c.cfg.Self) && c.cfg.IsReserved(c.view.Ballot)
}

// holdForReservation queues a request on the DC if it must wait until the view's ballot is reserved on disk. It reports
// whether the request was queued. next is the result of a change, or nil for a read. Nothing is held if disks have
// reported errors, because edits are refused then. Automatic changes of the settings wait like edits.
func (c *Core) holdForReservation(request heldRequest, next *cib.Document) bool {
	if !c.awaitsReservation || c.checkStorable() != nil ||
		next != nil && !isEdit(c.doc, next, By{Client: request.change.Client}) && !ticketsChanged(c.doc, next) {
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
	switch {
	case c.isBallotSafe(c.dc.unreserved):
		c.raiseReserved()
		c.seq++
		c.configSeq = c.seq
		c.recordAck(c.cfg.Self, c.currentAck())
		c.broadcast(Message{Version: c.doc.Version(), Raise: true})
	case c.checkStorable() == nil:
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
