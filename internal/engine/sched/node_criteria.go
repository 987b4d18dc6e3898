package sched

import (
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
)

// applyHealth turns node health scores into location constraints. Negative scores do not apply to resources with
// allow-unhealthy-nodes=true.
func (cb *constraintBuilder) applyHealth() {
	if cb.Config.HealthStrategy == "none" {
		return
	}
	for _, n := range cb.Nodes {
		score, _, _ := cb.Health(n.Node)
		if score == 0 {
			continue
		}
		for _, r := range cb.Resources {
			if score < 0 && r.ToleratesUnhealthyNodes() {
				continue
			}
			cb.addLocation(&model.Location{ID: "#health", Resource: r.Resource, Nodes: []model.NodeScore{{Node: n.Node, Score: score}}})
		}
	}
}

// applyNodeCriteria applies shutdown locks, location constraints, stickiness, migration thresholds and exclusive
// discovery to the node tables.
func (cb *constraintBuilder) applyNodeCriteria() {
	for _, r := range cb.All {
		cb.applyShutdownLock(r)
	}
	for _, l := range cb.locations {
		cb.applyLocation(cb.resource(l.Resource), l)
	}
	for _, r := range cb.Resources {
		r.eachLeaf(cb.applyStickiness)
		r.eachLeaf(cb.checkThreshold)
		cb.avoidWithheldNodes(r)
	}
	for _, r := range cb.Resources {
		applyExclusive(r)
	}
}

// applyShutdownLock bans a resource that is locked to a node from all other nodes (Pacemaker Explained,
// "shutdown-lock"). Clones, bundles, fence devices and remote connections are never locked.
func (cb *constraintBuilder) applyShutdownLock(r *resource) {
	if !cb.Config.ShutdownLock || r.Kind != model.Primitive || r.Number >= 0 || r.IsFenceDevice || r.IsRemoteConnection || r.InBundle() {
		return
	}
	switch {
	case r.LockNode != nil && len(r.RunningOn) > 0:
		cb.rscAction(r, graph.DeleteHistory, r.LockNode, false) // r was started elsewhere, which ends the lock
		r.LockNode, r.LockTime = nil, 0
	case r.LockNode == nil && len(r.RunningOn) == 1:
		if n := r.RunningOn[0]; n.ShuttingDown && !n.Unclean {
			r.LockNode, r.LockTime = n, cb.shutdownTime(n)
		}
	}
	if r.LockNode == nil {
		return
	}
	if limit := cb.Config.ShutdownLockLimit; limit > 0 {
		cb.recheckBy = model.EarlierRecheck(cb.recheckBy, r.LockTime+limit+1, cb.Now)
	}
	for _, m := range cb.Nodes {
		if m != r.LockNode {
			cb.banFrom(r, m)
		}
	}
}

// shutdownTime returns the Unix time at which n began to shut down.
func (cb *constraintBuilder) shutdownTime(n *node) int64 {
	if t, ok := value.Int(n.Attributes.Get("shutdown")); ok && t > 0 {
		return t
	}
	return cb.Now
}

// applyStickiness adds the stickiness of r to its score on its current node. Negative stickiness is ignored.
func (cb *constraintBuilder) applyStickiness(r *resource) {
	if !r.Managed || r.Stickiness < 1 || len(r.RunningOn)-len(r.FailedProbeOn) != 1 {
		return
	}
	n := r.RunningOn[0]
	if !cb.Config.Symmetric && !r.Allowed[n.Index].In {
		return
	}
	cb.addScore(r, n, r.Stickiness)
}

// checkThreshold bans r from the nodes on which it has reached migration-threshold. For an anonymous instance, it bans
// the whole clone. A fail count that this transition clears does not count.
func (cb *constraintBuilder) checkThreshold(r *resource) {
	target := r
	if !r.Unique {
		target = r.top
	}
	for _, n := range cb.Nodes {
		if cb.thresholdReached(r, n) && r.find("", graph.ClearFailCount, n) == nil {
			cb.banFrom(target, n)
		}
	}
}

func (ws *workspace) thresholdReached(r *resource, n *node) bool {
	if r.MigrationThreshold == 0 || r.FailureIgnored {
		return false
	}
	count := ws.FailCountWithFillers(r.Resource, n.modelNode())
	return count > 0 && count >= r.MigrationThreshold
}

// applyExclusive bans resources that use resource-discovery=exclusive from all nodes that are not marked as exclusive.
func applyExclusive(r *resource) {
	for _, k := range r.Children {
		applyExclusive(k)
	}
	if r.ExclusiveDiscovery || r.top.ExclusiveDiscovery {
		r.Allowed.BanUndiscovered()
	}
}
