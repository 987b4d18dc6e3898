package daemon

import (
	"sync/atomic"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/evacuation"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/executor"
)

// departureGuard determines whether this node may activate resources, and whether it may leave the cluster cleanly.
type departureGuard struct {
	nodeName string

	// The executor calls mayActivate while it is created, so these fields are nil at first. They are set together,
	// before cluster services start.
	cluster   *cluster.Cluster
	executor  *executor.Executor
	evacuator *evacuation.Evacuator

	// departing is true once destroy has begun to leave the cluster. The node then starts no resource.
	departing atomic.Bool
}

// mayActivate reports whether this node may start or promote a resource; see executor.Options.MayActivate. An evacuated
// node activates nothing, because it has disarmed its watchdog.
func (g *departureGuard) mayActivate() bool {
	return g.evacuator != nil && !g.evacuator.Evacuated() && !g.departing.Load() &&
		coordinator.MayActivate(g.cluster.CachedState().Status, g.cluster.HoldsLease())
}

// mayLeave reports whether this node may announce a clean departure, after which the other nodes start its resources
// without fencing it.
func (g *departureGuard) mayLeave() bool {
	return (g.evacuator.Evacuated() || g.executor.Joined()) && len(g.activeManaged()) == 0
}

// activeManaged returns the managed resources that may be active on this node according to its operation record.
func (g *departureGuard) activeManaged() []string {
	return managedOn(g.cluster.Document(), g.nodeName, g.executor.Active())
}

// managedOn returns the subset of resources that the cluster manages on a node. If the CIB cannot be read, it returns
// all of them.
func managedOn(doc *cib.Document, node string, resources []string) []string {
	if len(resources) == 0 || doc == nil {
		return resources
	}
	c, err := model.UnpackForExecution(doc, time.Now().Unix())
	if err != nil {
		return resources
	}
	return c.ManagedOn(node, resources)
}
