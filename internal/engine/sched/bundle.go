package sched

import (
	"cmp"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// This file schedules bundles (Pacemaker Explained, "Bundles"). Package model creates their implicit resources: the
// containers, IP addresses, remote connections and the clone of the bundled primitive.

// instances returns the resources that are distributed across nodes: the instances of a clone, or the containers of a
// bundle.
func (r *resource) instances() []*resource {
	if r.Kind != model.Bundle {
		return r.Children
	}
	var list []*resource
	for _, rep := range r.Replicas {
		list = append(list, rep.Container)
	}
	return list
}

// inside returns the primitive instance that runs in the bundle container r, or nil.
func (r *resource) inside() *resource {
	if rep := r.containerOf(); rep != nil {
		return rep.Inner
	}
	return nil
}

// containerOf returns the bundle replica that has r as its container, or nil.
func (r *resource) containerOf() *replica {
	if r.Parent == nil || r.Parent.Kind != model.Bundle {
		return nil
	}
	for _, rep := range r.Parent.Replicas {
		if rep.Container == r {
			return rep
		}
	}
	return nil
}

// inBundleNode reports whether r is the inner clone of a bundle or one of its instances.
func (r *resource) inBundleNode() bool {
	b := r.top.Parent
	return b != nil && r.top == b.InnerClone
}

// host returns the node to which the container of the bundle node n is assigned. For any other node, it returns n.
func (n *node) host() *node {
	if n != nil && n.InBundle && n.Connection != nil && n.Connection.ContainedBy != nil {
		return n.Connection.ContainedBy.assignedTo
	}
	return n
}

// containerHost returns the node of the container that r connects to: its next node, or else its current one. It
// returns nil if there is no such node or r has no container.
func (r *resource) containerHost() *model.Node {
	if r.ContainedBy == nil {
		return nil
	}
	return cmp.Or(r.ContainedBy.assignedTo, r.ContainedBy.current()).modelNode()
}

// launcher returns the resource that runs the guest node n, such as a virtual machine or container. It returns nil if n
// is not a guest node.
func (n *node) launcher() *resource {
	if n.Kind != model.GuestNode || n.Connection == nil {
		return nil
	}
	return n.Connection.ContainedBy
}

// attributesFor returns the node attributes that apply to r on n. With container-attribute-target=host, these are the
// attributes of the guest node's host.
func (n *node) attributesFor(r *resource) option.Values {
	launcher := n.launcher()
	if launcher == nil || !r.UsesHostAttributes() {
		return n.Attributes
	}
	host := launcher.assignedTo
	if r.provisional {
		host = launcher.current()
	}
	if host == nil {
		return nil
	}
	return host.Attributes
}

// bundleColocationsApply reports whether the colocations of bundle b apply to orig, which is b or one of its
// descendants. They always apply to the containers. They apply to a promotable inner clone and its instances only when
// roles are chosen.
func bundleColocationsApply(b, orig *resource) bool {
	if orig == b || orig.containerOf() != nil {
		return true
	}
	clone := b.InnerClone
	if clone == nil || !clone.Promotable || orig.top != clone {
		return false
	}
	if orig == clone {
		return clone.choosingRoles
	}
	return !orig.provisional
}

func (cb *constraintBuilder) bundleConstraints(r *resource) {
	for _, rep := range r.Replicas {
		cb.replicaConstraints(r, rep)
	}
	if clone := r.InnerClone; clone != nil {
		cb.orderTasks(r, ophistory.Start, clone, ophistory.Start, thenImpliesFirstGraphed)
		cb.orderTasks(clone, taskRunning, r, taskRunning, firstImpliesThenGraphed)
		cb.orderTasks(r, ophistory.Stop, clone, ophistory.Stop, thenImpliesFirstGraphed)
		cb.orderTasks(clone, taskStopped, r, taskStopped, firstImpliesThenGraphed)
		cb.implicitConstraints(clone)
		if clone.Promotable {
			cb.orderPromotions(r)
			cb.orderTasks(r, ophistory.Demote, clone, ophistory.Demote, thenImpliesFirstGraphed)
			cb.orderTasks(clone, taskDemoted, r, taskDemoted, firstImpliesThenGraphed)
			cb.orderTasks(r, ophistory.Promote, clone, ophistory.Promote, thenImpliesFirstGraphed)
			cb.orderTasks(clone, taskPromoted, r, taskPromoted, firstImpliesThenGraphed)
		}
	}
}

func (cb *constraintBuilder) replicaConstraints(r *resource, rep *replica) {
	container := rep.Container
	cb.implicitConstraints(container)
	cb.orderTasks(r, ophistory.Start, container, ophistory.Start, unrunnableFirstBlocks|thenImpliesFirstGraphed)
	if rep.Inner != nil {
		cb.orderTasks(r, ophistory.Stop, rep.Inner, ophistory.Stop, thenImpliesFirstGraphed)
	}
	cb.orderTasks(r, ophistory.Stop, container, ophistory.Stop, thenImpliesFirstGraphed)
	cb.orderTasks(container, ophistory.Start, r, taskRunning, firstImpliesThenGraphed)
	cb.orderTasks(container, ophistory.Stop, r, taskStopped, firstImpliesThenGraphed)
	if rep.IP != nil {
		cb.implicitConstraints(rep.IP)
		cb.orderTasks(rep.IP, ophistory.Start, container, ophistory.Start, unrunnableFirstBlocks)
		cb.orderTasks(container, ophistory.Stop, rep.IP, ophistory.Stop, thenImpliesFirst)
		cb.addColocation(&colocation{id: "#ip-with-container", dependent: rep.IP, primary: container, score: model.Infinity, influence: true})
	}
	if rep.Connection != nil {
		cb.implicitConstraints(rep.Connection)
	}
}

func (ab *actionBuilder) createBundleActions(r *resource) {
	for _, rep := range r.Replicas {
		for _, k := range []*resource{rep.IP, rep.Container, rep.Connection} {
			if k != nil {
				ab.createActions(k)
			}
		}
	}
	var s instanceState
	for _, k := range r.instances() {
		k.eachLeaf(s.add)
	}
	ab.instancePseudos(r, s)
	clone := r.InnerClone
	if clone == nil {
		return
	}
	ab.createActions(clone)
	if clone.Promotable {
		ab.pseudoOf(r, ophistory.Promote, true, true)
		ab.pseudoOf(r, taskPromoted, true, true).priority = model.Infinity
		ab.pseudoOf(r, ophistory.Demote, true, true)
		ab.pseudoOf(r, taskDemoted, true, true).priority = model.Infinity
	}
}

// probeBundle creates the probes for a bundle's resources on n. If only one replica may run per node, no container
// starts on n until the other containers have been probed there.
func (ab *actionBuilder) probeBundle(r *resource, n *node) {
	for _, rep := range r.Replicas {
		if rep.IP != nil {
			ab.probe(rep.IP, n)
		}
		if rep.Inner != nil && n == rep.Node {
			ab.probe(rep.Inner, n)
		}
		if ab.needsProbe(rep.Container, n) {
			ab.makeProbe(rep.Container, n)
			for _, other := range r.Replicas {
				if other != rep && r.CloneNodeMax == 1 {
					ab.orderTasks(rep.Container, ophistory.Monitor, other.Container, ophistory.Start, ordered|ifOnSameNode)
				}
			}
		}
		if rep.Connection != nil && ab.needsProbe(rep.Connection, n) {
			ab.makeProbe(rep.Connection, n)
			// The connection can be probed only after the container has started.
			probe := rep.Connection.find(rep.Connection.key(ophistory.Monitor), "", n)
			ab.order(ordering{first: rep.Container, firstKey: rep.Container.key(ophistory.Start), then: rep.Connection, thenAct: probe,
				flags: nestedRemoteProbe})
		}
	}
}
