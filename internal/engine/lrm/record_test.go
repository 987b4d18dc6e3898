package lrm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

// testNode drives a core for the resource "db" and keeps what survives a daemon restart.
type testNode struct {
	t           *testing.T
	core        *Core
	now         Now
	saved       Entry
	runs        []Run // runs that have not finished yet
	results     []ophistory.Result
	config      string
	incarnation int
	fenced      string
}

const dbConfig = `<resources><primitive id="db" class="ocf" provider="test" type="db"/></resources>`

var timeout = ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout}

func newTestNode(t *testing.T) *testNode {
	n := &testNode{t: t, core: New(0), now: Now{Time: time.Unix(1000, 0)}, config: dbConfig}
	n.join()
	return n
}

func (n *testNode) apply(effects []Effect) {
	for _, f := range effects {
		switch f := f.(type) {
		case Save:
			n.saved = f.Entry
		case Run:
			n.runs = append(n.runs, f)
		case Report:
			n.results = append(n.results, f.Result)
		}
	}
}

func dbOp(operation string) ophistory.Op {
	op := ophistory.Op{Rsc: graph.Resource{ID: "db", Class: "ocf"}, Operation: operation, TimeoutMS: 10000, TransitionKey: "1:1:0:dc"}
	switch operation {
	case "probe":
		op.Operation, op.TransitionKey = ophistory.Monitor, "1:1:7:dc"
	case ophistory.Monitor:
		op.IntervalMS = 10000
	}
	return op
}

func (n *testNode) request(op ophistory.Op) {
	_, effects := n.core.Do(n.now, op)
	n.apply(effects)
}

func (n *testNode) end(out ophistory.Outcome) {
	run := n.runs[0]
	n.runs = n.runs[1:]
	n.apply(n.core.Ended(n.now, run.ID, out))
}

func (n *testNode) run(operation string, rc int) {
	n.request(dbOp(operation))
	n.end(ophistory.Outcome{RC: rc})
}

func (n *testNode) wait(d time.Duration) {
	n.now.Time = n.now.Add(d)
	n.apply(n.core.Tick(n.now))
}

func (n *testNode) restart() {
	n.core, n.runs = New(0), nil
	if !n.saved.Empty() {
		n.core.Restore(n.now, []Entry{n.saved})
	}
	n.wait(0)
}

