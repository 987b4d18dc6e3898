package store

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/history"
)

func TestCleanUp_FailuresDoNotDisplaceChanges(t *testing.T) {
	now := time.Now()
	b := Open(paths.Root(t.TempDir()), history.Limit{Bytes: 64 << 10, Days: 400})
	b.Add(history.Record{ID: "c1.aaaa", At: now.AddDate(0, 0, -5).UnixMilli(), Kind: history.Change, Edit: &history.Edit{Command: "pcs x"}})
	for i := range int64(4000) {
		b.Add(history.Record{ID: fmt.Sprint("t1.1.1.", i), At: now.AddDate(0, 0, -1).UnixMilli() + i, Kind: history.Action, Text: rand.Text(),
			Result: &history.Result{Resource: "app", Operation: "monitor", Interval: 1, RC: 7}})
	}
	b.writeQueued()
	b.cleanUp(now)
	h, err := b.History(now.AddDate(0, 0, -9), now, history.Change)
	if err != nil || len(h.Records) != 1 || len(h.Gaps) == 0 {
		t.Errorf("History() = %+v, %v, want the change, and a gap for the removed failures", h, err)
	}
}
