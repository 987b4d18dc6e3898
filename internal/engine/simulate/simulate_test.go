package simulate_test

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

const twoNodes = `<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><group id="g"><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="am" name="monitor" interval="10s"/></operations></primitive>
<primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/></group>
<clone id="c"><primitive id="d" class="ocf" provider="heartbeat" type="Dummy"/></clone></resources><constraints>
<rsc_colocation id="x" rsc="g" with-rsc="c" score="INFINITY"/><rsc_order id="y" first="c" then="g"/></constraints></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// After a transition in which every action succeeded, the next transition is empty.
func TestRun_ReachesFixedPoint(t *testing.T) {
	doc, err := cib.Parse([]byte(twoNodes))
	if err != nil {
		t.Fatal(err)
	}
	first, err := sched.Schedule(doc, sched.Options{Now: 1700000000})
	if err != nil {
		t.Fatal(err)
	}
	report := simulate.Run(doc, first.Graph, func(id string) bool { return !strings.Contains(id, ":") }, 1700000000)
	if !report.Complete {
		t.Fatalf("the transition did not complete:\n%v", report.Steps)
	}
	again, err := sched.Schedule(doc, sched.Options{Now: 1700000060})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range again.Graph.Synapses {
		t.Errorf("unexpected action in the second transition: %s on %s", s.Actions[0].Key, s.Actions[0].Node)
	}
	for _, id := range []string{"a", "b"} {
		if r := again.Cluster.Resource(id); r.Role != model.RoleStarted {
			t.Errorf("role of %s = %s, want Started", id, r.Role)
		}
	}
}

func TestRun_CycleIsIncomplete(t *testing.T) {
	g := &graph.Graph{Synapses: []*graph.Synapse{
		{Actions: []*graph.Action{{ID: 1, Kind: graph.Pseudo, Key: "x"}}, Inputs: []int{2}},
		{Actions: []*graph.Action{{ID: 2, Kind: graph.Pseudo, Key: "y"}}, Inputs: []int{1}},
	}}
	if r := simulate.Run(cib.New("pacemaker-3.9", "3.19.0"), g, nil, 0); r.Complete || len(r.Steps) != 0 {
		t.Errorf("Run() on a cyclic graph = %+v, want an incomplete report without steps", r)
	}
}

// A reloaded resource keeps running, so a reload is recorded as a start.
func TestRun_ReloadIsRecordedAsStart(t *testing.T) {
	doc, err := cib.Parse([]byte(twoNodes))
	if err != nil {
		t.Fatal(err)
	}
	g := &graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{{ID: 1, Kind: graph.RscOp, Operation: "reload-agent", Node: "n1", NodeID: "1",
		Rsc: &graph.Resource{ID: "a", Class: "ocf", Provider: "heartbeat", Type: "Dummy"}}}}}}
	simulate.Run(doc, g, nil, 0)
	if got := doc.Root().FindElement("//lrm_rsc_op").SelectAttrValue("operation_key", ""); got != "a_start_0" {
		t.Errorf("operation_key = %s, want a_start_0", got)
	}
}

func TestRun_ResultNamesItsNode(t *testing.T) {
	doc, err := cib.Parse([]byte(strings.Replace(twoNodes, `<node_state id="1" uname="n1"`, `<node_state id="1"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	g := &graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{{ID: 1, Kind: graph.RscOp, Operation: "start", Node: "n1", NodeID: "1",
		Rsc: &graph.Resource{ID: "a", Class: "ocf", Provider: "heartbeat", Type: "Dummy"}}}}}}
	simulate.Run(doc, g, nil, 0)
	if got := cib.Value(cib.NodeState(doc, "1"), "uname"); got != "n1" {
		t.Errorf("uname = %q, want n1", got)
	}
}

func TestInject_FindsNodeStateWithoutName(t *testing.T) {
	doc, err := cib.Parse([]byte(strings.Replace(twoNodes, `<node_state id="1" uname="n1"`, `<node_state id="1"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	simulate.Inject(doc, []simulate.Event{{Kind: "node-down", Value: "n1"}}, nil, 0)
	if got := cib.Value(cib.NodeState(doc, "1"), "in_ccm"); got != "false" {
		t.Errorf("in_ccm of n1 = %q, want false", got)
	}
}

// A second history under the instance's number would leave the old state in place.
func TestRun_AnonymousInstanceHasOneHistory(t *testing.T) {
	doc, err := cib.Parse([]byte(twoNodes))
	if err != nil {
		t.Fatal(err)
	}
	g := &graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{{ID: 1, Kind: graph.RscOp, Operation: "start", Node: "n1", NodeID: "1",
		Rsc: &graph.Resource{ID: "d", LongID: "d:0", Class: "ocf", Provider: "heartbeat", Type: "Dummy"}}}}}}
	for _, known := range []string{"d", "d:0"} {
		simulate.Run(doc, g, func(id string) bool { return id == known }, 0)
	}
	if got := doc.Root().FindElements("//lrm_resource"); len(got) != 1 || cib.ID(got[0]) != "d" {
		t.Errorf("n1 has %d histories, want one with the ID d", len(got))
	}
}
