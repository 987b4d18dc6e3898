package controller

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory/ophistorytest"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
)

// testBed drives one controller. It applies the controller's submits to a CIB, and its fake scheduler returns the
// prepared graphs in order.
type testBed struct {
	t             *testing.T
	c             *Controller
	doc           *cib.Document
	now           time.Time
	graphs        []*graph.Graph
	schedulerRuns int // number of scheduler runs
	sent          []Execute
	wake          time.Time
	hold          bool // collect submits in held instead of applying them
	held          []Submit

	fenced  []Fence
	answers map[string]string // errors of fencing responses, by request ID
	stopped int               // Seq of the last StopFencing effect
	spared  int               // Seq of the last Spare effect
	lost    []Lost

	withholdRecords bool // joining nodes do not submit their operation records

	began []Began
	ended int // number of finished transitions
}

func newTestBed(t *testing.T, graphs ...*graph.Graph) *testBed {
	b := &testBed{t: t, doc: cib.New("pacemaker-3.9", "3.16.1"), now: time.Unix(1000, 0), graphs: graphs}
	b.c = New(Config{UUID: "u", Version: "2.1.5", FeatureSet: "3.16.1", ClusterName: "c",
		Schedule: func(*cib.Document, int64) (*graph.Graph, error) {
			b.schedulerRuns++
			if len(b.graphs) == 0 {
				return &graph.Graph{}, nil
			}
			g := b.graphs[0]
			b.graphs = b.graphs[1:]
			return g, nil
		}})
	b.do(b.c.Document(b.now, b.doc))
	return b
}

func (b *testBed) do(effects []Effect) {
	b.t.Helper()
	for _, e := range effects {
		switch e := e.(type) {
		case Execute:
			b.sent = append(b.sent, e)
		case Wake:
			b.wake = e.At
		case Began:
			b.began = append(b.began, e)
		case Finished:
			b.ended++
		case Fence:
			b.fenced = append(b.fenced, e)
		case Spare:
			b.spared = e.Seq
		case Lost:
			b.lost = append(b.lost, e)
		case StopFencing:
			b.stopped = e.Seq
		case FenceAnswer:
			if b.answers == nil {
				b.answers = map[string]string{}
			}
			b.answers[e.ID] = e.Error
		case Submit:
			if b.hold {
				b.held = append(b.held, e)
				continue
			}
			b.change(e.Request.Ops...)
			if records := ophistorytest.EmptyRecords(b.doc); len(records) > 0 && !b.withholdRecords {
				b.change(records...)
			}
			b.do(b.c.Submitted(b.now, e.Seq, nil))
		}
	}
}

// change applies operations to the CIB and passes the new version to the controller.
func (b *testBed) change(ops ...cib.Op) {
	b.t.Helper()
	next, err := txn.Apply(b.doc, txn.Request{Ops: ops}, "")
	if err != nil {
		b.t.Fatal(err)
	}
	next.Share() // the real cluster also delivers shared CIBs
	b.doc = next
	b.do(b.c.Document(b.now, next))
}

// result records the exit status rc for the action b.sent[i], as an executor would.
func (b *testBed) result(i, rc int) {
	b.t.Helper()
	e := b.sent[i]
	b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="%d"><lrm id="%d"><lrm_resources><lrm_resource id="r">
		<lrm_rsc_op id="r_last_0" transition-key="%s" transition-magic="0:%d;%s" rc-code="%d" op-status="0" call-id="%d"/>
		</lrm_resource></lrm_resources></lrm></node_state></status>`, e.Node, e.Node, e.Key, rc, e.Key, rc, i)})
}

func view(number uint64, nodes ...Node) View {
	return View{Number: number, Self: 1, DC: true, Quorate: true, Nodes: nodes}
}

func node(id uint32) Node {
	return Node{ID: id, Name: fmt.Sprintf("n%d", id), Online: true, Incarnation: 10}
}

func starts(nodes ...string) *graph.Graph {
	g := &graph.Graph{}
	for i, n := range nodes {
		a := &graph.Action{ID: i + 1, Kind: graph.RscOp, Operation: "start", Key: "r_start_0", Node: "n" + n, NodeID: n,
			Rsc: &graph.Resource{ID: "r"}, Attrs: []value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}}
		s := &graph.Synapse{ID: i, Actions: []*graph.Action{a}}
		if i > 0 {
			s.Inputs = []int{i}
		}
		g.Synapses = append(g.Synapses, s)
	}
	return g
}

func TestController_ActsOnlyOnDC(t *testing.T) {
	b := newTestBed(t, starts("1"))
	b.do(b.c.View(b.now, View{Number: 1, Self: 2, Nodes: []Node{node(1), node(2)}}))
	if b.schedulerRuns > 0 || len(b.sent) > 0 || b.doc.Find("nodes").SelectElement("node") != nil {
		t.Fatal("a node that is not the DC acted")
	}
	b.do(b.c.View(b.now, view(2, node(1), node(2))))
	if len(b.sent) != 1 {
		t.Fatalf("the DC sent %v, want one action", b.sent)
	}
}

func TestController_RunsActionsInOrder(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if len(b.sent) != 1 || b.sent[0].Node != 1 || b.sent[0].Key != "1:1:0:u" {
		t.Fatalf("sent %v, want only action 1:1:0:u to node 1", b.sent)
	}
	b.result(0, 0)
	if len(b.sent) != 2 || b.sent[1].Node != 2 {
		t.Fatalf("sent %v after the first result, want a second action to node 2", b.sent)
	}
	runs := b.schedulerRuns
	b.result(1, 0)
	if !b.c.Idle() || b.schedulerRuns != runs {
		t.Fatalf("expected results caused %d scheduler runs, want none and an idle controller", b.schedulerRuns-runs)
	}
}

func TestController_FailureReschedules(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	b.result(0, 1)
	if len(b.sent) != 1 || b.schedulerRuns != runs+1 {
		t.Fatalf("after a failure: sent %v and scheduled %d times, want one action and one run", b.sent, b.schedulerRuns-runs)
	}
}

func TestController_ConfigurationChangeAbortsTransition(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	b.change(cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="new"/></resources>`})
	if b.schedulerRuns != runs+1 || b.c.Idle() {
		t.Fatal("the controller did not schedule at once, or dropped the action in flight")
	}
	b.result(0, 0)
	if len(b.sent) != 1 || b.schedulerRuns != runs+2 || !b.c.Idle() {
		t.Fatalf("sent %v and scheduled %d times, want one action, two runs and an idle controller", b.sent, b.schedulerRuns-runs)
	}
}

