package controller

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
)

// Startup fencing treats a node without a node_state as possibly running resources. That is not true for a node that
// was added and has never joined. The DC lists such a node in cib.NewNodes when it creates the node's entry, and
// removes it from the list before the node gets resources. The list is stored with the configuration, so it survives a
// change of the DC and a restart of the cluster. The DC records a listed node as cleanly stopped.

// newNodeChanges returns the operations that bring cib.NewNodes up to date, and that record those nodes as stopped.
func (c *Controller) newNodeChanges() (ops []cib.Op) {
	names := c.findNewNodes()
	if !slices.Equal(names, cib.NewNodes(c.doc)) {
		ops = cib.SetNewNodesOps(names)
	}
	if len(names) == 0 || !c.wouldKnowOfJoin(names) {
		return ops
	}
	for _, name := range names {
		if n := c.view.named(name); !isRecordedDown(c.stateOf(n)) {
			ops = append(ops, cib.ModifyStatus(cib.NewElement("node_state", "id", n.cibID(), "uname", name,
				"in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down")))
		}
	}
	return ops
}

// findNewNodes returns the sorted names of the nodes that were added and have never joined. It adds all others to
// c.oldNodes.
func (c *Controller) findNewNodes() (names []string) {
	listed := cib.NewNodes(c.doc)
	hasEntry := map[string]bool{} // by node ID
	for _, e := range cib.Nodes(c.doc) {
		hasEntry[cib.ID(e)] = true
	}
	// If no member has an entry, the CIB is new or was erased. A missing entry then says nothing about a node's past.
	isEstablished := slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return n.Online && hasEntry[n.cibID()] })
	maps.DeleteFunc(c.oldNodes, func(name string, _ bool) bool { return !c.view.named(name).isClusterNode() })
	for _, n := range c.view.Nodes {
		if n.isUnknown() {
			continue
		}
		hasJoined := n.Online || n.Left || membershipIDOf(c.stateOf(n)) != ""
		isJustAdded := isEstablished && !hasEntry[n.cibID()] && !c.oldNodes[n.Name]
		if !hasJoined && (isJustAdded || slices.Contains(listed, n.Name)) {
			names = append(names, n.Name)
		} else {
			c.oldNodes[n.Name] = true
		}
	}
	slices.Sort(names)
	return names
}

// wouldKnowOfJoin reports whether the CIB would show it if one of the new nodes had joined. A new node gets resources
// only from a view with another node. Either the current view has a majority, or all other nodes must be members or be
// known to be down.
func (c *Controller) wouldKnowOfJoin(newNodes []string) bool {
	mayRunElsewhere := func(n Node) bool {
		return !n.Online && !slices.Contains(newNodes, n.Name) && !isExpectedDown(c.stateOf(n))
	}
	return c.view.hasMajority() || !slices.ContainsFunc(c.view.Nodes, mayRunElsewhere)
}
