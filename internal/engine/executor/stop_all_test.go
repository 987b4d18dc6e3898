package executor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/runner"
)

// StopAll stops resources in reverse start order, including those whose start failed or is unfinished. It skips stopped
// resources and returns those that fail to stop.
func TestExecutor_StopAll(t *testing.T) {
	withTestBed(t, func(b *testBed) {
		for _, rsc := range []string{"disk", "files", "gone", "web"} {
			b.Do(op(rsc, ophistory.Start, 0))
			b.drainResults()
			time.Sleep(2 * time.Second) // virtual time
		}
		b.Do(op("gone", ophistory.Stop, 0))
		time.Sleep(2 * time.Second)
		b.setOutcome(func(runner.Request) ophistory.Outcome { return ophistory.Outcome{RC: 1} })
		b.Do(op("half", ophistory.Start, 0))
		time.Sleep(2 * time.Second)
		b.setDuration(time.Hour)
		b.Do(op("late", ophistory.Start, 0))
		b.drainResults()
		b.close()
		b.setDuration(0)
		b.drainActions()
		b.setOutcome(func(r runner.Request) ophistory.Outcome {
			if r.Rsc.ID == "files" {
				return ophistory.Outcome{RC: 1}
			}
			return ophistory.Outcome{}
		})
		if left := strings.Join(b.StopAll(context.Background(), nil), " "); left != "files" {
			t.Errorf("StopAll() = %q, want files", left)
		}
		if got, want := b.drainActions(), "late stop, half stop, web stop, files stop, disk stop"; got != want {
			t.Errorf("actions = %q, want %q", got, want)
		}
	})
}

func TestExecutor_StopAllDemotesBrieflyAndKeepsMetaAttributes(t *testing.T) {
	withTestBed(t, func(b *testBed) {
		for _, operation := range []string{ophistory.Start, ophistory.Promote} {
			b.Do(op("db", operation, 0, "CRM_meta_master_max", "1", "CRM_meta_timeout", "5000", "CRM_meta_notify_start_uname", "n1"))
			time.Sleep(2 * time.Second) // virtual time
		}
		b.drainResults()
		b.close()
		var calls []string
		b.setOutcome(func(r runner.Request) ophistory.Outcome {
			calls = append(calls, fmt.Sprint(r.Action, " ", r.Timeout, " ", r.Attrs, " ", r.KillsLeftovers))
			return ophistory.Outcome{RC: map[string]int{ophistory.Demote: 1}[r.Action]}
		})
		doc, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="db"><operations>
			<op id="stop" name="stop" interval="0" timeout="10min"/></operations></primitive></resources></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if left := b.StopAll(context.Background(), doc); len(left) > 0 {
			t.Errorf("StopAll() = %q after a successful stop", left)
		}
		want := []string{"demote 5s [{CRM_meta_master_max 1}] false", "stop 10m0s [{CRM_meta_master_max 1} {CRM_meta_timeout 60000}] true"}
		if !slices.Equal(calls, want) {
			t.Errorf("calls = %q, want %q", calls, want)
		}
	})
}
