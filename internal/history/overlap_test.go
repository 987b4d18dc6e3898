package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/fence"
)

// partition installs a quorate view of one node that follows the given view, as two_node allows.
func (p *fakeCluster) partition(before *membership.View, node uint32) string {
	v := &membership.View{Ballot: membership.Ballot{Counter: before.Ballot.Counter + 1, Node: node}, DC: node, Members: []membership.Peer{{ID: node}}}
	v.Quorum.Quorate = true
	r := p.rec.View(ViewChange{Before: before, View: v, Name: nodeName, Silent: 900}, Attribution{At: p.now})
	p.view, p.order, p.list = v, 0, append(p.list, r)
	return r.ID
}

// failedOver returns a cluster in which node2 has lost node1 and has taken over vip and the promoted role of db. If
// alive is true, node1 has continued in a partition of its own.
func failedOver(t *testing.T, alive, fenced bool) *fakeCluster {
	p := newFakeCluster(t, twoResources)
	v := p.at("08:00:00").members(0, 1, 2)
	p.decide("", []string{v}, "Start vip  node1", "Start ping:0  node1", "Promote db:0  node1", "Start db:1  node2")
	for _, id := range []string{"vip", "ping", "db"} {
		p.result(1, id, "start", 0, 10, 0)
	}
	p.result(2, "db", "start", 0, 10, 0)
	p.result(1, "db", "promote", 0, 10, 0)
	whole := p.view
	if alive {
		p.at("09:00:00").partition(whole, 1)
	}
	v = p.at("09:00:00.100").partition(whole, 2)
	if fenced {
		p.at("09:00:00.500").fenced(fence.Record{ID: "9e29", Target: "node1", Action: fence.Off, State: fence.Success, Device: "bmc"})
	}
	p.decide("", []string{v}, "Start vip  node2", "Start ping:0  node2", "Promote db:1  node2")
	p.at("09:00:01").result(2, "vip", "start", 0, 10, 0)
	p.result(2, "ping", "start", 0, 10, 0)
	p.result(2, "db", "promote", 0, 10, 0)
	return p
}

// rejoinActive lets node1 rejoin with its resources still active, and lets the cluster recover them.
func rejoinActive(p *fakeCluster) {
	p.decide("", []string{p.at("09:00:10").members(0, 1, 2)})
	found := p.result(1, "vip", "monitor", 0, 10, 0)
	p.result(1, "ping", "monitor", 0, 10, 0)
	p.result(1, "db", "monitor", 0, 10, 8)
	p.decide("", []string{found}, "Restart vip node1 node1", "Demote db:1 node2 node2", "Stop ping:1 node2")
	p.at("09:00:11").result(1, "vip", "stop", 0, 10, 0)
	p.result(2, "vip", "stop", 0, 10, 0)
	p.result(2, "ping", "stop", 0, 10, 0)
	p.result(2, "db", "demote", 0, 10, 0)
	p.at("09:00:11.200").result(1, "vip", "start", 0, 10, 0)
}

func TestOverlaps(t *testing.T) {
	for _, c := range []struct {
		name          string
		alive, fenced bool
		then          func(*fakeCluster)
		want          []string
	}{
		{"split brain", true, false, rejoinActive,
			[]string{"vip ran twice, on node1 and node2, for 10.0 s", "db was promoted twice, on node1 and node2, for 10.0 s"}},
		{"no record of the lost node", false, false, rejoinActive,
			[]string{"vip ran twice, on node1 and node2, for at most 10.0 s", "db was promoted twice, on node1 and node2, for at most 10.0 s"}},
		{"the lost node stays down", false, false, func(*fakeCluster) {}, nil},
		{"the lost node was fenced", true, true, func(p *fakeCluster) { p.at("09:00:10").members(0, 1, 2) }, nil},
		{"the lost node rebooted and takes the resource back", false, false, func(p *fakeCluster) {
			p.decide("", []string{p.at("09:00:10").members(0, 1, 2)}, "Move vip node2 node1")
			p.result(2, "vip", "stop", 0, 10, 0)
			p.result(1, "vip", "start", 0, 10, 0)
			p.decide("", nil, "Stop vip node1")
			p.result(1, "vip", "stop", 0, 10, 0)
		}, nil},
		{"started by hand long after the reboot", false, false, func(p *fakeCluster) {
			p.at("09:00:10").members(0, 1, 2)
			p.decide("", nil)
			p.decide("", []string{p.at("11:00:00").result(1, "vip", "monitor", 0, 10, 0)}, "Restart vip node2 node2")
			p.result(1, "vip", "stop", 0, 10, 0)
			p.result(2, "vip", "stop", 0, 10, 0)
		}, []string{"vip ran twice, on node1 and node2, for an unknown time, if the agent's probe on node1 is right"}},
	} {
		p := failedOver(t, c.alive, c.fenced)
		c.then(p)
		var got []string
		for _, o := range p.history().Overlaps() {
			got = append(got, o.Resource+" "+o.Text())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: Overlaps() = %q, want %q", c.name, got, c.want)
		}
	}
}

