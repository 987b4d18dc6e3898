package sched

import (
	"slices"

	"gpcs/internal/cib/model"
)

// assignBundle assigns a bundle. It first distributes the containers like clone instances, then assigns the other
// resources of each replica, and finally the inner clone.
//
// The connection to a container on a guest node follows that guest, which may in turn be colocated with the bundle. The
// nested call then completes the assignment, so that the colocation applies. A nested call does nothing while the
// containers are being distributed, because a second distribution could exceed replicas-per-host.
func (p *placer) assignBundle(r *resource, prefer *node, stopIfFail bool) {
	list := r.instances()
	if r.assigning && slices.ContainsFunc(list, func(k *resource) bool { return k.provisional }) {
		return
	}
	r.assigning = true
	p.dumpScores(r, "pcmk__bundle_assign")
	slices.SortStableFunc(list, p.instanceOrder().compare)
	p.distribute(r, list, r.CloneMax, r.CloneNodeMax)
	for _, rep := range r.Replicas {
		p.assignReplica(rep, prefer, stopIfFail)
	}
	if clone := r.InnerClone; clone != nil {
		for i := range clone.Allowed {
			if !clone.Allowed[i].In {
				continue
			}
			clone.Allowed[i].Score = -model.Infinity
			if conn := p.Nodes[i].Connection; conn != nil && conn.Parent == r {
				clone.Allowed[i].Score = 0
			}
		}
		p.assign(clone, prefer, stopIfFail)
	}
	r.provisional, r.assigning = false, false
}

func (p *placer) assignReplica(rep *replica, prefer *node, stopIfFail bool) {
	if rep.IP != nil {
		p.assign(rep.IP, prefer, stopIfFail)
	}
	if rep.Connection != nil {
		if host := rep.Container.assignedTo; host != nil && host.Kind != model.Member && host.Connection != nil {
			// pacemaker_remote accepts only one connection, so both connections must run on the same cluster node.
			p.addColocation(&colocation{id: "#replica-remote-with-host-remote", dependent: rep.Connection, primary: host.Connection,
				score: model.Infinity, influence: true})
		}
		p.assign(rep.Connection, prefer, stopIfFail)
	}
	k := rep.Inner
	if k == nil {
		return
	}
	for i := range k.Allowed {
		switch {
		case !k.Allowed[i].In:
		case p.Nodes[i] != rep.Node:
			k.Allowed[i].Score = -model.Infinity
		case !p.thresholdReached(k, rep.Node):
			k.Allowed[i].Score = model.Infinity
		}
	}
	k.Parent.assigning = true
	p.assign(k, rep.Node, stopIfFail)
	k.Parent.assigning = false
}

// applyFromBundle applies a colocation whose primary is a bundle. The dependent is colocated with the bundle's
// containers.
func (p *placer) applyFromBundle(dep, prim *resource, c *colocation) int {
	if prim.provisional {
		return 0
	}
	if c.dependent.Kind > model.Group {
		return p.applyInterleaved(dep, p.compatibleContainer(dep, prim), c)
	}
	delta := 0
	keep := make([]bool, len(p.Nodes))
	for _, rep := range prim.Replicas {
		if c.score < model.Infinity {
			delta = model.AddScores(delta, p.applyColocation(dep, rep.Container, c, false))
			continue
		}
		n := rep.Container.assignedTo
		if n == nil || rep.Container.Blocked || c.primRole >= model.RolePromoted && (rep.Inner == nil || rep.Inner.NextRole < model.RolePromoted) {
			continue
		}
		keep[n.Index] = true
	}
	if c.score >= model.Infinity {
		dep.keepOnly(keep)
	}
	return delta
}

// compatibleContainer returns the container of the bundle prim on the node assigned to dep. If dep has no node yet, it
// returns the container on the best node for dep. It returns nil if there is none.
func (p *placer) compatibleContainer(dep, prim *resource) *resource {
	if host := dep.plannedNode().host(); host != nil {
		return instanceOn(prim, host, model.RoleUnknown, false)
	}
	for _, n := range p.sortedNodes(dep, nil) {
		if k := instanceOn(prim, n.host(), model.RoleUnknown, false); k != nil && n.host() != nil {
			return k
		}
	}
	return nil
}
