package operations

import (
	"context"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// Every CIB update costs CPU time on all nodes, almost regardless of how many results it has. While a node works
// through hundreds of short operations and all its CPUs are busy, a result therefore waits briefly for the results of
// operations that began at about the same time. The wait costs no time, because no CPU is free for the node's next
// operation.
const (
	// burstLength is the number of operations at the beginning of a burst whose results never wait, so that an ordinary
	// failover is not delayed.
	burstLength = 64
	// burstGap is the time without a new operation after which a burst has ended.
	burstGap = 500 * time.Millisecond
	// maxResultDelay is the maximum time for which a result waits for running operations. A result waits only for
	// operations that began less than maxResultDelay ago.
	maxResultDelay = 50 * time.Millisecond
	// maxBacklogDelay limits how long results are held back while the DC has more operations queued for this node. The
	// DC is notified that the agents have exited, so it can send the queued operations during the wait.
	maxBacklogDelay = 250 * time.Millisecond
)

// resultBatcher decides which results are submitted together. It is safe for concurrent use.
type resultBatcher struct {
	overloaded func() bool // reports whether all CPUs are busy

	mu        sync.Mutex
	burst     int       // number of operations in the current burst
	lastBegan time.Time // when the latest operation began
	// running lists the operations without a result that began at most maxResultDelay before lastBegan, oldest first.
	running []runningOp
	// backlog holds the transition keys of this burst's operations that had Command.Backlog and have no result yet.
	backlog map[string]bool
}

type runningOp struct {
	key   string // transition key
	began time.Time
}

// begin records that the DC has ordered an operation. For backlog, see ophistory.Command.
func (b *resultBatcher) begin(now time.Time, key string, backlog bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if now.Sub(b.lastBegan) > burstGap {
		b.burst, b.backlog = 0, map[string]bool{}
	}
	if backlog {
		b.backlog[key] = true
	}
	b.burst, b.lastBegan = b.burst+1, now
	b.running = slices.DeleteFunc(b.running, func(op runningOp) bool { return now.Sub(op.began) > maxResultDelay })
	b.running = append(b.running, runningOp{key, now})
}

// delay records the arrival of results, and returns how much longer they may be held back to be batched with later
// results. since is when the first result of their batch arrived.
func (b *resultBatcher) delay(now, since time.Time, results []ophistory.Result) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	urgent := false
	for _, r := range results {
		urgent = urgent || isUrgent(r)
		if r.Status != cib.ExecPending {
			b.running = slices.DeleteFunc(b.running, func(op runningOp) bool { return op.key == r.Op.TransitionKey })
		}
	}
	if urgent || b.burst <= burstLength || len(b.running) == 0 {
		return 0
	}
	return max(0, maxResultDelay-max(now.Sub(since), now.Sub(b.running[len(b.running)-1].began)))
}

// isUrgent reports whether a result is a failure, a pending entry or an operation record. Such results are submitted
// without delay.
func isUrgent(r ophistory.Result) bool {
	return r.Record != nil || r.Status != cib.ExecDone || r.Failed()
}

// takeBacklog removes results from b.backlog. It returns their transition keys if all of them may wait for later
// operations, and nil otherwise.
func (b *resultBatcher) takeBacklog(results []ophistory.Result) (keys []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range results {
		if key := r.Op.TransitionKey; b.backlog[key] && !isUrgent(r) {
			keys = append(keys, key)
			delete(b.backlog, key)
		}
	}
	if len(keys) < len(results) || b.burst <= burstLength {
		return nil
	}
	return keys
}

// next waits for results and returns them in their order. It returns nil if ctx ends before the first one. It calls
// exited with the transition keys of the results that it holds back for operations that the DC still has queued.
func (b *resultBatcher) next(ctx context.Context, results *queue.Queue[ophistory.Result], exited func(keys []string)) []ophistory.Result {
	first := results.Wait(ctx)
	waitCtx, cancel := context.WithTimeout(ctx, maxBacklogDelay)
	defer cancel()
	var batch []ophistory.Result
	for ; len(first) > 0; first = results.Wait(waitCtx) {
		group := b.awaitRunning(waitCtx, results, first)
		batch = append(batch, group...)
		keys := b.takeBacklog(group)
		if keys == nil || waitCtx.Err() != nil {
			break
		}
		exited(keys)
	}
	return batch
}

// awaitRunning waits for the results of operations that began at about the same time, and returns group with those
// results appended.
func (b *resultBatcher) awaitRunning(ctx context.Context, results *queue.Queue[ophistory.Result], group []ophistory.Result) []ophistory.Result {
	since := time.Now()
	for added := group; len(added) > 0; group = append(group, added...) {
		delay := b.delay(time.Now(), since, added)
		if delay == 0 || !b.overloaded() {
			break
		}
		waitCtx, cancel := context.WithTimeout(ctx, delay)
		added = results.Wait(waitCtx)
		cancel()
	}
	return group
}
