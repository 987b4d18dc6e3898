package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
)

// command records a command that acts outside the CIB configuration.
func (p *fakeCluster) command(line, invocation string, stops ...string) string {
	by := Attribution{At: p.now, User: "root", Client: "pcs", Origin: "node2", Command: line, Invocation: invocation}
	r := p.rec.Command(invocation, "", by)
	r.Stops = stops
	p.list = append(p.list, r)
	return r.ID
}

// abort records that the last transition has ended before it was complete.
func (p *fakeCluster) abort(causes []string, moves ...sched.Decision) {
	p.number++
	d := TransitionInfo{UUID: dcUUID, Number: p.number, Causes: causes, Decisions: moves, Ended: p.now + 1}
	p.list = append(p.list, p.rec.Transition(d, Attribution{At: p.now, View: ViewID(p.view.Ballot)}))
}

func (p *fakeCluster) trigger(text string, moves ...string) {
	p.decide(text, nil, moves...)
	p.list[len(p.list)-1].classifyLegacyTrigger()
}

// runningOnNode1 returns a cluster of three nodes in which job has been running on node1 for an hour.
func runningOnNode1(t *testing.T) *fakeCluster {
	p := newFakeCluster(t, twoResources)
	p.decide("", []string{p.at("08:00:00").members(0, 1, 2, 3)})
	p.result(1, "job", "start", 0, 100, 0)
	return p.at("09:00:00")
}

