package controller

import (
	"testing"
	"time"

	"gpcs/internal/fence"
)

func TestRequestFencing_WaitsForResultAfterTargetRejoined(t *testing.T) {
	for _, c := range []struct {
		name          string
		rejoinsBefore bool   // the target rejoins before the request is resent
		fenced        uint64 // the incarnation that the result concerns
		want          string
	}{
		{"rejoined during the new DC's fencing", false, 10, ""},
		{"rejoined before the request was resent", true, 10, ""},
		{"result of an earlier fencing", true, 9, outcomeUnknown},
	} {
		b := newTestBed(t)
		rejoined := view(2, node(1), Node{ID: 2, Name: "n2", Online: true, Incarnation: 11})
		if b.do(b.c.View(b.now, view(1, node(1), lost(2)))); c.rejoinsBefore {
			b.do(b.c.View(b.now, rejoined))
		}
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: true, TargetIncarnation: 10}))
		if !c.rejoinsBefore {
			b.do(b.c.View(b.now, rejoined))
			b.do(b.c.Ended(b.now, b.fenced[0].Seq, fence.Ended{Spared: true}))
		}
		if answer, answered := b.answers["a"]; answered {
			t.Errorf("%s: response before the result = %q, want none", c.name, answer)
		}
		result := FencingResult{Target: "n2", Action: fence.Reboot,
			Proven: fence.Proven{Proof: "p", Devices: []string{"disk"}, Rebooted: true, TargetIncarnation: c.fenced}}
		b.do(b.c.Fenced(b.now, result))
		b.do(b.c.Fenced(b.now, result))
		b.now = b.now.Add(time.Hour)
		b.do(b.c.Tick(b.now))
		if answer, answered := b.answers["a"]; !answered || answer != c.want {
			t.Errorf("%s: response = %q, %t, want %q", c.name, answer, answered, c.want)
		}
		if records := fence.Records(b.doc); len(records) > 1 || len(records) == 1 != (c.want == "") {
			t.Errorf("%s: records = %+v, want one for a success and none otherwise", c.name, records)
		}
		if WasFenced(b.doc, "2", 11) {
			t.Errorf("%s: the daemon that rejoined is marked as fenced", c.name)
		}
	}
}

func TestRequestFencing_WaitsForResultOnlyWhileAgentRuns(t *testing.T) {
	for _, agentTime := range []time.Duration{0, 10 * time.Minute} {
		b := newTestBed(t)
		b.do(b.c.View(b.now, view(2, node(1), Node{ID: 2, Name: "n2", Online: true, Incarnation: 11})))
		b.do(b.c.RequestFencing(b.now, FenceRequest{ID: "a", Target: "n2", Action: fence.Reboot, Repeated: true, TargetIncarnation: 10}))
		if agentTime > 0 {
			b.do(b.c.AgentsChanged(b.now, []RunningAgent{{Target: "n2", Action: fence.Reboot, Node: "n1"}}))
			b.now = b.now.Add(agentTime)
			b.do(b.c.Tick(b.now))
			b.do(b.c.AgentsChanged(b.now, nil))
		}
		if answer, answered := b.answers["a"]; answered {
			t.Errorf("agent ran for %v: response before resultWait = %q, want none", agentTime, answer)
		}
		b.now = b.now.Add(resultWait)
		if b.do(b.c.Tick(b.now)); b.answers["a"] != outcomeUnknown {
			t.Errorf("agent ran for %v: response after resultWait = %q, want %q", agentTime, b.answers["a"], outcomeUnknown)
		}
	}
}
