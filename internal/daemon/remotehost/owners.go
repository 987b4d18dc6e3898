package remotehost

import (
	"context"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/daemon/undo"
	"gpcs/internal/remote/remoted"
)

// claimingCluster notices the commands that set overrides for as long as they run. A remote node has no copy of the CIB, and
// reads it only for them.
type claimingCluster struct {
	*remoted.Cluster
	claimed chan struct{}
}

func (c claimingCluster) Submit(ctx context.Context, r txn.Request) (cib.Version, error) {
	version, err := c.Cluster.Submit(ctx, r) // the request may have been applied even after an error
	if slices.ContainsFunc(r.Ops, func(op cib.Op) bool { return op.Kind == override.Expire }) {
		select {
		case c.claimed <- struct{}{}:
		default:
		}
	}
	return version, err
}

// watchOwners runs an undo.OwnerWatcher until ctx is done.
func (c claimingCluster) watchOwners(ctx context.Context, o Options) {
	_ = undo.WatchOwners(ctx, undo.OwnerWatcher{Log: o.Log, Processes: o.Machine, Submit: c.Cluster.Submit, Owners: c.Owners}, c.claimed)
}
