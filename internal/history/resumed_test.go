package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// resumeAfterRestartOfAll empties the status, and then restores the histories of node1 as its operation record does.
func (p *fakeCluster) resumeAfterRestartOfAll() {
	restored := cib.NewElement("node_state", "id", "1")
	restored.AddChild(cib.NodeState(p.doc, "1").SelectElement("lrm").Copy())
	joining := cib.NewElement("node_state", "id", "1", "uname", "node1", "incarnation", "2-2")
	joining.AddChild(cib.NewTransient("1", ophistory.AwaitRecord("1", "2-2")))
	p.boot(1, 2, 3)
	p.apply(p.by(), cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath("1")}, cib.ModifyStatus(joining))
	record := []ophistory.Result{{Record: &ophistory.NodeRecord{Life: "2-2"}}}
	p.apply(p.by(), append(ophistory.Batch(p.doc, ophistory.Node{ID: "1"}, record, nil, 0), cib.ModifyStatus(restored))...)
}

func TestOutages_ResumedResults(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(p *fakeCluster) // the restart
		want          []string
	}{
		"an old failure is not a new outage": {func(p *fakeCluster) {
			p.at("08:02:00").result(1, "web", "monitor", 1000, 0, ophistory.RCNotRunning)
			p.result(1, "web", "stop", 0, 0, 0)
			p.at("08:02:04").result(1, "web", "start", 0, 0, 0)
		}, func(*fakeCluster) {}, []string{"down for at most 5.0 s"}},
		"a later blackout does not begin with the restart": {func(*fakeCluster) {}, func(p *fakeCluster) {
			p.at("08:20:00").decide("the last event", nil)
			p.decide("", []string{p.at("08:20:50").boot(1, 2, 3)}, "Start web node1")
			p.at("08:21:00").result(1, "web", "start", 0, 100, 0)
		}, []string{"down for at most 1min 0s"}},
	} {
		p := newFakeCluster(t, `<configuration><crm_config/><nodes/><resources/><constraints/></configuration>`)
		p.decide("", []string{p.boot(1, 2, 3)}, "Start web node1")
		p.result(1, "web", "start", 0, 100, 0)
		c.before(p)
		p.at("08:10:00").resumeAfterRestartOfAll()
		c.after(p)
		var got []string
		for _, o := range p.history().Outages("web") {
			got = append(got, strings.TrimPrefix(downtimeText([]Outage{o}, time.Time{}), ", "))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: Outages(web) = %q, want %q", name, got, c.want)
		}
	}
}
