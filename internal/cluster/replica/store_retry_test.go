package replica

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
)

// The caller also reports a hung checkpoint as a failed write, which can happen before the first Store.
func TestCore_RetryBeforeFirstStoreKeepsLineage(t *testing.T) {
	want := membership.Lineage{Ballot: membership.Ballot{Counter: 7, Node: 1}}
	c := New(Config{Self: 1, Retry: 1}, cib.New("pacemaker-3.9", "3.16.2"), want)
	c.Step(Stored{Err: "the disk hangs"}, time.Time{})
	effects := c.Step(Tick{}, time.Time{})
	if !slices.ContainsFunc(effects, func(e Effect) bool { s, ok := e.(Store); return ok && s.Lineage == want }) {
		t.Errorf("effects of the retry = %+v, want a Store with lineage %s", effects, want)
	}
}