func TestController_PseudoActionsAloneStartNoTransition(t *testing.T) {
	g := starts("1")
	a := g.Synapses[0].Actions[0]
	a.Kind, a.Operation, a.Key = graph.Pseudo, "load_stopped_n1", "load_stopped_n1"
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1))))
	if b.schedulerRuns != 1 || b.c.transitionNum != 0 || !b.c.Idle() {
		t.Fatalf("got %d scheduler runs and %d transitions, want 1 and 0", b.schedulerRuns, b.c.transitionNum)
	}
}

// Tickets are stored in the status section, outside the node_state elements.
func TestController_TicketChangeReschedules(t *testing.T) {
	b := newTestBed(t)
	b.do(b.c.View(b.now, view(1, node(1))))
	for _, op := range []cib.Op{
		{Kind: cib.Modify, XML: `<status><tickets><ticket_state id="site" granted="false"/></tickets></status>`},
		{Kind: cib.Modify, XML: `<status><tickets><ticket_state id="site" granted="true"/></tickets></status>`},
		{Kind: cib.Modify, XML: `<status><tickets><ticket_state id="site" standby="true"/></tickets></status>`},
		{Kind: cib.Delete, Path: "/cib/status/tickets/ticket_state[@id='site']"},
	} {
		runs := b.schedulerRuns
		if b.change(op); b.schedulerRuns != runs+1 {
			t.Errorf("%s%s: scheduler runs = %d, want 1", op.XML, op.Path, b.schedulerRuns-runs)
		}
	}
}

func TestController_AbandonsActionsOfLostNode(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	b.do(b.c.View(b.now, view(2, node(1), Node{ID: 2, Name: "n2", Left: true})))
	if b.schedulerRuns != runs+1 || !b.c.Idle() {
		t.Fatal("the transition still waits for a node that has left")
	}
}

func TestController_AbandonsActionAtDeadline(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	b.now = b.wake // 20 s timeout + 60 s cluster-delay
	if b.now.Sub(time.Unix(1000, 0)) != 80*time.Second {
		t.Fatalf("deadline = %v, want 80s after the start", b.now)
	}
	b.do(b.c.Tick(b.now))
	b.now = b.now.Add(retryDelay)
	b.do(b.c.Tick(b.now))
	if b.schedulerRuns != runs+1 {
		t.Fatalf("scheduler runs after the deadline = %d, want 1", b.schedulerRuns-runs)
	}
}

func TestController_KeepsActionsInFlightAcrossViews(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.View(b.now, view(2, node(1), node(2), node(3))))
	runs := b.schedulerRuns
	if len(b.sent) != 1 || b.c.Idle() {
		t.Fatal("the action was resent or abandoned in the new view:", b.sent)
	}
	b.result(0, 0)
	if b.schedulerRuns != runs+1 || len(b.sent) != 1 || !b.c.Idle() {
		t.Fatalf("scheduled %d times and sent %v, want one run and no further action", b.schedulerRuns-runs, b.sent)
	}
}

