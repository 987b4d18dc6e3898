package controller

import (
	"maps"
	"slices"

	"gpcs/internal/cib"
)

// Startup fencing treats a node without a node_state as possibly running resources. That is not true for a node that was
// added and has never joined. The DC lists such a node in cib.NewNodes when it creates the node's entry, and removes it
// from the list before the node gets resources. The list is stored with the configuration, so it survives a change of the
// DC and a restart of the cluster. The DC records a listed node as cleanly stopped.

// newNodeChanges returns the operations that bring cib.NewNodes up to date, and that record those nodes as stopped.
func (c *Controller) newNodeChanges() (ops []cib.Op) {
	listed := cib.NewNodes(c.doc)
	entries := map[string]bool{} // the IDs of the nodes that have an entry
	for _, e := range cib.Nodes(c.doc) {
		entries[cib.ID(e)] = true
	}
	// If no member has an entry, the CIB is new or was erased. A missing entry then says nothing about a node's past.
	established := slices.ContainsFunc(c.view.Nodes, func(n Node) bool { return n.Online && entries[idText(n.ID)] })
	maps.DeleteFunc(c.oldNodes, func(name string, _ bool) bool { return c.view.named(name).ID == 0 })
	var names []string
	for _, n := range c.view.Nodes {
		if n.isUnknown() {
			continue
		}
		state := cib.NodeState(c.doc, idText(n.ID))
		joined := n.Online || n.Left || state != nil && cib.Incarnation(state) != ""
		if added := established && !entries[idText(n.ID)] && !c.oldNodes[n.Name]; !joined && (added || slices.Contains(listed, n.Name)) {
			names = append(names, n.Name)
		} else {
			c.oldNodes[n.Name] = true
		}
	}
	if slices.Sort(names); !slices.Equal(names, listed) {
		ops = cib.SetNewNodesOps(names)
	}
	if len(names) == 0 || !c.wouldKnowOfJoin(names) {
		return ops
	}
	for _, name := range names {
		id := idText(c.view.named(name).ID)
		if state := cib.NodeState(c.doc, id); state == nil || !cib.RecordedDown(state) {
			ops = append(ops, cib.ModifyStatus(cib.NewElement("node_state", "id", id, "uname", name,
				"in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down")))
		}
	}
	return ops
}

// wouldKnowOfJoin reports whether the CIB would show it if one of the new nodes had joined. A new node gets resources only
// from a view with another node. Either the current view has a majority, or all other nodes must be members or be known
// to be down.
func (c *Controller) wouldKnowOfJoin(newNodes []string) bool {
	return c.view.hasMajority() || !slices.ContainsFunc(c.view.Nodes, func(n Node) bool {
		state := cib.NodeState(c.doc, idText(n.ID))
		return !n.Online && !slices.Contains(newNodes, n.Name) && (state == nil || !cib.ExpectedDown(state))
	})
}
