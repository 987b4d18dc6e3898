// Package reconnect reconnects remote nodes as soon as they are reachable again.
//
// Connection attempts fail while a host boots, and some of those failures would block further attempts. The DC clears
// those failures, as it does for a member that joins. The check only opens the TCP port, which is harmless to the
// remote node.
package reconnect

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cluster"
)

// The interval, timeout and concurrency of the TCP checks of offline remote nodes.
const (
	portCheckInterval = 3 * time.Second
	portCheckTimeout  = time.Second
	maxPortChecks     = 50
)

// Cluster is the part of cluster.Cluster that Run uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
	UntilBeat(period time.Duration) time.Duration
}

// Options configures Run.
type Options struct {
	Log     *slog.Logger
	Machine machine.Machine
	NodeID  uint32
	Cluster Cluster
	// Refresh deletes the operation history of a connection resource.
	Refresh func(context.Context, api.RefreshRequest) error
}

// Run checks the offline remote nodes while this node is the DC, until ctx ends.
func Run(ctx context.Context, opts Options) error {
	open := map[string]bool{} // for each offline node, whether its port was open at the last check
	for {
		if !ctxtime.Sleep(ctx, opts.Cluster.UntilBeat(portCheckInterval)) {
			return nil
		}
		if opts.Cluster.CachedState().DC != opts.NodeID {
			clear(open)
			continue
		}
		before := open
		open = map[string]bool{}
		doc := opts.Cluster.Document()
		for host, isOpen := range checkPorts(ctx, machine.Or(opts.Machine), remotenode.Disconnected(doc)) {
			open[host.Node] = isOpen
			if !isOpen || !hasReturned(doc, host, before) {
				continue
			}
			if host.IsUnmanaged { // its history must stay, so it counts as unreachable until the cluster manages it again
				open[host.Node] = false
				continue
			}
			opts.Log.Info("remote node is reachable again", "node", host.Node)
			if err := opts.Refresh(ctx, api.RefreshRequest{Resource: host.Node}); err != nil {
				opts.Log.Warn("failed to clear connection failures of remote node", "node", host.Node, "err", err)
				open[host.Node] = false
			}
		}
	}
}

// hasReturned reports whether an offline host whose port is open was unreachable before. wasOpen holds the results of
// the previous check, by node name.
func hasReturned(doc *cib.Document, host remotenode.Host, wasOpen map[string]bool) bool {
	if open, checked := wasOpen[host.Node]; checked {
		return !open
	}
	// No check has found the port closed. A connection failure therefore had another cause than an unreachable host,
	// and an unregistered node is just waiting for its first connection.
	return !host.Failed && remotenode.Registered(doc, host.Node)
}

// checkPorts reports for each host whether its port accepts connections.
func checkPorts(ctx context.Context, network machine.Network, hosts []remotenode.Host) map[remotenode.Host]bool {
	found := map[remotenode.Host]bool{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, maxPortChecks)
	for _, h := range hosts {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			conn, err := network.Dial(ctx, &net.Dialer{Timeout: portCheckTimeout}, "tcp", net.JoinHostPort(h.Address, h.Port))
			if err == nil {
				_ = conn.Close()
			}
			mu.Lock()
			defer mu.Unlock()
			found[h] = err == nil
		})
	}
	wg.Wait()
	return found
}
