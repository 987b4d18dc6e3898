package daemon

import (
	"context"

	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/engine/executor"
)

// recordKeeper makes the executor submit the operation record whenever this node joins.
type recordKeeper struct {
	nodeID     string
	cluster    *cluster.Cluster
	views      *viewCache
	executor   *executor.Executor
	startState *nodesettings.StartState
}

func (k *recordKeeper) run(ctx context.Context) error {
	docs, stopDocs := k.cluster.WatchDocument()
	defer stopDocs()
	states, stopStates := k.cluster.Watch()
	defer stopStates()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
		case <-states:
		}
		k.sync()
	}
}

// submitted notifies the executor that its operation record has been submitted.
func (k *recordKeeper) submitted() {
	k.executor.Submitted()
	k.sync()
}

// sync passes the current CIB and membership to the executor.
func (k *recordKeeper) sync() {
	k.startState.Settle()
	k.executor.Document(func() (*cib.Document, string, string) {
		return k.cluster.Document(), k.nodeID, k.views.of(k.cluster.CachedState()).MembershipID()
	})
}