func TestEventGroups_AttributeEffectsToTheirCause(t *testing.T) {
	fenced := func(p *fakeCluster, client string) {
		p.fenced(fence.Record{ID: "9e29", Target: "node1", Action: fence.Off, State: fence.Success, Client: client, Device: "bmc"})
	}
	for _, c := range []struct {
		name string
		run  func(p *fakeCluster)
		want []string // the titles and outcomes after 09:00
	}{
		{"failover after fencing", func(p *fakeCluster) {
			p.members(1000, 2, 3)
			fenced(p.at("09:00:02"), "pacemaker-controld")
			p.at("09:00:03").trigger("the state of node node1 changed", "Start job node2 node2")
			p.at("09:00:04").result(2, "job", "start", 0, 100, 0)
		}, []string{"node1 was lost (silent for 1.0 s)", "fenced by bmc: off after 2.0 s", "job moved to node2, down for 5.0 s"}},
		{"power loss during an orderly stop", func(p *fakeCluster) {
			p.command("pcs cluster stop node1", "1", "node1")
			p.list[len(p.list)-1].IsOrderly = true
			p.at("09:00:02").members(0, 2, 3)
		}, []string{"root on node2: pcs cluster stop node1", "node1 was lost", "job runs nowhere"}},
		{"repeated fencing failures", func(p *fakeCluster) {
			p.members(1000, 2, 3)
			for _, clock := range []string{"09:00:40", "09:01:20", "09:02:00"} {
				p.at(clock).fenced(fence.Record{ID: clock, Target: "node1", Action: fence.Off, State: fence.Failed, Reason: "timed out"})
			}
		}, []string{"node1 was lost (silent for 1.0 s)", "fencing of node1 failed 3 times in 2min 0s: timed out", "job runs nowhere"}},
		{"fencing by a user", func(p *fakeCluster) {
			p.command("pcs stonith fence node1", "1", "node1")
			fenced(p.at("09:00:01"), "stonith_admin")
			p.at("09:00:03").trigger("attribute #feature-set of node node1 was removed", "Start job node2 node2")
			p.at("09:00:04").result(2, "job", "start", 0, 100, 0)
			p.at("09:00:05").members(3000, 2, 3)
		}, []string{"root on node2: pcs stonith fence node1", "node1 was fenced by bmc: off after 1.0 s", "job moved to node2, down for 3.0 s"}},
		{"an unrelated command does not explain a loss", func(p *fakeCluster) {
			p.command("pcs cluster stop node3", "1", "node3")
			p.at("09:00:02").members(0, 2, 3)
		}, []string{"root on node2: pcs cluster stop node3", "node1 was lost", "job runs nowhere"}},
		{"a start that is planned again", func(p *fakeCluster) {
			first := p.edit("root", "pcs first", "", modify(`<resources><primitive id="web" a="1"/></resources>`))
			p.abort([]string{first}, sched.Decision{Change: "Start", Resource: "web", To: "node2"})
			second := p.at("09:00:01").edit("root", "pcs second", "", modify(`<resources><primitive id="web" b="1"/></resources>`))
			p.decide("", []string{second}, "Start web node2 node2", "Start db node3 node3")
			p.at("09:00:02").result(2, "web", "start", 0, 100, 0)
			p.result(3, "db", "start", 0, 100, 0)
		}, []string{"root on node2: pcs first", "web started on node2", "root on node2: pcs second", "db started on node3"}},
		{"a start that is withheld from the transition that resumes it", func(p *fakeCluster) {
			web, db := sched.Decision{Change: "Start", Resource: "web", To: "node2"}, sched.Decision{Change: "Start", Resource: "db", To: "node3"}
			p.abort([]string{p.edit("root", "pcs first", "", modify(`<resources><primitive id="web" a="1"/></resources>`))}, web)
			p.abort([]string{p.at("09:00:01").edit("root", "pcs second", "", modify(`<resources><primitive id="web" b="1"/></resources>`))}, web, db)
			p.result(3, "db", "start", 0, 100, 0)
			p.rec.latest.Complete = true
			p.at("09:00:02").decide("", []string{p.rec.latest.ID}, "Start web node2 node2")
			p.result(2, "web", "start", 0, 100, 0)
		}, []string{"root on node2: pcs first", "web started on node2", "root on node2: pcs second", "db started on node3"}},
		{"a change that arrives with a join explains only its own resource", func(p *fakeCluster) {
			change := p.edit("root", "pcs resource disable web", "", modify(`<resources><primitive id="web" a="1"/></resources>`))
			p.view.Members = p.view.Members[:2]
			p.at("09:00:40").members(0, 1, 2, 3)
			p.abort([]string{change},
				sched.Decision{Change: "Stop", Resource: "web", From: "node2", Cause: &cause.Cause{Kind: cause.Disabled, Resource: "web"}},
				sched.Decision{Change: "Start", Resource: "db", To: "node3"})
			p.result(2, "web", "stop", 0, 100, 0)
			p.result(3, "db", "start", 0, 100, 0)
		}, []string{"root on node2: pcs resource disable web", "web stopped on node2", "node3 joined the cluster", "db started on node3"}},
		{"a clone loses an instance", func(p *fakeCluster) {
			p.decide("", []string{p.members(0, 1, 2)}, "Stop ping:2 node3")
		}, []string{"node3 was lost"}},
	} {
		p := runningOnNode1(t)
		since := p.now
		c.run(p)
		var got []string
		for _, s := range p.history().EventGroups() {
			if s.Root.At >= since {
				got = append(append(got, s.Title()), s.Outcome(time.UnixMilli(p.now))...)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n%s\nwant\n%s", c.name, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

func TestLastCommand(t *testing.T) {
	p := runningOnNode1(t)
	edit := func(line, invocation, attribute string) string {
		p.now += 1000
		by := p.by()
		by.User, by.Client, by.Command, by.Invocation = "root", "cibadmin", line, invocation
		if line == "" {
			by.User, by.Client = "hacluster", forgetClient
		}
		p.apply(by, modify(`<resources><primitive id="web" `+attribute+`="1"/></resources>`))
		return p.list[len(p.list)-1].ID
	}
	check := func(first string, changes int, outside bool) {
		t.Helper()
		c, _ := p.history().LastCommand()
		if c.First.ID != first || len(c.Changes) != changes || c.ActsOutsideCIB != outside {
			t.Errorf("LastCommand = %+v, want first record %s, %d changes and ActsOutsideCIB %v", c, first, changes, outside)
		}
	}
	edit("pcs cluster cib-push f", "1", "a")
	check(edit("pcs cluster cib-push f", "2", "b"), 1, false) // the same command line, run twice
	first := edit("pcs cluster node remove-remote r", "3", "c")
	edit("pcs property set x=1", "4", "d")
	edit("pcs cluster node remove-remote r", "3", "e")
	check(first, 2, false)
	p.now += 1000
	p.command("pcs cluster node remove-remote r", "3")
	edit("", "", "f")
	check(first, 3, true)
	p.now += 1000
	last := p.command("pcs cluster config update totem token=4000", "5")
	p.list = append(p.list, p.rec.Command("login", "", Attribution{At: p.now + 1, User: "eve", Command: "login refused"}))
	check(last, 0, true)
	p.now += 1000
	p.command("pcs cluster start", "6")
	p.list[len(p.list)-1].Starts = []string{"node2"}
	check(last, 0, true)
}

// A command that sets something and removes it again can be reverted as a whole.
func TestReverse_CommandThatRevertedItself(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	docs := []*cib.Document{p.doc}
	for _, op := range []cib.Op{modify(`<constraints><rsc_location id="l" rsc="web" node="node1" score="1"/></constraints>`),
		{Kind: cib.Delete, Path: "//rsc_location"}} {
		p.edit("root", "pcs resource move web", "", op)
		docs = append(docs, p.doc)
	}
	h, doc := p.history(), p.doc.Copy()
	for i := range slices.Backward(p.list) {
		if err := h.Reverse(doc, docs[i], docs[i+1], &p.list[i]); err != nil {
			t.Fatal(err)
		}
		h = h.Without(p.list[i].ID)
	}
	if cib.ByID(doc, "l") != nil {
		t.Error("the temporary constraint is back")
	}
}

func TestWithMembers(t *testing.T) {
	primitive := func(id string) string {
		return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Dummy"/>`
	}
	doc := newFakeCluster(t, `<configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes><resources>
		<group id="web">`+primitive("vip")+primitive("app")+`</group><clone id="ping-clone">`+primitive("ping")+`</clone>
		<bundle id="b"><podman image="i"/></bundle></resources><constraints/>
		<tags><tag id="all"><obj_ref id="web"/></tag></tags></configuration>`).doc
	for id, want := range map[string]string{"web": "app vip web", "ping-clone": "ping ping-clone", "all": "all app vip web",
		"b": "b b-podman-0", "vip": "vip", "deleted": "deleted"} {
		if got := strings.Join(WithMembers(doc, []string{id}), " "); got != want {
			t.Errorf("WithMembers(%s) = %q, want %q", id, got, want)
		}
	}
	if got, want := Placements(doc, "web"), []Placement{{Resource: "app"}}; !slices.Equal(got, want) {
		t.Errorf("Placements(web) = %v, want %v", got, want)
	}
}

func TestOutages_RemoteNodeIsFenced(t *testing.T) {
	p := runningOnNode1(t)
	p.result(3, "app", "start", 0, 100, 0)
	before := p.doc
	after := before.Copy()
	entry := after.Root().FindElement(".//lrm_resource[@id='app']/lrm_rsc_op")
	entry.CreateAttr("on_node", "node1") // node3 stands for a remote node whose connection is on node1
	before.Root().FindElement(".//lrm_resource[@id='app']").RemoveChildAt(0)
	p.list = append(p.list[:len(p.list)-1], p.rec.Document(before, after, p.by())...)
	if r := p.list[len(p.list)-1]; r.Node != "node3" || r.Via != "node1" {
		t.Fatalf("the action is on %q via %q, want node3 via node1", r.Node, r.Via)
	}
	p.at("09:10:00").fenced(fence.Record{ID: "9e29", Target: "node3", Action: fence.Off, State: fence.Success})
	p.at("09:10:02").result(2, "app", "start", 0, 100, 0)
	if got := p.history().Outages("app"); len(got) != 1 || got[0].Node != "node3" || got[0].On != "node2" || got[0].Length(0) != 2000 {
		t.Errorf("Outages = %+v, want one of 2 s from node3 to node2", got)
	}
}

func TestMultipleActive_IsTheCauseOfTheMoveAndOfAnIncident(t *testing.T) {
	p := runningOnNode1(t)
	p.view.Members = p.view.Members[:2]
	p.abort([]string{p.members(0, 1, 2, 3)}, sched.Decision{Change: "Move", Resource: "job", From: "node1", To: "node2",
		Cause: &cause.Cause{Kind: cause.MultipleActive, Resource: "job", Node: "node1"}})
	p.result(1, "job", "stop", 0, 100, 0)
	p.at("09:00:01").result(2, "job", "start", 0, 100, 0)
	h := p.history()
	const want = "moved from node1 because job was active on several nodes, after node3 joined the cluster"
	if got := h.Since("job", "node2").Line(h, time.UnixMilli(p.now)); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	groups := h.EventGroups()
	last, i := &groups[len(groups)-1], api.Incident{}
	last.Each(func(r *Record) {
		if r.IsPartOfIncident() {
			i.Resources, _ = r.FaultSubjects()
			last.Describe(&i, r, time.UnixMilli(p.now))
		}
	})
	if i.Cause != "job was active on several nodes" || !slices.Equal(i.Resources, []string{"job"}) {
		t.Errorf("incident = %+v, want one about job on several nodes", i)
	}
}

// Both partitions have a view with the number 7, and the merge ends the transition of one of them.
func TestEventGroups_TransitionEndedByMergeKeepsItsCause(t *testing.T) {
	view := func(id string, at int64, gone ...string) Record {
		return Record{ID: id, View: id, At: at, Kind: View, Members: &Members{Gone: gone}}
	}
	var r Recorder
	info := TransitionInfo{UUID: "5b1e", Number: 1, Causes: []string{"v7"}, Decisions: []sched.Decision{{Resource: "web", Change: "Start", To: "node2"}}}
	began := r.Transition(info, Attribution{At: 100_010, View: "v7.2"})
	info.Ended = 100_400
	ended := r.Transition(info, Attribution{At: 100_010, View: "v8.1"})
	h := History{Records: Merge([]Record{view("v7.1", 100_000, "node2"), view("v7.2", 100_001, "node1"), began, view("v8.1", 100_400), ended})}

	parents := h.parents()
	at := slices.IndexFunc(h.Records, func(r Record) bool { return r.ID == ended.ID })
	if parents[at] < 0 || h.Records[parents[at]].ID != "v7.2" {
		t.Errorf("the cause of the transition is record %d of %v, want v7.2", parents[at], h.Records)
	}
}
