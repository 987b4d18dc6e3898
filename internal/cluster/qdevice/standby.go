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
		id, _ := strconv.ParseUint(cib.ID(node), 10, 32)
		if !slices.Contains(ids, uint32(id)) {
			continue
		}
		attributes := option.Unconditional(node, cib.InstanceAttributes)
		isSet := func(name string) bool {
			for _, pair := range cib.Transient(cib.NodeState(doc, cib.ID(node))) {
				if cib.Name(pair) == name {
					return value.True(cib.PairValue(pair))
				}
			}
			return value.True(attributes.Get(name))
		}
		if isSet("standby") && !isSet("maintenance") && len(leftrunning.InHistory(cib.NodeState(doc, cib.ID(node)))) == 0 {
			count++
		}
	}
	return count == len(ids) && !option.Read(doc, 0).Flag("maintenance-mode")
}

// SetStandby records whether all members are in standby. Call it before Entered, for the members of that view.
func (c *Core) SetStandby(allInStandby bool) { c.inStandby = allInStandby }

// yields reports whether this node asks the server to prefer the other half. The administrator's heuristics and tie
// breaker take precedence.
func (c *Core) yields() bool {
	return c.inStandby && !c.hasWon && 2*len(c.members) == len(c.cfg.Nodes) && !c.lms() &&
		c.cfg.Heuristics.Mode == Off && !c.cfg.TieBreakerSet
}

// recordWin ends the yielding once this half uses the vote. Otherwise a peer that boots during a split would take the
// vote, although this half may have left its standby by then.
func (c *Core) recordWin(now time.Duration) {
	if !c.held || c.heldRing != c.ring {
		return
	}
	if c.hasWon = true; c.hasYielded && !c.listsPending {
		c.scheduleLists(now, false)
	}
}

// reportedHeuristics returns the result for a membership list, and records whether that list yields.
func (c *Core) reportedHeuristics() wire.Heuristics {
	if c.hasYielded = c.yields(); c.hasYielded {
		return wire.Fail
	}
	return c.result
}
