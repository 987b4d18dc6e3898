package node

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
)

// Freeze lists the nodes that may run resources in a cluster of their own, because they cannot share a view with this
// node. While there are any, the partition fences no node and starts no resource that it does not run already.
type Freeze struct {
	// Corosync lists the nodes on which a member has heard Corosync, sorted by id.
	Corosync []uint32
	// Heard is the subset of Corosync that this node itself has heard within the last tolerance.
	Heard []uint32
	// Incompatible lists the nodes that have quorum, and no feature level in common with this node.
	Incompatible []uint32
}

// Active reports whether the partition is frozen.
func (f Freeze) Active() bool { return len(f.Corosync)+len(f.Incompatible) > 0 }

func (f Freeze) equal(o Freeze) bool {
	return slices.Equal(f.Corosync, o.Corosync) && slices.Equal(f.Heard, o.Heard) && slices.Equal(f.Incompatible, o.Incompatible)
}

// FreezeChanged reports that Status.Freeze has changed. If only the daemon restarts, the caller must pass each of Own to
// the HearCorosync method of the next core.
type FreezeChanged struct{ Own []uint32 }

// minGpcsSilence is how long a peer's heartbeats must be missing before a packet of Corosync from it is believed. The two
// stacks cannot run on one node, because they use the same port.
const minGpcsSilence = 1500 * time.Millisecond

// HearCorosync records that a packet of Corosync has arrived from a node.
func (c *Core) HearCorosync(id uint32, now time.Time) []Effect {
	c.now = now
	if silence, heard := c.absences.heartbeats.Silence(id); !heard || silence >= minGpcsSilence {
		c.corosyncAt[id] = now
		c.updateFreeze()
	}
	return c.takeEffects()
}

// updateFreeze forgets the Corosync nodes that no longer matter, and informs the peers and the caller of any change.
func (c *Core) updateFreeze() {
	var own, heard []uint32
	if len(c.corosyncAt) > 0 {
		maps.DeleteFunc(c.corosyncAt, c.mayForgetCorosync)
		own = slices.Sorted(maps.Keys(c.corosyncAt))
		heard = slices.DeleteFunc(slices.Clone(own), c.isCorosyncSilent)
	}
	changed := !slices.Equal(own, c.ownCorosync)
	if changed {
		c.ownCorosync = own
		c.stepView(membership.CorosyncNodes{IDs: own})
	}
	if f := (Freeze{c.CorosyncNodes(), heard, c.IncompatibleWithQuorum()}); changed || !f.equal(c.freeze) {
		c.freeze = f
		c.emit(FreezeChanged{own})
	}
}

func (c *Core) isCorosyncSilent(id uint32) bool {
	return c.now.Sub(c.corosyncAt[id]) >= max(c.tolerance.Fenced, c.tolerance.Listen)
}

// mayForgetCorosync reports whether a node on which Corosync was last heard at the given time no longer freezes the
// partition.
//
// Silence alone does not suffice. A migration stops Corosync and leaves the resources running, and this node's CIB lacks
// the maintenance mode that was set for it. Only a majority may treat such a node like any other lost node.
func (c *Core) mayForgetCorosync(id uint32, at time.Time) bool {
	v := c.View()
	silence, heard := c.absences.heartbeats.Silence(id)
	if migrated := v.Has(id) && heard && silence < c.now.Sub(at); migrated || !slices.Contains(c.nodes, id) {
		return true
	}
	return v != nil && c.isCorosyncSilent(id) && (v.Quorum.Majority || cib.KnownInactive(cib.NodeState(c.Document(), fmt.Sprint(id))))
}

// listenUntil returns the value for Status.ListenUntil.
func (c *Core) listenUntil(absent map[uint32]Absence) time.Time {
	for id := range absent {
		if _, heard := c.absences.heartbeats.Silence(id); !heard {
			return c.absences.startedAt.Add(c.tolerance.Listen)
		}
	}
	return time.Time{}
}
