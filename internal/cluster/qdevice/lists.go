package qdevice

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// checks tracks the heuristics, and the node lists that must wait for their result.
type checks struct {
	number    int           // number of the latest run; results of earlier runs are ignored
	running   bool          // the latest run has not finished
	nextRunAt time.Duration // when the next regular run is due
	result    wire.Heuristics

	// listsPending is true if the membership and quorum lists must be sent once the heuristics have finished.
	// scheduleLists and reportRing set it. sendLists and hangUp clear it.
	listsPending bool
	// postponedUntil is when the lists that reportRing has postponed must be scheduled, or 0.
	postponedUntil time.Duration
	// configPending is true if the list of configured nodes must be sent before those lists.
	configPending bool
}

// scheduleLists runs the heuristics and then sends the node lists, which include the result. If heuristics are off, it
// sends the lists immediately.
func (c *Core) scheduleLists(now time.Duration, includeConfig bool) {
	c.postponedUntil = 0
	if c.phase != established {
		return
	}
	c.configPending = includeConfig || c.listsPending && c.configPending
	c.listsPending = true
	if c.cfg.Heuristics.Mode == Off {
		c.result, c.running = wire.Undefined, false
		c.sendLists(now)
		return
	}
	c.check(c.cfg.Heuristics.Sync)
}

func (c *Core) check(timeout time.Duration) {
	c.number++
	c.running = true
	c.emit(Check{c.number, timeout})
}

// Checked handles the result of a Check effect.
func (c *Core) Checked(now time.Duration, number int, pass bool) []Effect {
	if !c.running || number != c.number {
		return c.finish(now)
	}
	before := c.result
	c.running, c.nextRunAt, c.result = false, now+c.cfg.Heuristics.Interval, wire.Fail
	if pass {
		c.result = wire.Pass
	}
	switch {
	case c.phase != established:
	case c.listsPending:
		c.sendLists(now)
	case c.result != before:
		c.sendRequest(now, c.newMessage(wire.HeuristicsChange).U8(wire.HeuristicsKey, uint8(c.result)))
	}
	return c.finish(now)
}

func (c *Core) tickChecks(now time.Duration) {
	if c.postponedUntil > 0 && now >= c.postponedUntil {
		c.scheduleLists(now, false)
	}
	if c.cfg.Heuristics.Mode == Always && !c.running && now >= c.nextRunAt {
		c.check(c.cfg.Heuristics.Timeout)
	}
}

// sendLists sends the pending node lists.
func (c *Core) sendLists(now time.Duration) {
	if c.configPending {
		c.sendConfigList(now, wire.InitialConfig)
	}
	m := c.newMessage(wire.NodeList).U8(wire.ListTypeKey, uint8(wire.Membership)).Ring(c.ring).Nodes(nodeList(c.members)...)
	if result := c.reportedHeuristics(); result != wire.Undefined {
		m.U8(wire.HeuristicsKey, uint8(result))
	}
	c.sendRequest(now, m)
	if c.contested() && c.held && c.renewBy == 0 {
		c.renewBy = now + c.gracePeriod()
	}
	c.sendQuorumList(now)
	c.listsPending, c.configPending = false, false
}

func (c *Core) sendConfigList(now time.Duration, kind wire.ListType) {
	c.sendRequest(now, c.newMessage(wire.NodeList).U8(wire.ListTypeKey, uint8(kind)).U64(wire.ConfigVersion, c.cfg.Version).Nodes(nodeList(c.cfg.Nodes)...))
}

func (c *Core) sendQuorumList(now time.Duration) {
	quorate := uint8(0)
	if c.view.Quorum.Quorate {
		quorate = 1
	}
	c.sendRequest(now, c.newMessage(wire.NodeList).U8(wire.ListTypeKey, uint8(wire.Quorum)).U8(wire.Quorate, quorate).
		Nodes(quorumNodes(c.cfg.Nodes, c.members)...))
}

func nodeList(ids []uint32) (nodes []wire.Node) {
	for _, id := range ids {
		nodes = append(nodes, wire.Node{ID: id})
	}
	return nodes
}
