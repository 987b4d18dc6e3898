package replica

import "gpcs/internal/base/invariant"

// checkStep checks the state after a step.
func (c *Core) checkStep() {
	invariant.Check(c.storeCompleted <= c.storeRequested, "only requested writes complete")
	invariant.Check((c.dc != nil) == c.isDC() && (!c.opened || c.isDC()), "only the DC of a view has the DC's state")
	invariant.Check(c.durableSeq <= c.seq, "a node stores only changes that it has applied")
	if c.dc == nil {
		return
	}
	invariant.Check(c.dc.safeSeq <= c.configSeq && c.configSeq <= c.seq, "only existing changes are safe")
	if n := len(c.dc.pending); n > 0 {
		invariant.Check(c.dc.pending[0].seq <= c.dc.pending[n-1].seq && c.dc.pending[n-1].seq <= c.seq, "pending requests are in order")
	}
}

// isPlausible checks an acknowledgement. One from the future would make the DC confirm a change that the member lacks.
func (c *Core) isPlausible(ack Message) bool {
	return invariant.Check(ack.Durable <= ack.Seq && ack.Seq <= c.seq, "a member acknowledges only changes that the DC has sent")
}
