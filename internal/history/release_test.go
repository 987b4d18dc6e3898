package history

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/fence"
	"gpcs/internal/history/downtime"
)

func TestRelease_IsPartOfTheLossOfItsNode(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	p.apply(p.by(), modify(`<resources><primitive id="idle" class="ocf" provider="heartbeat" type="Dummy"/></resources>`))
	p.decide("", []string{p.at("08:00:00").members(0, 1, 2, 3)}, "Start web  node1")
	p.result(1, "web", "start", 0, 100, 0)

	view := p.at("08:10:06.600").members(6600, 2, 3)
	p.list[len(p.list)-1].Quorate = false // as in a pair, until the witness has voted
	p.decide("", []string{view}, "Move web node1 node2")
	p.at("08:10:07.400")
	p.apply(p.by(), stateless.RecordRelease(p.doc, cib.NodeState(p.doc, "1"), []string{"idle", "web"}, p.now/1000)...)
	p.at("08:10:07.600").result(2, "web", "start", 0, 100, 0)
	p.at("08:10:36.600").fenced(fence.Record{ID: "9e29", Target: "node1", Action: fence.Reboot, State: fence.Success,
		Client: "pacemaker-controld", Device: "watchdog"})

	h := p.history()
	groups := h.EventGroups()
	loss := groups[len(groups)-1]
	all := text(h, p.now, true)
	if !strings.Contains(all, "node1 gave up web, because its lease had ended") || strings.Contains(all, "gave up idle") ||
		strings.Contains(all, "stop of web") || !loss.Has(func(r *Record) bool { return r.Kind == Action && r.Released }) {
		t.Errorf("history:\n%s\nwant the release of web, and no other, in the group of the loss", all)
	}
	want := Failover{NodeLost: true, Detection: 6600, Fencing: 800, Scheduling: 100, Start: 100}
	got, _ := loss.Failover()
	if got.Ended = 0; got != want {
		t.Errorf("Failover() = %+v, want %+v", got, want)
	}
	spans := []string{"web node1 Started 08:00:00.000 08:10:00.000", "web node2 Started 08:10:07.600 08:10:36.600"}
	if got := spanLines(h.Spans(nil, 0, p.now)); !slices.Equal(got, spans) {
		t.Errorf("Spans() = %q, want %q", got, spans)
	}
	estimate := h.EstimateDowntime([]string{"web"}, downtime.ReleasedNodeLoss, func(string) bool { return true })
	if want := "web would be down for 7.6 s, based on the last failover at the end of a lease."; !slices.Equal(estimate, []string{want}) {
		t.Errorf("EstimateDowntime() = %q, want %q", estimate, want)
	}
}
