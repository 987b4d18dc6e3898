// Package crashloop detects a daemon that keeps crashing shortly after it has started cluster services.
package crashloop

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/paths"
)

// A daemon that crashes MaxCrashes times in a row before it has settled is in a crash loop. A daemon has settled once
// it has run for minUptime and the cluster is idle, or once it has run for maxUptime.
//
// Each join makes the other nodes wait for the node's probes. A node in a crash loop therefore stays out of the
// cluster, and counts as lost, until one daemon has survived for Pause.
const (
	MaxCrashes = 5
	Pause      = 30 * time.Second
	minUptime  = 1500 * time.Millisecond
	maxUptime  = 10 * time.Minute
)

// Counter counts the consecutive starts of cluster services that have neither settled nor stopped cleanly. The
// count is the size in bytes of a file in /run.
type Counter struct{ file string }

// NewCounter returns the counter of the node at root.
func NewCounter(root paths.Root) Counter {
	return Counter{filepath.Join(root.RunDir(), "unsettled-starts")}
}

// Count returns the number of consecutive starts that neither settled nor stopped cleanly. It returns 0 if the file
// cannot be read.
func (c Counter) Count() int {
	data, _ := os.ReadFile(c.file)
	return len(data)
}

// Increment records a start of cluster services.
func (c Counter) Increment() error {
	return os.WriteFile(c.file, make([]byte, c.Count()+1), 0o644)
}

// Reset sets the count to 0.
func (c Counter) Reset() { _ = os.Remove(c.file) }

// ResetWhenSettled resets the counter when the daemon has settled, or when ctx ends. joined reports whether this node
// has joined the cluster. idle waits until the cluster has nothing left to do.
func (c Counter) ResetWhenSettled(ctx context.Context, joined func() bool, idle func(context.Context) error) {
	defer c.Reset()
	ctx, cancel := context.WithTimeout(ctx, maxUptime)
	defer cancel()
	select {
	case <-ctx.Done():
	case <-time.After(minUptime):
		waitJoinedAndIdle(ctx, joined, idle)
	}
}

// waitJoinedAndIdle waits until the cluster is idle after this node has joined, or until idle fails.
func waitJoinedAndIdle(ctx context.Context, joined func() bool, idle func(context.Context) error) {
	for {
		wasJoined := joined()
		if err := idle(ctx); err != nil || wasJoined {
			return
		}
		ctxtime.Sleep(ctx, minUptime)
	}
}
