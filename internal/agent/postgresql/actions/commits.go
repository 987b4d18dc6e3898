package actions

import (
	"context"
	"time"

	"gpcs/internal/agent/postgresql"
)

// secureSubscriptions makes the commits of the primary's subscriptions wait like all others. It returns the unsafe
// settings that remain, which are the administrator's, or could not be changed.
func (i *instance) secureSubscriptions(ctx context.Context, v *view,
	settings postgresql.Settings) (remaining postgresql.Settings) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for _, s := range settings.Unsafe(i.params.Mode) {
		if s.Subscription == "" || v.me.IsUnmanaged {
			remaining = append(remaining, s)
		} else if err := i.server.SQL.SynchronizeSubscription(ctx, s.Database, s.Subscription); err != nil {
			i.logf("cannot change %v: %v", s, err)
			remaining = append(remaining, s)
		} else {
			i.logf("changed %v to on, because a failover could lose its rows", s)
		}
	}
	return remaining
}
