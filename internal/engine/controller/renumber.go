package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// A node's ID in corosync.conf can change while the CIB is kept, for example if a tool numbers the nodes by position or
// if the CIB is restored on a rebuilt cluster. A node is identified by its name: its entry and its node_state follow the
// name to the new ID. An entry whose name is not configured stays, unless another entry needs its ID. If a configured name
// has no entry, it takes over the entry with its ID, because the node was renamed; see nodeEntry.

// renumberChanges returns the operations that give the entries and states of the configured nodes their current IDs, or
// nil if they have them. The operations replace the nodes section, so they must be applied to the configuration of doc.
func renumberChanges(doc *cib.Document, v View) (ops []cib.Op) {
	entries, entriesChanged := renumber(cib.Nodes(doc), v)
	dropped := map[[2]string]bool{} // the IDs and names of the entries that were moved or deleted
	if entriesChanged {
		section := cib.NewElement("nodes")
		for _, e := range entries {
			section.AddChild(e.Copy())
		}
		ops = append(ops, cib.Op{Kind: cib.Replace, XML: string(cib.Print(section))})
		for _, e := range cib.Nodes(doc) {
			dropped[[2]string{cib.ID(e), cib.NodeName(e)}] = !slices.Contains(entries, e)
		}
	}
	old := cib.NodeStates(doc)
	states, statesChanged := renumber(old, v)
	if !entriesChanged && !statesChanged {
		return nil
	}
	for _, e := range old {
		if !slices.Contains(states, e) || dropped[[2]string{cib.ID(e), cib.NodeName(e)}] {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(cib.ID(e))})
		}
	}
	for _, e := range states {
		if !slices.Contains(old, e) {
			ops = append(ops, cib.ModifyStatus(e))
		}
	}
	return ops
}

// renumber returns node or node_state elements in which each configured name occurs at most once, and has its configured
// ID. The result contains the elements that need no change, and copies of those that get another ID.
func renumber(elements []*cib.Element, v View) (result []*cib.Element, changed bool) {
	wantedID := func(e *cib.Element) string {
		name := cib.NodeName(e)
		holder := v.node(cib.ID(e))
		if name == "" || holder.Name == name || cib.IsRemoteEntry(e) || cib.IsRemoteState(e) {
			return cib.ID(e)
		}
		if holder.Online && cib.Incarnation(e) == holder.membershipID() {
			return cib.ID(e) // a member has written a name that belongs to another node
		}
		if i := slices.IndexFunc(v.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
			return idText(v.Nodes[i].ID)
		}
		return cib.ID(e)
	}
	if !slices.ContainsFunc(elements, func(e *cib.Element) bool { return wantedID(e) != cib.ID(e) }) {
		return elements, false
	}
	// If several elements want one ID, an element with the node's name wins, and then one that has the ID already.
	rank := func(e *cib.Element) int {
		switch id := wantedID(e); {
		case id != cib.ID(e):
			return 1
		case strings.EqualFold(v.node(id).Name, cib.NodeName(e)):
			return 2
		}
		return 0
	}
	winners := map[string]*cib.Element{}
	for _, e := range elements {
		if rival := winners[wantedID(e)]; rival == nil || rank(e) > rank(rival) {
			winners[wantedID(e)] = e
		}
	}
	for _, e := range elements {
		switch id := wantedID(e); {
		case winners[id] != e:
		case id == cib.ID(e):
			result = append(result, e)
		default:
			result = append(result, cib.WithNodeID(e, id))
		}
	}
	return result, true
}

// renumbered returns doc with the result of renumberChanges. The scheduler would otherwise fence a member under its former
// ID while the change cannot be stored.
func renumbered(doc *cib.Document, v View) (*cib.Document, error) {
	if ops := renumberChanges(doc, v); ops != nil {
		return txn.Apply(doc, txn.Request{Ops: ops}, "")
	}
	return doc, nil
}

// trackRenumbered records the offline nodes that a reload of corosync.conf has renumbered, until they join. It must be called
// after c.view has changed.
func (c *Controller) trackRenumbered(now time.Time, before View) {
	pending := map[uint32]time.Time{}
	for i, n := range c.view.Nodes {
		at, known := c.renumberedAt[n.ID]
		if former := before.named(n.Name).ID; former != 0 && former != n.ID {
			at, known = now, true
		}
		if !known || n.Online {
			continue
		}
		pending[n.ID] = at
		c.view.Nodes = slices.Clone(c.view.Nodes)
		c.view.Nodes[i].Left, c.view.Nodes[i].Unrecorded = false, Membership{} // they describe the node that had this ID before
	}
	c.renumberedAt = pending
}

// renumberDeadline returns the time until which the scheduler waits for a renumbered node, or the zero time. The node
// restarts its cluster services to take the new ID, and leaves its resources running. It has dc-deadtime to rejoin.
func (c *Controller) renumberDeadline(now time.Time) (deadline time.Time) {
	for id, at := range c.renumberedAt {
		if state := cib.NodeState(c.doc, idText(id)); state != nil && cib.ExpectedUp(state) && at.After(deadline) {
			deadline = at
		}
	}
	if deadline.IsZero() {
		return deadline
	}
	return deadline.Add(c.options(now).Duration("dc-deadtime"))
}
