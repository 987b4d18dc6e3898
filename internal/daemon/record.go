package daemon

import (
	"context"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// watchRecord makes the executor submit the operation record whenever this node joins.
func (i *instance) watchRecord(ctx context.Context) error {
	docs, stopDocs := i.cluster.WatchDocument()
	defer stopDocs()
	states, stopStates := i.cluster.Watch()
	defer stopStates()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
		case <-states:
		}
		i.syncRecord()
	}
}

func (i *instance) syncRecord() {
	i.startState.Settle()
	i.executor.Document(func() (*cib.Document, string, string) {
		return i.cluster.Document(), i.node().ID, i.views.of(i.cluster.CachedState()).MembershipID()
	})
}

// activeManaged returns the managed resources that may be active on this node according to its operation record.
func (i *instance) activeManaged() []string {
	return managedOn(i.cluster.Document(), i.name, i.executor.Active())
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

// mayLeave reports whether this node may announce a clean departure, after which the other nodes start its resources
// without fencing it.
func (i *instance) mayLeave() bool {
	return (i.evacuator.Evacuated() || i.executor.Joined()) && len(i.activeManaged()) == 0
}
