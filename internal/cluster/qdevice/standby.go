package qdevice

import (
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/cluster/qnetd/wire"
)

// A half of the cluster that is in standby reports failed heuristics, so that ffsplit prefers the half that can run
// resources. See "A half in standby" in ../DESIGN.md.

// AllInStandby reports whether all of the given nodes are in standby. A node does not count if it is in maintenance,
// or still has active resources.
func AllInStandby(doc *cib.Document, ids []uint32) bool {
	count := 0
	for _, node := range cib.Nodes(doc) {
		id, _ := strconv.ParseUint(cib.ID(node), 10, 32) // 0 for a remote node, whose ID is its name
		if slices.Contains(ids, uint32(id)) && isIdleInStandby(doc, node) {
			count++
		}
	}
	const unknownTime = 0 // time-based rules are ignored
	return count == len(ids) && !option.Read(doc, unknownTime).Flag("maintenance-mode")
}

// isIdleInStandby reports whether a node is in standby, is not in maintenance, and has no active resources.
func isIdleInStandby(doc *cib.Document, node *cib.Element) bool {
	state := cib.NodeState(doc, cib.ID(node))
	permanent := option.Unconditional(node, cib.InstanceAttributes)
	isSet := func(name string) bool { // a transient attribute takes precedence
		for _, pair := range cib.Transient(state) {
			if cib.Name(pair) == name {
				return value.True(cib.PairValue(pair))
			}
		}
		return value.True(permanent.Get(name))
	}
	return isSet("standby") && !isSet("maintenance") && len(leftrunning.InHistory(state)) == 0
}

// SetStandby records whether all members are in standby. Call it before Entered, for the members of that view.
func (c *Core) SetStandby(allInStandby bool) { c.inStandby = allInStandby }

// yields reports whether this node asks the server to prefer the other half.
func (c *Core) yields() bool {
	switch {
	case c.usesLMS(), 2*len(c.members) != len(c.cfg.Nodes):
		return false // only ffsplit chooses between two halves
	case c.cfg.Heuristics.Mode != Off, c.cfg.TieBreakerSet:
		return false // the administrator's preference takes precedence
	}
	return c.inStandby && !c.hasWon
}

// recordWin ends the yielding once this half uses the vote. Otherwise a peer that boots during a split would take the
// vote, although this half may have left its standby by then.
func (c *Core) recordWin(now time.Duration) {
	if !c.holdsVoteForRing() {
		return
	}
	c.hasWon = true
	if c.hasYielded && !c.listsPending {
		c.scheduleLists(now)
	}
}

// reportedHeuristics returns the heuristics result for a membership list.
func (c *Core) reportedHeuristics() wire.Heuristics {
	if c.hasYielded {
		return wire.Fail
	}
	return c.checkResult
}
