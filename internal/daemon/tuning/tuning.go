// Package tuning adjusts the Go runtime and the process priority of gpcsd while cluster services run.
package tuning

import (
	"context"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/priority"
	"gpcs/internal/base/timerslack"
	"gpcs/internal/cluster"
)

// Cluster is the part of cluster.Cluster that this package uses.
type Cluster interface {
	CachedState() cluster.State
	Watch() (<-chan cluster.State, func())
}

// extraProcs is added to GOMAXPROCS. Without it, the heartbeat thread would have to wait for another thread to yield
// its Go scheduler slot, and on a busy machine that thread may itself be waiting for a CPU.
const extraProcs = 4

// These settings apply in a cluster of more than largeCluster nodes.
const (
	largeCluster = 16
	// largeExtraProcs replaces extraProcs until the first view. Membership traffic keeps all threads busy in that time, so
	// more threads would only compete with the heartbeats for CPUs.
	largeExtraProcs = 1
	// largeGCPercent is GOGC. The default would cause several collections per view change.
	largeGCPercent = 300
)

// defaultProcs returns the initial value of GOMAXPROCS.
var defaultProcs = sync.OnceValue(func() int { return runtime.GOMAXPROCS(0) })

// Run keeps the daemon responsive until ctx ends. At startup, it tunes the Go runtime for the cluster's size. It does
// not override values that are set in the environment. group tracks its goroutines, which exit when ctx ends.
func Run(ctx context.Context, log *slog.Logger, c Cluster, group *errgroup.Group) error {
	large := len(c.CachedState().Members) > largeCluster
	if large && os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(largeGCPercent))
	}
	group.Go(func() error {
		if err := timerslack.SlowMonitor(ctx); err != nil {
			log.Debug("failed to slow down the runtime's monitor thread", "err", err)
		}
		return nil
	})
	if os.Getenv("GOMAXPROCS") == "" {
		group.Go(func() error { setMaxProcs(ctx, c, large); return nil })
	}
	return priority.Maintain(ctx, log)
}

// setMaxProcs sets GOMAXPROCS. In a large cluster, it returns only when this node has a view or ctx ends.
func setMaxProcs(ctx context.Context, c Cluster, large bool) {
	if large {
		runtime.GOMAXPROCS(defaultProcs() + largeExtraProcs)
		states, stop := c.Watch()
		defer stop()
		for hasView := false; !hasView && ctx.Err() == nil; {
			select {
			case <-ctx.Done():
			case s := <-states:
				hasView = s.View != nil
			}
		}
	}
	runtime.GOMAXPROCS(defaultProcs() + extraProcs)
}
