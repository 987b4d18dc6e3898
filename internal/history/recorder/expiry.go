package recorder

import (
	"context"
	"errors"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
)

// expirer removes temporary overrides (set with --for) when they expire. Every member tracks the deadlines, but only
// the DC removes the overrides.
type expirer struct {
	opts    Options
	started time.Time     // origin of the monotonic clock
	changed chan struct{} // wakes run after the deadlines have changed

	mu    sync.Mutex
	timer override.Timer
}

func newExpirer(opts Options) *expirer {
	return &expirer{opts: opts, started: time.Now(), changed: make(chan struct{}, 1)}
}

// observe updates the deadlines. See override.Timer.Observe.
func (x *expirer) observe(doc *cib.Document, live bool) {
	x.mu.Lock()
	x.timer.Observe(doc, live, time.Now(), time.Since(x.started))
	x.mu.Unlock()
	select {
	case x.changed <- struct{}{}:
	default:
	}
}

// run removes expired overrides until ctx is done.
func (x *expirer) run(ctx context.Context) {
	for pause := time.Duration(0); ; {
		x.mu.Lock()
		deadline, exists := x.timer.Next()
		x.mu.Unlock()
		var due <-chan time.Time
		if exists {
			due = time.After(max(pause, deadline-time.Since(x.started)))
		}
		select {
		case <-ctx.Done():
			return
		case <-x.changed:
			pause = 0
		case <-due:
			x.endOverdue(ctx)
			pause = automaticRetryInterval
		}
	}
}

// endOverdue removes the expired overrides of one change, if this node is the DC of a partition with quorum.
func (x *expirer) endOverdue(ctx context.Context) {
	doc, view, ok := automaticBasis(x.opts.Cluster)
	if !ok || !x.opts.Cluster.CachedState().IsDC() {
		return
	}
	x.mu.Lock()
	request, overdue := x.timer.EndRequest(doc, time.Now(), time.Since(x.started))
	x.mu.Unlock()
	if !overdue {
		return
	}
	request.Origin, request.View = x.opts.NodeName, view
	switch _, err := x.opts.Cluster.Submit(ctx, request); {
	case err == nil:
		x.opts.Log.Info("override expired", "change", request.Command, "user", request.User)
	case ctx.Err() == nil && !errors.Is(err, cib.ErrConflict) && !errors.Is(err, txn.ErrViewChanged):
		x.opts.Log.Warn("failed to remove an expired override; retrying", "change", request.Command, "err", err)
	}
}
