package membership

// This file reduces a set of nodes to one in which all nodes reach each other.

// allConnected reports whether all nodes in set reach each other and have a feature level in common. set must hold this
// node first, followed by peers sorted by id. This is the fast path for the usual case, which is checked at each step.
// It scans each peer's sorted Reach list in parallel with set.
func (c *Core) allConnected(set []Peer) bool {
	// The levels that all nodes so far support are those from lowest to highest.
	lowest, highest := c.Features().Oldest, c.Features().Level
	for _, p := range set[1:] {
		h := c.peers[p.ID].hello
		lowest = max(lowest, h.Features.Oldest)
		highest = min(highest, h.Features.Level)
		next := 0
		for _, q := range set[1:] {
			if q == p {
				continue
			}
			for next < len(h.Reach) && h.Reach[next].ID < q.ID {
				next++
			}
			if next == len(h.Reach) || h.Reach[next] != q {
				return false
			}
		}
	}
	return lowest <= highest
}

// reduceToClique removes nodes from set until all remaining nodes reach each other, and returns the remainder. It
// removes the node with the fewest connections first. Among equally connected nodes, it keeps those with the higher
// standing, and then lower ids before higher ones. set must hold this node first, followed by peers sorted by id. It is
// modified in place. Any member may become the DC or grant a lease, so each must reach all others.
func (c *Core) reduceToClique(set []Peer) []Peer {
	connected := c.connectivity(set)
	nodes := make([]cliqueNode, len(set))
	for i, p := range set {
		nodes[i].standing = c.standingOf(p)
		for j := range set {
			if connected.get(i, j) {
				nodes[i].connections++
			}
		}
	}
	for remaining := len(set); ; remaining-- {
		worst := nextToRemove(nodes, remaining)
		if worst < 0 {
			break
		}
		nodes[worst].removed = true
		for j := range set {
			if connected.get(worst, j) {
				nodes[j].connections--
			}
		}
	}
	kept := set[:0]
	for i, p := range set {
		if !nodes[i].removed {
			kept = append(kept, p)
		}
	}
	return kept
}

// cliqueNode is the state of one node during reduceToClique.
type cliqueNode struct {
	connections int // number of remaining nodes that the node reaches, including itself
	standing    standing
	removed     bool
}

// isPreferredTo reports whether n has a better claim than o to stay in the view.
func (n cliqueNode) isPreferredTo(o cliqueNode) bool {
	if n.connections != o.connections {
		return n.connections > o.connections
	}
	return n.standing > o.standing
}

// nextToRemove returns the index of the least preferred node that does not reach all remaining nodes, or -1 if there is
// none. Among equal nodes, it returns the last.
func nextToRemove(nodes []cliqueNode, remaining int) int {
	worst := -1
	for i, n := range nodes {
		if n.removed || n.connections == remaining {
			continue
		}
		if worst < 0 || !n.isPreferredTo(nodes[worst]) {
			worst = i
		}
	}
	return worst
}

// standing decides which of two nodes that do not reach each other stays in the view.
type standing int

const (
	// newcomer runs no resources, so leaving it out does the least harm.
	newcomer standing = iota
	// silentMember is reachable only because its daemon may be restarting. Nodes whose settings allow less time for
	// that have already lost it, and must not be excluded in its place.
	silentMember
	// heardMember is this node or a member whose heartbeats arrive.
	heardMember
)

// standingOf returns the standing of this node or a reachable peer.
func (c *Core) standingOf(p Peer) standing {
	switch {
	case !c.isRunningMember(p):
		return newcomer
	case p != c.cfg.Self && c.cfg.Hears != nil && !c.cfg.Hears(p.ID):
		return silentMember
	}
	return heardMember
}

// matrix is a square matrix of booleans.
type matrix struct {
	size  int
	cells []bool
}

func (m matrix) get(i, j int) bool        { return m.cells[i*m.size+j] }
func (m matrix) set(i, j int, value bool) { m.cells[i*m.size+j] = value }

// connectivity returns a symmetric matrix that is true at (i, j) if set[i] and set[j] reach each other according to
// their hellos and have a feature level in common. set must hold this node first, followed by peers sorted by id.
func (c *Core) connectivity(set []Peer) matrix {
	const self = 0
	n := len(set)
	connected := matrix{size: n, cells: make([]bool, n*n)}
	for i := range set { // candidates has already checked each peer's connection to this node
		connected.set(self, i, true)
		connected.set(i, self, true)
		connected.set(i, i, true)
	}
	features := make([]Features, n)
	for i := 1; i < n; i++ { // record what each peer reports, by scanning its sorted Reach in parallel with set
		h := c.peers[set[i].ID].hello
		features[i] = h.Features
		j := 1
		for _, reached := range h.Reach {
			for j < n && set[j].ID < reached.ID {
				j++
			}
			if j == n {
				break
			}
			if set[j] == reached {
				connected.set(i, j, true)
			}
		}
	}
	for i := 1; i < n; i++ { // keep only the connections that both ends report
		for j := 1; j < i; j++ {
			isMutual := connected.get(i, j) && connected.get(j, i) && features[i].compatibleWith(features[j])
			connected.set(i, j, isMutual)
			connected.set(j, i, isMutual)
		}
	}
	return connected
}
