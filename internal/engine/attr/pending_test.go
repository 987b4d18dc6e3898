package attr

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib/txn"
)

func TestPending_ShowsChangeUntilItIsWrittenOrLost(t *testing.T) {
	var p Pending
	start, inCIB := time.Unix(1000, 0), map[string]*string{"1": new("up")}
	for _, step := range []struct {
		second      int
		event, node string
		value       *string
		wantShared  bool
		want        string
	}{
		{0, "delayed", "1", new("up"), false, "map[]"},
		{0, "delayed", "1", new("down"), true, "map[1:map[#pending-link:down]]"},
		{1, "delayed", "1", new("down"), false, "map[1:map[#pending-link:down]]"},
		{2, "delayed", "1", new("up"), true, "map[]"},
		{3, "delayed", "1", nil, true, "map[1:map[#pending-link:]]"},
		{4, "immediate", "1", new("up"), true, "map[]"},
		{4, "immediate", "1", new("up"), false, "map[]"},
		{5, "delayed", "1", new("slow"), true, "map[1:map[#pending-link:slow]]"},
		{14, "delayed", "2", new("up"), true, "map[1:map[#pending-link:slow] 2:map[#pending-link:up]]"},
		{24, "written", "2", new("up"), false, "map[1:map[#pending-link:slow]]"},
		{29, "wait", "", nil, false, "map[]"},
		{30, "delayed", "1", new("slow"), true, "map[1:map[#pending-link:slow]]"},
	} {
		now, shared := start.Add(time.Duration(step.second)*time.Second), false
		switch d := (txn.Dampen{Node: step.node, Attribute: "link", Value: step.value}); step.event {
		case "delayed":
			d.Milliseconds = 10000
			fallthrough
		case "immediate":
			shared = p.Add(now, d, inCIB[step.node])
		case "written":
			inCIB[step.node] = step.value
		}
		byNode := map[string]map[string]string{}
		p.AddTo(byNode, now, func(node, _ string) *string { return inCIB[node] })
		if got := fmt.Sprint(byNode); got != step.want || shared != step.wantShared {
			t.Errorf("%s after %d s: pending = %s, shared = %t, want %s, %t", step.event, step.second, got, shared, step.want, step.wantShared)
		}
	}
}
