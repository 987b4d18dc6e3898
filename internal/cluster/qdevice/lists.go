package qdevice

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// checks tracks the heuristics, and the node lists that must wait for their result.
type checks struct {
	// checkNumber is the number of the latest run. The results of earlier runs are ignored.
	checkNumber int
	// checkRunning is true from startCheck until the result of that run arrives, or the heuristics are turned off.
	checkRunning bool
	// nextCheckAt is when the next regular run is due. It counts from the end of the previous run.
	nextCheckAt time.Duration
	// checkResult is the result of the last finished run, or wire.Undefined if there is none.
	checkResult wire.Heuristics

	// listsPending is true if the membership and quorum lists must be sent once the heuristics have finished.
	// scheduleLists and reportRing set it. sendLists and hangUp clear it.
	listsPending bool
	// postponedUntil is when the lists that reportRing has postponed must be scheduled, or 0.
	postponedUntil time.Duration
	// configPending is true if the list of configured nodes must be sent before those lists. Each new connection
	// sets it. It is cleared together with listsPending.
	configPending bool
}

// scheduleLists runs the heuristics and then sends the node lists, which include the result. If heuristics are off, it
// sends the lists immediately. The server decides when it gets the lists, so an earlier list would be judged by the old
// result.
func (c *Core) scheduleLists(now time.Duration) {
	c.postponedUntil = 0
	if c.phase != established {
		return
	}
	c.listsPending = true
	if c.cfg.Heuristics.Mode == Off {
		c.checkResult = wire.Undefined
		c.checkRunning = false
		c.sendLists(now)
		return
	}
	c.startCheck(c.cfg.Heuristics.Sync)
}

// startCheck starts a run of the heuristics, which replaces any run in progress.
func (c *Core) startCheck(timeout time.Duration) {
	c.checkNumber++
	c.checkRunning = true
	c.emit(Check{c.checkNumber, timeout})
}

// Checked handles the result of a Check effect. It sends the lists that were waiting for the result, or else reports a
// changed result by itself.
func (c *Core) Checked(now time.Duration, number int, pass bool) []Effect {
	if !c.checkRunning || number != c.checkNumber { // the check was abandoned or replaced, so its result is out of date
		return c.finish(now)
	}
	before := c.checkResult
	c.checkRunning = false
	c.nextCheckAt = now + c.cfg.Heuristics.Interval
	c.checkResult = wire.Fail
	if pass {
		c.checkResult = wire.Pass
	}
	switch {
	case c.phase != established:
	case c.listsPending:
		c.sendLists(now)
	case c.checkResult != before:
		c.sendRequest(now, c.newMessage(wire.HeuristicsChange).U8(wire.HeuristicsKey, uint8(c.checkResult)))
	}
	return c.finish(now)
}

// tickChecks schedules postponed lists and regular runs of the heuristics when they are due.
func (c *Core) tickChecks(now time.Duration) {
	if c.postponedUntil > 0 && now >= c.postponedUntil {
		c.scheduleLists(now)
	}
	if c.cfg.Heuristics.Mode == Always && !c.checkRunning && now >= c.nextCheckAt {
		c.startCheck(c.cfg.Heuristics.Timeout)
	}
}

// sendLists sends the pending node lists.
func (c *Core) sendLists(now time.Duration) {
	if c.configPending {
		c.sendConfigList(now, wire.InitialConfig)
	}
	m := c.newList(wire.Membership).Ring(c.ring).Nodes(nodeList(c.members)...)
	c.hasYielded = c.yields()
	if result := c.reportedHeuristics(); result != wire.Undefined {
		m.U8(wire.HeuristicsKey, uint8(result))
	}
	c.sendRequest(now, m)
	if c.contested() && c.held && c.renewBy == 0 {
		c.renewBy = now + c.gracePeriod() // the missing nodes may get the vote; see gracePeriod
	}
	c.sendQuorumList(now)
	c.listsPending = false
	c.configPending = false
}

// newList returns a node list of the given kind, without nodes.
func (c *Core) newList(kind wire.ListType) *wire.Message {
	return c.newMessage(wire.NodeList).U8(wire.ListTypeKey, uint8(kind))
}

// sendConfigList sends the nodes and the version of corosync.conf.
func (c *Core) sendConfigList(now time.Duration, kind wire.ListType) {
	c.sendRequest(now, c.newList(kind).U64(wire.ConfigVersion, c.cfg.Version).Nodes(nodeList(c.cfg.Nodes)...))
}

// sendQuorumList reports whether the view has quorum, and which of the configured nodes are members.
func (c *Core) sendQuorumList(now time.Duration) {
	quorate := uint8(0)
	if c.view.Quorum.Quorate {
		quorate = 1
	}
	c.sendRequest(now, c.newList(wire.Quorum).U8(wire.Quorate, quorate).Nodes(quorumNodes(c.cfg.Nodes, c.members)...))
}

func nodeList(ids []uint32) (nodes []wire.Node) {
	for _, id := range ids {
		nodes = append(nodes, wire.Node{ID: id})
	}
	return nodes
}

// Node states in a quorum node list.
const (
	member = 1
	dead   = 2
)

// quorumNodes returns the configured nodes, each marked as a member or as dead.
func quorumNodes(configured, members []uint32) (nodes []wire.Node) {
	for _, id := range configured {
		n := wire.Node{ID: id, State: dead}
		if slices.Contains(members, id) {
			n.State = member
		}
		nodes = append(nodes, n)
	}
	return nodes
}
