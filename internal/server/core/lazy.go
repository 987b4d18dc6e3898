package core

import (
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"gpcs/internal/history"
)

// refreshTimeout is the timeout of one refresh of a Lazy.
const refreshTimeout = time.Minute

// Lazy holds a value that is too slow to compute during a scrape. Only Get starts a refresh, so the value costs
// nothing on a node that is not scraped. The zero value is ready for use.
type Lazy[T any] struct {
	mu        sync.Mutex
	value     T
	refreshed time.Time // when the last refresh ended
	running   bool
}

// Get returns the current value without waiting. If the value is at least interval old and no refresh is running, Get
// calls refresh with that value in a new goroutine. If refresh panics, the panic is logged and the value stays.
func (v *Lazy[T]) Get(log *slog.Logger, now func() time.Time, interval time.Duration, refresh func(ctx context.Context, old T) T) T {
	v.mu.Lock()
	defer v.mu.Unlock()
	if old := v.value; !v.running && now().Sub(v.refreshed).Abs() >= interval {
		v.running = true
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), refreshTimeout)
			defer cancel()
			value := old
			defer func() {
				// net/http recovers only the goroutine of the request. Without this recover, a panic here would crash
				// gpcsd at every scrape.
				if r := recover(); r != nil {
					log.Error("panic while refreshing metrics", "err", r, "stack", string(debug.Stack()))
				}
				v.mu.Lock()
				defer v.mu.Unlock()
				v.value, v.refreshed, v.running = value, now(), false
			}()
			value = refresh(ctx, old)
		}()
	}
	return v.value
}

// FailoverSearch is the result of searching the history for the last failover.
type FailoverSearch struct {
	Last  *history.Failover // nil if none was found
	Until time.Time         // the end of the period that has been searched
}