// If a node refuses an action because the view has changed, the controller schedules again.
func TestController_RefusedActionEndsTransition(t *testing.T) {
	b := newTestBed(t, starts("1", "2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.View(b.now, view(2, node(1), node(2), node(3))))
	runs := b.schedulerRuns
	b.do(b.c.Refused(b.now, "other"))
	if b.schedulerRuns != runs {
		t.Fatal("a refusal with an unknown key caused a scheduler run")
	}
	b.do(b.c.Refused(b.now, b.sent[0].Key))
	if b.schedulerRuns != runs+1 || len(b.sent) != 1 {
		t.Fatalf("after the refusal: scheduled %d times and sent %v, want one run and one action", b.schedulerRuns-runs, b.sent)
	}
}

func TestController_AbandonsActionsOfRestartedDaemon(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	runs := b.schedulerRuns
	again := node(2)
	again.Incarnation++
	b.do(b.c.View(b.now, view(2, node(1), again)))
	if b.schedulerRuns != runs+1 || len(b.sent) != 1 {
		t.Fatalf("after the restart: scheduled %d times and sent %v, want one run and one action", b.schedulerRuns-runs, b.sent)
	}
}

func TestController_PendingEntryIsNotAResult(t *testing.T) {
	b := newTestBed(t, starts("1"))
	b.do(b.c.View(b.now, view(1, node(1))))
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="r">
		<lrm_rsc_op id="r_last_0" transition-key="` + b.sent[0].Key + `" rc-code="193" op-status="-1" call-id="1"/>
		</lrm_resource></lrm_resources></lrm></node_state></status>`})
	if b.c.tr == nil || b.c.tr.Aborted() != "" {
		t.Fatal("a pending entry ended the transition")
	}
}

// A cleanup can remove a result before the controller has seen it.
func TestController_CleanupAbandonsActionInFlight(t *testing.T) {
	b := newTestBed(t, starts("1"))
	b.do(b.c.View(b.now, view(1, node(1))))
	b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<status><node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="r">
		<lrm_rsc_op id="r_last_0" transition-key="%s" transition-magic="-1:193;x" rc-code="193" op-status="-1" call-id="1"/>
		</lrm_resource></lrm_resources></lrm></node_state></status>`, b.sent[0].Key)})
	if runs := b.schedulerRuns; b.c.Idle() || runs != 1 {
		t.Fatalf("scheduler runs before the result = %d, want 1 and a busy controller", runs)
	}
	b.change(cib.Op{Kind: cib.Delete, Path: "/cib/status/node_state[@id='1']/lrm/lrm_resources/lrm_resource[@id='r']"})
	if b.schedulerRuns != 2 || !b.c.Idle() {
		t.Fatalf("scheduler runs after the cleanup = %d, want 2 and an idle controller", b.schedulerRuns)
	}
}

func TestController_RetriesAfterFailedSend(t *testing.T) {
	b := newTestBed(t, starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b.do(b.c.Failed(b.now, b.sent[0].Key, errors.New("connection reset")))
	if b.c.tr != nil {
		t.Fatal("the transition continues after a failed send")
	}
	if !b.wake.Equal(b.now.Add(retryDelay)) {
		t.Fatalf("next tick at %v, want it after the retry delay", b.wake)
	}
}

func TestController_ClearFailCount(t *testing.T) {
	g := starts("1")
	a := g.Synapses[0].Actions[0]
	a.Kind, a.Operation, a.Key = graph.Cluster, "clear_failcount", "r_clear_failcount_0"
	b := newTestBed(t, g)
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member" incarnation="10-0">
		<transient_attributes id="1"><instance_attributes id="status-1">
		<nvpair id="f1" name="fail-count-r#start_0" value="1"/><nvpair id="f2" name="last-failure-r#start_0" value="5"/>
		<nvpair id="f3" name="fail-count-r2#start_0" value="1"/></instance_attributes></transient_attributes>
		<lrm id="1"><lrm_resources><lrm_resource id="r" class="ocf" provider="p" type="t"><lrm_rsc_op id="r_last_failure_0"/><lrm_rsc_op id="r_last_0"/></lrm_resource>
		<lrm_resource id="r2" class="ocf" provider="p" type="t"><lrm_rsc_op id="r2_last_failure_0"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
	b.do(b.c.View(b.now, view(1, node(1))))
	text := string(b.doc.Bytes())
	gone := func(id string) bool { return !strings.Contains(text, `"`+id+`"`) }
	if !gone("f1") || !gone("f2") || gone("f3") || !gone("r_last_failure_0") || gone("r_last_0") || gone("r2_last_failure_0") {
		t.Fatalf("want only the failure of r removed from the CIB:\n%s", text)
	}
	if !b.c.Idle() {
		t.Fatal("Idle() = false, want true")
	}
}

// A shutdown is confirmed as soon as it is sent, so the DC's own shutdown follows the others in the same transition.
func TestController_ShutdownIsConfirmedWhenSent(t *testing.T) {
	g := starts("2", "1")
	for _, s := range g.Synapses {
		a := s.Actions[0]
		a.Kind, a.Operation, a.Key, a.Rsc = graph.Cluster, "do_shutdown", "do_shutdown-"+a.Node, nil
	}
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	if len(b.sent) != 2 || b.sent[0].Node != 2 || b.sent[1].Node != 1 {
		t.Fatalf("sent %v, want the shutdown of node 2 and then of node 1", b.sent)
	}
}