// deliverCIB gives the core a CIB whose history has the given results.
func (n *testNode) deliverCIB(results ...ophistory.Result) {
	life := fmt.Sprintf("%d-1", n.incarnation)
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration>%s</configuration>`+
		`<status><node_state id="1" crmd="online" incarnation="%s" fenced="%s"/></status></cib>`, n.config, life, n.fenced))
	if err == nil && len(results) > 0 {
		ops := ophistory.Batch(doc, ophistory.Node{ID: "1", Name: "n1"}, results, func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, 0)
		doc, err = txn.Apply(doc, txn.Request{Ops: ops}, "")
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.apply(n.core.Document(n.now, doc, "1", life))
}

// join begins a new membership and describes the record that the core submits.
func (n *testNode) join() string {
	n.incarnation++
	n.deliverCIB()
	n.core.Submitted()
	var lines []string
	for _, r := range n.results[len(n.results)-1].Record.Results {
		if r.Status == cib.ExecPending {
			lines = append(lines, r.Op.Operation+" pending")
		} else {
			lines = append(lines, fmt.Sprint(r.Op.Operation, " rc=", r.RC))
		}
	}
	n.results = nil
	return strings.Join(lines, ", ")
}

func TestCore_RecordAfterRestart(t *testing.T) {
	location := func(attrs string) string {
		return dbConfig + `<constraints><rsc_location id="l" ` + attrs + `/></constraints>`
	}
	for _, c := range []struct {
		name       string
		before     func(n *testNode) // runs after a successful start
		want       string
		wantActive bool
	}{
		{"active and probed by the DC", func(*testNode) {}, "", true},
		{"stopped", func(n *testNode) { n.run("stop", 0) }, "", false},
		{"not found by a probe", func(n *testNode) { n.run("probe", 7) }, "", false},
		{"discovery never", func(n *testNode) { n.config = location(`rsc="db" resource-discovery="never"`) }, "monitor pending", true},
		{"discovery by pattern", func(n *testNode) { n.config = location(`rsc-pattern="d" resource-discovery="exclusive"`) }, "monitor pending", true},
		{"removed from the configuration", func(n *testNode) { n.config = "" }, "monitor pending", true},
		{"stop in flight", func(n *testNode) { n.request(dbOp("stop")) }, "stop pending", true},
		{"failed stop", func(n *testNode) { n.run("stop", 1) }, "stop rc=1", true},
		{"failed stop, then an empty probe", func(n *testNode) { n.run("stop", 1); n.run("probe", 7) }, "stop rc=1", true},
		{"failed stop, then fenced", func(n *testNode) { n.run("stop", 1); n.fenced = "1-1" }, "", true},
		{"failed stop, then a cleanup", func(n *testNode) { n.run("stop", 1); n.deliverCIB(n.results...); n.deliverCIB() }, "", true},
		{"removed, then a cleanup", func(n *testNode) { n.config = ""; n.deliverCIB(n.results...); n.deliverCIB() }, "", false},
		{"failed monitor of a promoted instance", func(n *testNode) { n.run("promote", 0); n.run("monitor", 1) }, "promote rc=0, monitor rc=1", true},
		{"failed monitor, then a clean departure", func(n *testNode) { n.run("monitor", 1); n.apply(n.core.Left(n.now)) }, "", true},
		{"stop left running at shutdown", func(n *testNode) {
			n.request(dbOp("stop"))
			n.core.Close()
			n.end(ophistory.Outcome{Status: cib.ExecCancelled})
		}, "stop pending", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newTestNode(t)
			n.run("start", 0)
			c.before(n)
			n.restart()
			if got := n.join(); got != c.want {
				t.Errorf("submitted record = %q, want %q", got, c.want)
			}
			if got := n.core.Active(); (len(got) > 0) != c.wantActive {
				t.Errorf("Active() = %v, want active = %v", got, c.wantActive)
			}
		})
	}
}

func TestCore_RecordTellsOfKeptResourcesIfNodesAreUnfenced(t *testing.T) {
	withFabric := strings.Replace(dbConfig, "</resources>", `<primitive id="san" class="stonith" type="fence_scsi"><meta_attributes id="m">`+
		`<nvpair id="p" name="provides" value="unfencing"/></meta_attributes></primitive></resources>`, 1)
	for _, c := range []struct {
		config, last string
		want         bool
	}{{withFabric, "start", true}, {withFabric, "stop", false}, {dbConfig, "start", false}} {
		n := newTestNode(t)
		n.config = c.config
		n.run(c.last, 0)
		n.restart()
		n.incarnation++
		n.deliverCIB()
		if got := n.results[len(n.results)-1].Record.KeptResources; got != c.want {
			t.Errorf("after a %s, fabric=%t: KeptResources = %t, want %t", c.last, c.config == withFabric, got, c.want)
		}
	}
}

func TestCore_AdoptedStopWithoutAgentIsRepeated(t *testing.T) {
	n := newTestNode(t)
	n.request(dbOp("stop"))
	n.restart()
	if len(n.runs) != 1 || !n.runs[0].Adopt {
		t.Fatalf("runs after the restart = %+v, want one adoption", n.runs)
	}
	n.end(ophistory.Outcome{Status: cib.ExecCancelled})
	if len(n.runs) != 1 || n.runs[0].Adopt || n.runs[0].Op.Operation != ophistory.Stop {
		t.Errorf("runs = %+v, want a new stop", n.runs)
	}
}

func TestCore_UnkillableStartMakesStopTimeOut(t *testing.T) {
	for _, restart := range []bool{false, true} {
		n := newTestNode(t)
		n.request(dbOp("start"))
		n.apply(n.core.Unkillable(n.now, n.runs[0].ID, timeout))
		if restart {
			n.restart()
		}
		n.request(dbOp("stop"))
		n.wait(9 * time.Second)
		if len(n.runs) != 1 || len(n.results) != 1 {
			t.Fatalf("restart=%v: %d runs and %d results before the stop's timeout, want 1 and 1", restart, len(n.runs), len(n.results))
		}
		n.wait(time.Second)
		n.end(timeout)
		if last := n.results[len(n.results)-1]; len(n.results) != 2 || last.Op.Operation != ophistory.Stop || last.Status != cib.ExecTimeout {
			t.Errorf("restart=%v: results = %+v, want the start and a timed-out stop", restart, n.results)
		}
		n.run("stop", 0)
		if n.saved.MayBeActive() || n.saved.Failure != nil {
			t.Errorf("restart=%v: entry after a successful stop = %+v, want an inactive resource", restart, n.saved)
		}
		if r := n.saved.Recovered; r == nil || r.Digest == "" || len(r.Op.Attrs)+len(n.saved.Attrs) > 0 {
			t.Errorf("restart=%v: entry after a successful stop = %+v with %+v, want the failure without parameters", restart, n.saved, r)
		}
	}
}

func TestCore_StartDelay(t *testing.T) {
	start := dbOp("start")
	start.StartDelayMS = 5000

	n := newTestNode(t)
	n.request(start)
	n.request(dbOp("probe"))
	n.wait(5 * time.Second)
	if len(n.runs) != 1 || n.runs[0].Op.Operation != ophistory.Start {
		t.Errorf("runs = %+v, want the start before the probe", n.runs)
	}

	n = newTestNode(t)
	n.request(start)
	n.join()
	n.wait(5 * time.Second)
	if slices.ContainsFunc(n.runs, func(r Run) bool { return r.Op.Operation == ophistory.Start }) {
		t.Errorf("runs = %+v, want no start that was ordered in an earlier membership", n.runs)
	}
}

func TestCore_CleanDepartureForgetsConnection(t *testing.T) {
	n, start := newTestNode(t), dbOp(ophistory.Start)
	start.Rsc = graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	n.request(start)
	if n.end(ophistory.Outcome{}); !n.saved.Connected {
		t.Fatalf("entry after the start = %+v, want an open connection", n.saved)
	}
	if n.apply(n.core.Left(n.now)); !n.saved.Empty() {
		t.Errorf("entry after the departure = %+v, want an empty one", n.saved)
	}
}
