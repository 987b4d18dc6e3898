package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/test/safety/oracle"
)

func TestMarkSecondCutOffs(t *testing.T) {
	for steps, wantFencings := range map[string]int{
		"off return off on":         1,
		"off off return on":         1, // the DC can be faster than the node's log
		"off off on":                2,
		"off return off off on":     2,
		"off return on off":         2,
		"off return on off off":     3,
		"off return off on off off": 3,
	} {
		var log string
		returns := map[string][]time.Duration{}
		for i, step := range strings.Fields(steps) {
			if step == "return" {
				returns["node1"] = append(returns["node1"], time.Duration(i)*time.Second)
			} else {
				log += fmt.Sprintf("node1 %s %d.0\n", step, i)
			}
		}
		events, err := ParseAgentLog(log, func(at time.Time) time.Duration { return at.Sub(time.Unix(0, 0)) })
		if err != nil {
			t.Fatal(err)
		}
		MarkSecondCutOffs(events, returns)
		fencings := 0
		for _, e := range events {
			if e.Kind == oracle.Fence {
				fencings++
			}
		}
		if fencings != wantFencings {
			t.Errorf("%s: %d fencings remain, want %d", steps, fencings, wantFencings)
		}
	}
}
