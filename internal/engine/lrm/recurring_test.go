package lrm

import (
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
)

// A monitor in progress may have checked the resource before the state change that prompted RunMonitorsNow.
func TestCore_RunMonitorsNowRepeatsMonitorInProgress(t *testing.T) {
	runs := func(effects []Effect) (ids []int) {
		for _, e := range effects {
			if run, ok := e.(Run); ok {
				ids = append(ids, run.ID)
			}
		}
		return ids
	}
	for rc, want := range map[int]int{ophistory.RCOK: 1, ophistory.RCError: 0} {
		c, now := New(0), Now{Time: time.Unix(1000, 0)}
		_, effects := c.Do(now, dbOp("monitor"))
		c.RunMonitorsNow(now, "db")
		repeated := runs(c.Ended(now, runs(effects)[0], ophistory.Outcome{RC: rc}))
		if len(repeated) != want {
			t.Errorf("Ended(rc %d) started %d monitors, want %d", rc, len(repeated), want)
		}
		for _, id := range repeated {
			if more := runs(c.Ended(now, id, ophistory.Outcome{RC: rc})); len(more) > 0 {
				t.Errorf("Ended(rc %d) of the repeated monitor started %d monitors, want 0", rc, len(more))
			}
		}
	}
}
