package cluster

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
)

// Installed reports that this node has installed a view.
type Installed struct {
	At           time.Time
	Before, View *membership.View // Before is nil for the first view
	// Left lists the members of Before that left cleanly. Silent applies to the other missing members: it is the longest
	// time without a heartbeat from one of them when the view was installed.
	Left   []uint32
	Silent time.Duration
	// Heard lists the lost nodes whose heartbeats were still arriving. They are not included in Silent.
	Heard []uint32
}

// recordDepartures fills in Left, Silent and Heard. A silent node failed within one interval of its last heartbeat,
// so Silent assumes the midpoint. interval is the heartbeat interval.
func (i *Installed) recordDepartures(lost map[uint32]node.Absence, interval time.Duration) {
	if i.Before == nil {
		return
	}
	for _, id := range slices.DeleteFunc(i.Before.IDs(), i.View.Has) {
		switch l := lost[id]; {
		case l.Left:
			i.Left = append(i.Left, id)
		case i.At.Sub(l.LastHeard) < 2*interval:
			i.Heard = append(i.Heard, id)
		case !l.LastHeard.IsZero():
			i.Silent = max(i.Silent, i.At.Sub(l.LastHeard.Add(interval/2)))
		}
	}
}

// Resumed reports that a member is heard again after a silence that the cluster has tolerated.
type Resumed struct {
	At                time.Time
	Node              string
	Silent, Tolerance time.Duration
}

func (c *Cluster) notify(event any) {
	if c.opt.OnEvent != nil {
		c.opt.OnEvent(event)
	}
}

// CIBReplaced reports that this node's CIB was replaced by one that lacks some of its edits. Doc is the replaced CIB.
// Name is the name under which package lostchanges has saved it.
type CIBReplaced struct {
	Name    string
	Doc     *cib.Document
	Changes replica.Unshared
}
