package membership

import "slices"

// With a tie breaker, lowered expected votes or a ceded vote, a view changes what counts as a quorum. A member that lost
// the new quorum memory in a power failure could help a second partition to reach quorum under the previous memory. A
// partition therefore needs quorum under both (see quorum.Memory.Before) until the DC *settles* the new one. No message
// waits for a disk: a slow disk only delays the settlement.

// settleIfStored settles the memory on the DC of an open view if no member can revert to a dangerous one. It reports
// whether it did. A member whose disk still has the previous memory could use it after a power failure, and give a
// second partition quorum.
func (c *Core) settleIfStored() bool {
	if c.isMemorySettled() || !c.phase.opened() || !c.view.Quorum.Quorate {
		return false
	}
	hasLeft := func(id uint32) bool {
		p := c.peers[id]
		return p != nil && p.hasLeft()
	}
	if c.memory.NeedsDisks(hasLeft) && slices.ContainsFunc(c.view.Members, c.lacksMemoryOnDisk) {
		return false
	}
	c.settleMemory()
	return true
}

// isMemorySettled reports whether no previous quorum memory restricts quorum any more.
func (c *Core) isMemorySettled() bool { return c.memory.Before == nil }

// lacksMemoryOnDisk reports whether a member is not known to have stored the quorum memory of the installed view.
func (c *Core) lacksMemoryOnDisk(m Peer) bool {
	if m == c.cfg.Self {
		return c.storedView != c.view.Ballot
	}
	p := c.peers[m.ID]
	return p == nil || p.hello == nil || p.hello.Stored != c.view.Ballot
}

// settleMemory discards the previous quorum memory. It does nothing in a view without quorum, because absent members of
// the last quorate view may still act on the previous memory.
func (c *Core) settleMemory() {
	if c.view.Quorum.Quorate && !c.isMemorySettled() {
		c.memory = c.memory.Settled()
		c.endIdle()
	}
}

// onMemoryStored reports a completed write to the DC, which may be this node.
func (c *Core) onMemoryStored(view Ballot) {
	c.storedView = view
	isInstalledView := c.view != nil && view == c.view.Ballot
	if !isInstalledView || c.isMemorySettled() {
		return // the DC does not wait for this write
	}
	switch {
	case c.settleIfStored():
		c.broadcastHello()
	case c.hasDC():
		c.sendHelloToDC()
	}
}
