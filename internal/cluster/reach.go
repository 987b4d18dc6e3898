package cluster

import (
	"slices"
	"time"
)

// reportReach publishes the peers that this node cannot reach. It does nothing before the first view, because the list
// would change with every node that starts. Only the loop may call it.
func (c *Cluster) reportReach() {
	if c.previous == nil {
		return
	}
	c.roster.SetUnreachable(slices.DeleteFunc(c.config.ids(), func(id uint32) bool {
		_, up := c.up[id]
		return up || id == c.self.ID
	}))
}

// Reach lists the members that can reach a given non-member node (By), and the members that cannot (NotBy).
type Reach struct{ By, NotBy []string }

// gossipDelay is the time that a report of unreachable peers may take to reach all nodes.
const gossipDelay = 3 * time.Second

// setReach sets s.Reach from the reports of the nodes; see gossip.Roster.Unreachable. If all members report that they
// cannot reach a node, that node is not marked as seen, even though the roster's probes may not have timed out yet.
//
// Members notice the loss or the return of a node at different times. Their reports therefore indicate a network fault
// only after they have stopped changing, and s.Reach stays empty until then.
func (s *State) setReach(unreachable map[uint32][]uint32, settled bool) {
	s.Members, s.Reach = slices.Clone(s.Members), map[uint32]Reach{}
	for i, absent := range s.Members {
		if absent.Online {
			continue
		}
		var reach Reach
		complete := true
		for _, m := range s.Members {
			switch list, reported := unreachable[m.ID]; {
			case !m.Online:
			case !reported:
				complete = false
			case slices.Contains(list, absent.ID):
				reach.NotBy = append(reach.NotBy, m.Name)
			default:
				reach.By = append(reach.By, m.Name)
			}
		}
		if settled {
			s.Reach[absent.ID] = reach
		}
		if complete && len(reach.NotBy) > 0 && len(reach.By) == 0 {
			s.Members[i].Seen = false
		}
	}
}
