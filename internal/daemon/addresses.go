package daemon

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/runner"
)

// watchAddresses makes this node's virtual IPs follow the state of their interfaces.
func (i *instance) watchAddresses(ctx context.Context) error {
	i.runner.WatchAddresses(ctx, runner.AddressSupervisor{
		Monitor:    i.executor.RunMonitorsNow,
		Managed:    i.managedHere,
		HoldsLease: func() bool { return !i.evacuator.Evacuated() && i.cluster.HoldsLease() },
	})
	return nil
}

// managedHere returns the subset of resources that the cluster manages on this node. If the CIB cannot be read, it
// returns none.
func (i *instance) managedHere(resources []string) []string {
	c, err := model.UnpackForExecution(i.cluster.Document(), time.Now().Unix())
	if err != nil {
		return nil
	}
	return c.ManagedOn(i.name, resources)
}

// clearLinkFailures lets a virtual IP start on this node again once its interface has recovered. Without that, a
// switch that reboots would leave the address banned from every node.
func (i *instance) clearLinkFailures(ctx context.Context) error {
	var checkedDoc *cib.Document
	var checked []string
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(i.cluster.UntilBeat(time.Second)):
		}
		recovered := i.runner.RecoveredAddresses()
		if len(recovered) == 0 || !i.cluster.HoldsLease() {
			continue
		}
		if doc := i.cluster.Document(); doc != checkedDoc || !slices.Equal(recovered, checked) {
			if i.cleanUpStranded(ctx, doc, recovered) {
				checkedDoc, checked = doc, recovered
			}
		}
	}
}

// cleanUpStranded clears this node's failures of each given resource that is stranded (see isStranded). It reports
// whether it succeeded.
func (i *instance) cleanUpStranded(ctx context.Context, doc *cib.Document, resources []string) bool {
	now := time.Now().Unix()
	c, err := model.UnpackForExecution(doc, now)
	if err != nil {
		return false
	}
	for _, id := range c.ManagedOn(i.name, resources) {
		r := c.Find(id)
		if r == nil || r.Removed {
			i.runner.ForgetLinkFailure(id)
			continue
		}
		if !isStranded(c, r, i.name) {
			continue
		}
		failed, _, err := controller.Forget(doc, now, controller.Refresh{Resource: r.ConfiguredID(), Node: i.name, Failed: true})
		if err != nil || len(failed) == 0 {
			continue
		}
		err = i.refresh(ctx, api.RefreshRequest{Resource: r.ConfiguredID(), Node: i.name, Failed: true, User: "hacluster",
			Reason: "the network interface of the virtual IP works again"})
		if err != nil {
			i.log.Warn("failed to clear failures of virtual IP; retrying", "rsc", id, "err", err)
			return false
		}
		i.log.Info("interface works again; cleared failures of stopped virtual IP", "rsc", id)
		i.runner.ForgetLinkFailure(id)
	}
	return true
}

// isStranded reports whether r is stopped on all nodes. For a clone instance, it reports whether no instance of the
// same resource is active on node. A resource that runs elsewhere keeps its failure, so that an unreliable link cannot
// pull it back.
func isStranded(c *model.Cluster, r *model.Resource, node string) bool {
	if r.Number < 0 {
		return len(r.RunningOn) == 0
	}
	n := c.Node(node)
	return n != nil && !slices.ContainsFunc(n.Active, func(other *model.Resource) bool { return other.ConfiguredID() == r.ConfiguredID() })
}
