package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// A node's ID in corosync.conf can change while the CIB is kept, for example if a tool numbers the nodes by position or
// if the CIB is restored on a rebuilt cluster. A node is identified by its name: its entry and its node_state follow
// the name to the new ID. An entry whose name is not configured stays, unless another entry needs its ID. If a
// configured name has no entry, it takes over the entry with its ID, because the node was renamed; see
// nodeEntryChanges.

// renumberChanges returns the operations that give the entries and states of the configured nodes their current IDs, or
// nil if they have them. The operations replace the nodes section, so they must be applied to the configuration of doc.
func renumberChanges(doc *cib.Document, v View) (ops []cib.Op) {
	oldEntries, oldStates := cib.Nodes(doc), cib.NodeStates(doc)
	entries, entriesChanged := renumber(oldEntries, v)
	states, statesChanged := renumber(oldStates, v)
	if !entriesChanged && !statesChanged {
		return nil
	}
	type identity struct{ id, name string }
	isEntryGone := map[identity]bool{} // the entry was moved or deleted
	if entriesChanged {
		section := cib.NewElement("nodes")
		for _, e := range entries {
			section.AddChild(e.Copy())
		}
		ops = append(ops, cib.Op{Kind: cib.Replace, XML: string(cib.Print(section))})
		for _, e := range oldEntries {
			isEntryGone[identity{cib.ID(e), cib.NodeName(e)}] = !slices.Contains(entries, e)
		}
	}
	for _, e := range oldStates {
		if !slices.Contains(states, e) || isEntryGone[identity{cib.ID(e), cib.NodeName(e)}] {
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(cib.ID(e))})
		}
	}
	for _, e := range states {
		if !slices.Contains(oldStates, e) {
			ops = append(ops, cib.ModifyStatus(e))
		}
	}
	return ops
}

// renumber returns node or node_state elements in which each configured name occurs at most once, and has its
// configured ID. The result contains the elements that need no change, and copies of those that get another ID.
func renumber(elements []*cib.Element, v View) (result []*cib.Element, changed bool) {
	if !slices.ContainsFunc(elements, func(e *cib.Element) bool { return v.wantedID(e) != cib.ID(e) }) {
		return elements, false
	}
	winners := map[string]*cib.Element{} // by wanted ID
	for _, e := range elements {
		id := v.wantedID(e)
		if rival := winners[id]; rival == nil || v.rankOf(e) > v.rankOf(rival) {
			winners[id] = e
		}
	}
	for _, e := range elements {
		switch id := v.wantedID(e); {
		case winners[id] != e:
		case id == cib.ID(e):
			result = append(result, e)
		default:
			result = append(result, cib.WithNodeID(e, id))
		}
	}
	return result, true
}

// wantedID returns the ID that a node or node_state element must have. It is the element's own ID unless its name is
// configured with another one.
func (v View) wantedID(e *cib.Element) string {
	name := cib.NodeName(e)
	holder := v.node(cib.ID(e))
	switch {
	case name == "" || holder.Name == name:
		return cib.ID(e)
	case cib.IsRemoteEntry(e) || cib.IsRemoteState(e):
		return cib.ID(e)
	case holder.Online && cib.Incarnation(e) == holder.membershipID():
		return cib.ID(e) // a member has written a name that belongs to another node
	}
	if i := slices.IndexFunc(v.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) }); i >= 0 {
		return v.Nodes[i].cibID()
	}
	return cib.ID(e)
}

// rankOf orders the elements that want the same ID. The highest rank gets it.
func (v View) rankOf(e *cib.Element) int {
	const (
		hasOnlyID = iota
		hasOnlyName
		hasNameAndID
	)
	switch id := v.wantedID(e); {
	case id != cib.ID(e):
		return hasOnlyName
	case strings.EqualFold(v.node(id).Name, cib.NodeName(e)):
		return hasNameAndID
	}
	return hasOnlyID
}

// renumbered returns doc with the result of renumberChanges. The scheduler would otherwise fence a member under its
// former ID while the change cannot be stored.
func renumbered(doc *cib.Document, v View) (*cib.Document, error) {
	if ops := renumberChanges(doc, v); ops != nil {
		return txn.Apply(doc, txn.Request{Ops: ops}, "")
	}
	return doc, nil
}

// trackRenumbered records the offline nodes that a reload of corosync.conf has renumbered, until they join. It must be
// called after c.view has changed.
func (c *Controller) trackRenumbered(now time.Time, before View) {
	pending := map[uint32]time.Time{}
	for i, n := range c.view.Nodes {
		at, isRenumbered := c.renumberedAt[n.ID]
		if was := before.named(n.Name); was.isClusterNode() && was.ID != n.ID {
			at = now
			isRenumbered = true
		}
		if !isRenumbered || n.Online {
			continue
		}
		pending[n.ID] = at
		c.view.Nodes = slices.Clone(c.view.Nodes) // the slice belongs to the caller of View
		// These fields describe the node that had this ID before.
		c.view.Nodes[i].Left = false
		c.view.Nodes[i].Unrecorded = Membership{}
	}
	c.renumberedAt = pending
}

// renumberDeadline returns the time until which the scheduler waits for a renumbered node, or the zero time. The node
// restarts its cluster services to take the new ID, and leaves its resources running. It has dc-deadtime to rejoin.
func (c *Controller) renumberDeadline(now time.Time) time.Time {
	var latest time.Time
	for id, at := range c.renumberedAt {
		state := cib.NodeState(c.doc, idText(id))
		wasRunning := state != nil && cib.ExpectedUp(state)
		if wasRunning && at.After(latest) {
			latest = at
		}
	}
	if latest.IsZero() {
		return time.Time{}
	}
	return latest.Add(c.options(now).Duration("dc-deadtime"))
}
