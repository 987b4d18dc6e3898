package membership

import "slices"

// This file tracks the nodes that are alive but cannot be members. The protocol only carries that knowledge, and
// package node acts on it.

// CorosyncNodes lists the nodes on which this node has heard Corosync, sorted by id.
type CorosyncNodes struct{ IDs []uint32 }

func (CorosyncNodes) event() {}

// CorosyncNodes returns the nodes on which this node or another member has heard Corosync, sorted by id.
func (c *Core) CorosyncNodes() []uint32 {
	all := slices.Clone(c.corosyncNodes)
	for p := range c.reachablePeers() {
		if p.hello != nil && len(p.hello.Corosync) > 0 && c.view.Has(p.ID) {
			all = append(all, p.hello.Corosync...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// IncompatibleWithQuorum returns the ids of the IncompatiblePeers whose own view has quorum.
func (c *Core) IncompatibleWithQuorum() (ids []uint32) {
	for p := range c.reachablePeers() {
		if c.isIncompatible(p) && p.hello.Quorate {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
