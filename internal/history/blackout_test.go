package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// boot installs the first view after all nodes have started, and returns its ID.
func (p *fakeCluster) boot(ids ...uint32) string {
	id := p.members(0, ids...)
	m := p.list[len(p.list)-1].Members
	m.Previous, m.Gone, m.Joined = "", nil, m.Members
	return id
}

func TestOutages_BlackoutIsBoundedByLastEvent(t *testing.T) {
	const bound = "down for at most 10min 0s"
	start := func(p *fakeCluster, view string, node uint32) {
		p.decide("", []string{view}, "Start web "+nodeName(node))
		p.at("08:11:00").result(node, "web", "start", 0, 100, 0)
	}
	for _, tc := range []struct {
		name      string
		afterBoot func(p *fakeCluster)
		want      []string
	}{
		{"start on the same node", func(p *fakeCluster) { start(p, p.boot(1, 2, 3), 1) }, []string{bound}},
		{"start on another node", func(p *fakeCluster) { start(p, p.boot(1, 2, 3), 2) }, []string{bound}},
		{"the node stays down and is fenced", func(p *fakeCluster) {
			view := p.boot(2, 3)
			p.at("08:10:59").fenced(fence.Record{ID: "f1", Target: "node1", Action: fence.Reboot, State: fence.Success, Device: "bmc"})
			start(p, view, 2)
		}, []string{bound}},
		{"a probe finds it failed", func(p *fakeCluster) {
			view := p.boot(1, 2, 3)
			p.decide("", []string{view})
			p.result(1, "web", "monitor", 0, 100, 1)
			p.at("08:10:59").result(1, "web", "stop", 0, 100, 0)
			start(p, view, 1)
		}, []string{bound}},
		{"a second blackout before the start", func(p *fakeCluster) {
			p.boot(1, 2, 3)
			start(p, p.at("08:10:55").boot(1, 2, 3), 1)
		}, []string{bound}},
		{"only the daemons restart", func(p *fakeCluster) {
			p.decide("", []string{p.boot(1, 2, 3)})
			p.result(1, "web", "monitor", 0, 100, ophistory.RCOK)
		}, nil},
		{"a planned move after a restart of the daemons", func(p *fakeCluster) {
			view := p.boot(1, 2, 3)
			p.at("08:10:58").decide("", []string{view}, "Move web node1 node2")
			p.result(1, "web", "stop", 0, 0, 0)
			p.at("08:11:00").result(2, "web", "start", 0, 100, 0)
		}, []string{"down for 2.0 s"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p := newFakeCluster(t, `<configuration><crm_config/><nodes/><resources/><constraints/></configuration>`)
			p.decide("", []string{p.boot(1, 2, 3)}, "Start web node1")
			p.result(1, "web", "start", 0, 100, 0)
			p.at("08:01:00").decide("the last event", nil)
			tc.afterBoot(p.at("08:10:50"))
			var got []string
			for _, o := range p.history().Outages("web") {
				got = append(got, strings.TrimPrefix(downtimeText([]Outage{o}, time.Time{}), ", "))
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("Outages(web) = %q, want %q", got, tc.want)
			}
		})
	}
}
