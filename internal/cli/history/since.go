package history

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/history"
	"gpcs/internal/history/downtime"
	"gpcs/internal/history/store"
	"gpcs/internal/status/decisions"
)

// lookback is how far back "pcs why" and "pcs plan" search the history.
const lookback = 30 * 24 * time.Hour

// Since returns lines that explain when a resource entered its state in doc, and which event caused that. The result is
// empty if this node's history has no such event.
func Since(ctx context.Context, c *console.Call, doc *cib.Document, resource string) []string {
	CatchUp(ctx, c)
	now := c.Clock()
	q := store.OpenArchive(c.Root).Query(now.Add(-lookback), now)
	since := q.Since(history.Placements(doc, resource), now)
	if err := q.Err(); errors.Is(err, store.ErrDiskTimeout) {
		return []string{"cannot determine when this state began: " + err.Error()}
	}
	return since
}

// EstimateDowntime returns lines that estimate, from the history, how long resources would be down because of the
// planned actions. The result is empty if this node has no record to estimate from.
func EstimateDowntime(c *console.Call, outlooks []*decisions.Outlook) []string {
	expected := downtime.Expected{}
	for _, o := range outlooks {
		for kind, resources := range o.Outages {
			for id := range resources {
				expected.Add(id, kind)
			}
		}
	}
	if len(expected) == 0 {
		return nil
	}
	now := c.Clock()
	return store.OpenArchive(c.Root).Query(now.Add(-lookback), now).EstimateDowntimes(expected)
}
