package model

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
)

// BaseName returns id without its clone instance number. For example, it returns "db" for "db:1".
func BaseName(id string) string {
	i := strings.LastIndexByte(id, ':')
	if i <= 0 || i == len(id)-1 || strings.ContainsFunc(id[i+1:], notDigit) {
		return id
	}
	return id[:i]
}

func notDigit(r rune) bool { return r < '0' || r > '9' }

// findForHistory returns the resource to which the history with the given ID on n belongs, or nil. Instances of an
// anonymous clone are interchangeable, so the history is assigned to any suitable instance.
func (u *unpacker) findForHistory(n *Node, id string) *Resource {
	r := u.rscByID[id]
	if r != nil && r.Kind != Primitive {
		return nil // the ID now names a non-primitive, but it was a primitive when the operation ran
	}
	if r == nil {
		// Only old Pacemaker versions record instance numbers for anonymous clones.
		if r = u.rscByID[BaseName(id)+":0"]; r == nil || r.Unique {
			return nil
		}
	}
	if r.Number < 0 || r.Unique {
		return r
	}
	clone := r.Parent
	for clone != nil && clone.Kind != Clone {
		clone = clone.Parent
	}
	if clone == nil {
		return r
	}
	if b := clone.enclosingBundle(); b != nil {
		r = b.instanceInside(n)
		if r != nil && id != r.ID {
			r.HistoryName = id
		}
		return r
	}
	found := u.findInstance(clone, n, BaseName(r.ID))
	if found != nil && id != found.ID {
		found.HistoryName = id
	}
	return found
}

// instanceInside returns the instance of bundle r's primitive that runs on the bundle node n, or nil.
func (r *Resource) instanceInside(n *Node) *Resource {
	for _, rep := range r.Replicas {
		if rep.Node == n {
			return rep.Inner
		}
	}
	return nil
}

// findInstance returns the primitive in an anonymous clone that owns the history recorded on n under the resource ID
// member. It prefers an instance that is already active on n, then the first inactive instance. If there is neither, it
// creates an instance that is marked as removed.
func (u *unpacker) findInstance(clone *Resource, n *Node, member string) *Resource {
	var inactive *Resource
	skipInactive := false
	for _, inst := range clone.Children {
		locs := inst.currentOrPendingNodes()
		if len(locs) > 0 && locs[0] != n {
			continue
		}
		switch child := inst.FindMember(member); {
		case child == nil:
		case len(locs) > 0 && len(child.RunningOn) == 0:
			return child
		case len(locs) > 0:
			skipInactive = true // a second history on one node is left over from when the clone was globally unique
		case inactive == nil && !inst.Blocked:
			inactive = child
		}
	}
	if skipInactive || inactive != nil && u.mustNotUseInstance(inactive, clone, n) {
		inactive = nil
	}
	if inactive == nil {
		if inst := u.addInstance(clone, len(clone.Children)); inst != nil {
			markRemoved(inst)
			inactive = inst.FindMember(member)
		}
	}
	return inactive
}

// currentOrPendingNodes returns the nodes on which r or any of its descendants is active or has an operation in flight.
func (r *Resource) currentOrPendingNodes() []*Node {
	list := r.RunningOn
	if r.Kind != Primitive {
		list = nil
	}
	if r.PendingNode != nil {
		list = append(slices.Clip(list), r.PendingNode)
	}
	for _, k := range r.Children {
		list = append(list, k.currentOrPendingNodes()...)
	}
	return list
}

// mustNotUseInstance reports whether r is on a lost node and could start elsewhere without fencing. The history on that
// node must then not use up one of the clone's instance numbers.
func (u *unpacker) mustNotUseInstance(r, clone *Resource, n *Node) bool {
	return r.RequiresOf(n) < RequiresFencing && (!n.Online || n.Unclean) && !n.LeftInMaintenance && !n.LeftRunning &&
		n.Kind != GuestNode && clone.CloneMax != len(u.Nodes)
}

func markRemoved(r *Resource) {
	r.Removed = true
	for _, k := range r.Children {
		markRemoved(k)
	}
}

// CurrentNodes returns the nodes on which r or any of its descendants is active.
func (r *Resource) CurrentNodes() []*Node {
	if r.Kind == Primitive {
		return r.RunningOn
	}
	var out []*Node
	for _, k := range r.Children {
		for _, n := range k.CurrentNodes() {
			if !slices.Contains(out, n) {
				out = append(out, n)
			}
		}
	}
	return out
}

// FindMember returns r or the first descendant of r whose ID, without the instance number, is base. It returns nil if
// there is none.
func (r *Resource) FindMember(base string) *Resource {
	if BaseName(r.ID) == base {
		return r
	}
	for _, k := range r.Children {
		if m := k.FindMember(base); m != nil {
			return m
		}
	}
	return nil
}

// removedResource creates a resource that appears in the history but not in the configuration. The resource is banned
// from all nodes, or left unmanaged if stop-removed-resources is false.
func (u *unpacker) removedResource(e *cib.Element) *Resource {
	id := cib.Value(e, "id")
	def := cib.NewElement("primitive", "id", id)
	for _, a := range []string{"class", "provider", "type"} {
		if v := e.SelectAttrValue(a, ""); v != "" {
			def.CreateAttr(a, v)
		}
	}
	r := u.newResource(def, nil, -1)
	r.Removed = true
	u.HasDevice = u.HasDevice || r.IsFenceDevice
	u.Resources = append(u.Resources, r)
	if r.IsRemoteConnection { // resources may still run on the node, but none may move to it
		n := u.nodeByID[r.ID]
		if n == nil {
			n = u.insertNode(r.ID)
		}
		n.Connection, n.ShuttingDown = r, true
	}
	if !u.Config.StopRemoved {
		r.Managed = false
	} else {
		u.banFrom(r, nil)
	}
	return r
}

// insertNode adds a remote node that appears only in the status section, and keeps c.Nodes sorted. Existing resources
// are not allowed on the new node.
func (u *unpacker) insertNode(id string) *Node {
	n := u.addNode(id, id, RemoteNode, nil)
	u.sortNodes()
	at := n.Index
	for _, r := range u.All {
		r.Allowed = slices.Insert(r.Allowed, at, NodeCell{})
		r.Known = slices.Insert(r.Known, at, false)
	}
	return n
}

// linkRemovedFillers links removed resources to the resources that launched them. It must be called after the whole
// history of a node has been read.
func (u *unpacker) linkRemovedFillers(histories []*cib.Element) {
	for _, e := range histories {
		r, launcher := u.rscByID[cib.Value(e, "id")], u.rscByID[cib.Value(e, "container")]
		if r == nil || launcher == nil || !r.Removed || r.ContainedBy != nil {
			continue
		}
		r.ContainedBy = launcher
		launcher.Fillers = append(launcher.Fillers, r)
		if n := u.nodeByID[r.ID]; n != nil && n.Connection == r {
			n.Kind = GuestNode
		}
	}
}

// readShutdownLock locks a resource to a node that was shut down cleanly. If shutdown-lock-limit has passed, it
// schedules deletion of the history instead.
func (u *unpacker) readShutdownLock(r *Resource, n *Node, e *cib.Element) {
	at, ok := value.Int(cib.Value(e, "shutdown-lock"))
	if !ok || at <= 0 {
		return
	}
	if limit := u.Config.ShutdownLockLimit; limit > 0 && u.Now > at+limit {
		u.EarlyActions = append(u.EarlyActions, EarlyAction{Resource: r, Node: n, Task: graph.DeleteHistory})
		return
	}
	r.LockNode, r.LockTime = n, at
}
