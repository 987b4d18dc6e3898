package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
)

// This file applies the records of package leftrunning. They take the place of any operation history that has been lost.

// KeptOn describes resources for the record of a node. ids are IDs from the node's operation history. The result includes
// the resources in the guest nodes that they have launched.
func (c *Cluster) KeptOn(node string, ids []string) (kept []leftrunning.Resource) {
	visited := map[*Node]bool{}
	var add func(r *Resource, id, guest string)
	add = func(r *Resource, id, guest string) {
		kept = append(kept, leftrunning.Resource{ID: id, Class: r.Class, Provider: r.Provider, Type: r.Type,
			IsPromoted: r.Role == RolePromoted, Guest: guest})
		for _, n := range c.Nodes {
			if n.Connection != nil && n.Connection.ContainedBy == r && !visited[n] {
				visited[n] = true
				for _, inner := range n.Active {
					add(inner, cmp.Or(inner.HistoryName, inner.ID), n.Name)
				}
			}
		}
	}
	for _, id := range ids {
		add(cmp.Or(c.findOn(c.Node(node), id), &Resource{}), id, "")
	}
	return kept
}

// UnprobedLaunchers returns the IDs in a record whose guest nodes have recorded resources that have not been probed since.
// The cluster does not connect to a guest node while its launcher is unmanaged.
func (c *Cluster) UnprobedLaunchers(record leftrunning.Record) (ids []string) {
	for _, guest := range c.Nodes {
		if len(c.unprobedIn(guest, record)) > 0 {
			launcher := guest.Connection.ContainedBy
			ids = append(ids, cmp.Or(launcher.HistoryName, launcher.ID))
		}
	}
	return ids
}

// unprobedIn returns the configured resources that a record lists for a guest node, and that have no history there.
func (c *Cluster) unprobedIn(guest *Node, record leftrunning.Record) []leftrunning.Resource {
	if guest.Kind != GuestNode || guest.Connection == nil || guest.Connection.ContainedBy == nil {
		return nil
	}
	return slices.DeleteFunc(record.In(guest.Name), func(rsc leftrunning.Resource) bool {
		return c.Find(BaseName(rsc.ID)) == nil || cib.History(c.doc, guest.ID, rsc.ID) != nil
	})
}

// withLeftRunning returns the children of the status section, in which the state of each absent node and of its guests shows
// the resources that the node has left running. It also sets NodeStatus.LeftRunning and NodeStatus.KeepsResources.
// After the node has rejoined, the resources in its guests have a mark until they are probed; see remotenode.Mark.
func (u *unpacker) withLeftRunning(states []*cib.Element) []*cib.Element {
	show := func(n *Node, kept []leftrunning.Resource, historyOf func(*Node, leftrunning.Resource) *cib.Element) {
		states = slices.Clone(states)
		at := slices.IndexFunc(states, func(e *cib.Element) bool { return e.Tag == "node_state" && u.nodeOfState(e) == n })
		if at < 0 {
			at, states = len(states), append(states, u.unseenState(n))
		}
		states[at] = u.withKept(n, states[at], kept, historyOf)
	}
	for _, record := range leftrunning.Absent(u.doc) {
		n := u.nodeByID[record.NodeID]
		if n == nil || n.Kind != Member {
			continue
		}
		show(n, record.In(""), activeHistory)
		if !record.IsLost {
			n.LeftRunning, n.KeepsResources = true, !u.canFenceWhileStopped(n)
		}
		for _, guest := range u.Nodes {
			if kept := record.In(guest.Name); guest.Kind == GuestNode && len(kept) > 0 {
				show(guest, kept, activeHistory)
				guest.KeepsResources = true
			}
		}
	}
	for _, record := range leftrunning.Rejoined(u.doc) {
		for _, guest := range u.Nodes {
			if kept := u.unprobedIn(guest, record); len(kept) > 0 {
				show(guest, kept, markedHistory)
			}
		}
	}
	return states
}

// unseenState returns a node_state that has the same effect as a missing one. A record does not make its node clean,
// because the node may have run cluster services since.
func (u *unpacker) unseenState(n *Node) *cib.Element {
	state := cib.NewElement("node_state", "id", n.ID, "uname", n.Name, "incarnation", "", cib.LeftInMaintenance, "1")
	if n.Kind == GuestNode || !u.Config.Fencing || !u.Config.StartupFencing {
		state.CreateAttr("in_ccm", "false")
	}
	return state
}

