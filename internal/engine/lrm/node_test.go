package lrm

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// testNode drives a core for the resource "db", without a CIB. See TestScripts for the tests that need one.
type testNode struct {
	t       *testing.T
	core    *Core
	now     Now
	saved   Entry
	runs    []Run // runs that have not finished yet
	results []ophistory.Result
}

const dbConfig = `<resources><primitive id="db" class="ocf" provider="test" type="db"/></resources>`

var timeout = ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout}

func newTestNode(t *testing.T) *testNode {
	return &testNode{t: t, core: New(0), now: Now{Time: time.Unix(1000, 0)}}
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
