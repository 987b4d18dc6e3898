package cpg

import (
	"maps"
	"slices"

	"gpcs/internal/cluster/membership"
)

// Saved is the state that an exiting daemon passes to its successor on the same node. The groups do not notice the
// restart, unless the other nodes have formed a view without this node in the meantime.
type Saved struct {
	Began      *membership.View  `json:"began,omitempty"`
	Last       uint64            `json:"last"`
	Retained   []Entry           `json:"kept,omitempty"`
	Groups     []Members         `json:"groups,omitempty"`
	LastByNode map[uint32]uint64 `json:"carried,omitempty"`
	Ready      *Begin            `json:"ready,omitempty"`
	Unordered  []Entry           `json:"own,omitempty"`
	N          uint64            `json:"n"`
}

// Save returns the state for Resume. The core must not be used afterwards.
func (c *Core) Save() Saved {
	return Saved{Began: c.begunView, Last: c.lastApplied, Retained: c.retained, Groups: c.groupList(),
		LastByNode: c.lastByNode, Ready: c.ready, Unordered: c.unordered, N: c.lastN}
}

// Resume returns a core that continues from saved state, as a new incarnation of the same node.
func Resume(self membership.Peer, s Saved) *Core {
	c := New(self)
	if c.begunView = s.Began; c.begunView != nil {
		c.begunBallot = c.begunView.Ballot
	}
	c.lastApplied, c.retained, c.ready, c.unordered, c.lastN = s.Last, s.Retained, s.Ready, s.Unordered, s.N
	maps.Copy(c.lastByNode, s.LastByNode)
	for _, m := range s.Groups {
		c.groups[string(m.Group)] = m.Processes
	}
	for _, e := range slices.Concat(c.unordered, c.retained) {
		c.pendingBytes += cost(e)
	}
	return c
}