// withKept returns a copy of the node_state of n in which each resource of kept may be active.
func (u *unpacker) withKept(n *Node, state *cib.Element, kept []leftrunning.Resource,
	historyOf func(*Node, leftrunning.Resource) *cib.Element) *cib.Element {
	state = cib.CopyElement(state)
	state.CreateAttr("id", n.ID)
	histories := map[string]*cib.Element{}
	for _, history := range cib.Histories(state) {
		histories[cib.ID(history)] = history
	}
	var added []*cib.Element
	for _, rsc := range kept {
		switch history := histories[rsc.ID]; {
		case history != nil && cib.MayBeActive(history), rsc.Type == "" && u.Find(rsc.ID) == nil:
			continue
		case history != nil:
			history.Parent().RemoveChild(history)
		}
		added = append(added, historyOf(n, rsc))
	}
	state.AddChild(cib.NewHistories(n.ID, added...))
	return state
}

// activeHistory returns the history of a resource that a probe has found active.
func activeHistory(n *Node, rsc leftrunning.Resource) *cib.Element {
	rc := ophistory.RCOK
	if rsc.IsPromoted {
		rc = ophistory.RCPromoted
	}
	history := cib.NewElement("lrm_resource", "id", rsc.ID, "class", rsc.Class, "type", rsc.Type)
	if rsc.Provider != "" {
		history.CreateAttr("provider", rsc.Provider)
	}
	history.AddChild(cib.NewElement("lrm_rsc_op", "id", ophistory.OpKey(rsc.ID, "last", 0),
		"operation_key", ophistory.OpKey(rsc.ID, ophistory.Monitor, 0), "operation", ophistory.Monitor,
		"transition-key", cib.TransitionKey{TargetRC: ophistory.RCNotRunning, UUID: cib.NoTransition}.String(),
		"on_node", n.Name, "call-id", "1", "rc-code", strconv.Itoa(rc), "op-status", "0", "interval", "0"))
	return history
}

// markedHistory returns the history of a resource that may be active, and must be probed.
func markedHistory(n *Node, rsc leftrunning.Resource) *cib.Element {
	if rsc.IsPromoted {
		return remotenode.Marked(activeHistory(n, rsc), ophistory.PossiblyPromoted)
	}
	return remotenode.Marked(activeHistory(n, rsc), ophistory.PossiblyStarted)
}

// canFenceWhileStopped reports whether n has a fence device that works without the node's cluster services. A device without
// a static list of targets is assumed to cover n.
func (u *unpacker) canFenceWhileStopped(n *Node) bool {
	return u.Config.Fencing && slices.ContainsFunc(u.All, func(r *Resource) bool {
		if !r.IsFenceDevice || r.TargetRole == RoleStopped || slices.Contains([]string{"fence_watchdog", "fence_sbd", "fence_kdump"}, r.Type) {
			return false
		}
		params := u.Params(r, nil)
		listed := strings.FieldsFunc(params.Get("pcmk_host_list")+" "+params.Get("pcmk_host_map"),
			func(c rune) bool { return strings.ContainsRune(",;:= \t\r\n", c) })
		return len(listed) == 0 || cmp.Or(params.Get("pcmk_host_check"), "static-list") != "static-list" ||
			slices.ContainsFunc(listed, func(name string) bool { return strings.EqualFold(name, n.Name) })
	})
}

// holdLeftRunning keeps r, which is active on n, from starting elsewhere while n may have left it running.
func (u *unpacker) holdLeftRunning(r *Resource, n *Node) {
	if n.KeepsResources {
		r.Managed = false
		if r.Removed { // the history no longer matches if the resource has become a globally unique clone, or the reverse
			for _, other := range u.All {
				other.Managed = other.Managed && (BaseName(other.ID) != BaseName(r.ID) || other.Number >= 0 && !other.Unique)
			}
		}
	} else if n.LeftRunning {
		r.Requires = max(r.Requires, RequiresFencing)
	}
}