// A restart of gpcsd has interrupted the connection during the stop and during the second start, so neither has a record.
func TestOverlaps_UnrecordedStopOnRemoteNode(t *testing.T) {
	h := History{Records: []Record{{ID: "v", Kind: View, Members: &Members{Members: []string{"node1"}}},
		{Kind: Transition, Decision: &Decision{Moves: []Move{{Resource: "vip", Change: "start", To: "far"}}}}}}
	for i, a := range []struct{ node, via, operation string }{{"far", "node1", "start"}, {"node1", "", "start"}, {"node1", "", "stop"}, {"far", "node1", "stop"}} {
		h.Records = append(h.Records, Record{At: int64(i+1) * 1000, Kind: Action, Node: a.node, View: "v",
			Result: &Result{Resource: "vip", Operation: a.operation, OK: true, Via: a.via}})
	}
	if got := h.Overlaps(); len(got) > 0 {
		t.Errorf("Overlaps() = %+v, want none", got)
	}
}

func TestEventGroups_SplitBrain(t *testing.T) {
	p := failedOver(t, true, false)
	rejoinActive(p)
	h := p.history()
	golden(t, "split-brain.txt", text(h, p.now, false))
	if !slices.ContainsFunc(h.EventGroups(), func(s EventGroup) bool {
		return strings.HasPrefix(s.Headline(time.Time{}).Text, "vip and db ran twice")
	}) {
		t.Error("no headline says that vip and db ran twice")
	}
	during := p.at("09:00:05").now
	spans := slices.DeleteFunc(h.Spans(nil, during, during+1), func(s Span) bool { return s.Resource != "vip" })
	if len(spans) != 2 {
		t.Errorf("spans of vip during the split brain = %+v, want one on each node", spans)
	}
}

func TestOutages_NewResourceDoesNotEndOutageOfDeletedOne(t *testing.T) {
	const app = `<primitive id="app" class="ocf" type="Dummy"/>`
	for name, c := range map[string]struct {
		next  string
		ended bool
	}{"deleted": {"", false}, "moved into a group": {`<group id="g">` + app + `</group>`, true}} {
		p := newFakeCluster(t, twoResources)
		p.members(0, 1, 2)
		p.edit("root", "pcs resource create app", "", modify(`<resources>`+app+`</resources>`))
		p.decide("", nil, "Start app  node1")
		p.result(1, "app", "start", 0, 10, 0)
		p.at("09:00:00").result(1, "app", "stop", 0, 10, 0)
		remove := cib.Op{Kind: cib.Delete, Path: "/cib/configuration/resources/primitive[@id='app']"}
		p.edit("root", "pcs", "", remove, modify(`<resources>`+c.next+`</resources>`))
		if c.next == "" {
			p.at("10:00:00").edit("root", "pcs resource create app", "", modify(`<resources>`+app+`</resources>`))
		}
		p.decide("", nil, "Start app  node1")
		p.at("10:00:01").result(1, "app", "start", 0, 10, 0)
		if got := p.history().Outages("app"); len(got) != 1 || (got[0].To != 0) != c.ended {
			t.Errorf("%s: Outages() = %+v, want one outage with ended=%t", name, got, c.ended)
		}
	}
}
