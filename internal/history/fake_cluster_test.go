package history

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/sched"
	"gpcs/internal/fence"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// golden compares got with a golden file in testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	name = "testdata/" + name
	if *update {
		if err := os.WriteFile(name, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
	}
}

// fakeCluster produces history records. It changes a CIB as the members and the DC would, and passes each change to a
// Recorder.
type fakeCluster struct {
	t      *testing.T
	doc    *cib.Document
	rec    Recorder
	now    int64 // Unix ms
	view   *membership.View
	order  int64
	number int // the number of the last transition
	call   int
	list   []Record
}

const dcUUID = "5b1e0000-0000-0000-0000-000000000000"

// startMS is Monday, 23 November 2026, 08:00:00 UTC, in Unix milliseconds.
const startMS = 1795420800000

func newFakeCluster(t *testing.T, configuration string) *fakeCluster {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="40" num_updates="0" admin_epoch="0">` + configuration + `<status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return &fakeCluster{t: t, doc: doc, now: startMS}
}

// at sets the clock to a time of day such as "08:14:02.010".
func (p *fakeCluster) at(clock string) *fakeCluster {
	p.t.Helper()
	var h, m, s, ms int64
	if n, _ := fmt.Sscanf(clock, "%d:%d:%d.%d", &h, &m, &s, &ms); n < 3 {
		p.t.Fatalf("invalid time %q", clock)
	}
	p.now = startMS + ((h-8)*3600+m*60+s)*1000 + ms
	return p
}

func (p *fakeCluster) by() Attribution {
	p.order++
	by := Attribution{At: p.now, Order: p.order}
	if p.view != nil {
		by.View = ViewID(p.view.Ballot)
	}
	return by
}

func (p *fakeCluster) apply(by Attribution, ops ...cib.Op) {
	p.t.Helper()
	next, err := txn.Apply(p.doc, txn.Request{Ops: ops, User: by.User, Client: by.Client, Origin: by.Origin}, "")
	if err != nil {
		p.t.Fatal(err)
	}
	p.list = append(p.list, p.rec.Document(p.doc, next, by)...)
	p.doc = next
}

// edit applies a change by a user and returns the ID of its record.
func (p *fakeCluster) edit(user, command, reason string, ops ...cib.Op) string {
	p.t.Helper()
	by := p.by()
	by.User, by.Client, by.Origin, by.Command, by.Reason = user, "cibadmin", "node2", command, reason
	p.apply(by, ops...)
	return p.list[len(p.list)-1].ID
}

// members installs a view with the given members and returns its ID. silentMS is the time since a lost node was last
// heard.
func (p *fakeCluster) members(silentMS int64, ids ...uint32) string {
	v := &membership.View{Ballot: membership.Ballot{Counter: 213, Node: ids[0]}, DC: ids[0]}
	if p.view != nil {
		v.Ballot.Counter = p.view.Ballot.Counter + 1
	}
	v.Quorum.Quorate = len(ids) > 1
	for _, id := range ids {
		v.Members = append(v.Members, membership.Peer{ID: id})
	}
	r := p.rec.View(ViewChange{Before: p.view, View: v, Name: nodeName, Silent: silentMS}, Attribution{At: p.now})
	p.view, p.order, p.list = v, 0, append(p.list, r)
	return r.ID
}

func nodeName(id uint32) string { return fmt.Sprintf("node%d", id) }

// decide records a transition and returns its ID. Each move has the form "Move web node1 node2".
func (p *fakeCluster) decide(trigger string, causes []string, moves ...string) string {
	p.number++
	d := TransitionInfo{UUID: dcUUID, Number: p.number, Document: p.doc.Version(), Causes: causes, Trigger: trigger}
	for _, m := range moves {
		w := append(strings.Fields(m), "", "")
		decision := sched.Decision{Change: w[0], Resource: w[1], From: w[2], To: w[3]}
		if w[0] == "fence" {
			decision = sched.FenceDecision(w[1], "reboot", "")
		}
		d.Decisions = append(d.Decisions, decision)
	}
	r := p.rec.Transition(d, Attribution{At: p.now, View: ViewID(p.view.Ballot), Origin: nodeName(p.view.DC)})
	p.list = append(p.list, r)
	return r.ID
}

// result records the result of an action that has just finished after execMS milliseconds. It returns the ID of the
// last record.
func (p *fakeCluster) result(node uint32, rsc, operation string, interval, execMS int64, rc int) string {
	p.t.Helper()
	p.call++
	target := 0
	if interval == 0 && operation == "monitor" {
		target = 7
	}
	key := cib.TransitionKey{Action: p.call, Transition: p.number, TargetRC: target, UUID: dcUUID}
	agent := graph.Resource{ID: rsc, Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	if strings.HasPrefix(rsc, "fence") {
		agent = graph.Resource{ID: rsc, Class: "stonith", Type: "fence_ipmilan"}
	}
	r := ophistory.Result{Op: ophistory.Op{Rsc: agent, Operation: operation,
		IntervalMS: interval, TransitionKey: key.String()}, Outcome: ophistory.Outcome{RC: rc}, CallID: p.call, ExecMS: execMS, RunAt: p.now / 1000}
	if interval > 0 {
		r.RCChange = r.RunAt
	}
	p.apply(p.by(), ophistory.Changes(p.doc, ophistory.Node{ID: fmt.Sprint(node), Name: nodeName(node)}, r, ophistory.Agent{}, p.now/1000)...)
	if len(p.list) == 0 {
		return ""
	}
	return p.list[len(p.list)-1].ID
}

func (p *fakeCluster) fenced(r fence.Record) {
	p.t.Helper()
	r.CompletedMS = p.now
	p.apply(p.by(), fence.Append(p.doc, fence.Chain(r, ""))...)
}

func (p *fakeCluster) history() *History { return &History{Records: Merge(p.list)} }
