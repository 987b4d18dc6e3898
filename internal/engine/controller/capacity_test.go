package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
)

func TestActionLimit(t *testing.T) {
	for _, c := range []struct {
		options  string // NAME=VALUE
		reported Capacity
		want     int
	}{
		{"", Capacity{Processors: 4}, 8},
		{"", Capacity{}, 2},
		{"", Capacity{Processors: 4, Load: 160}, 8},
		{"", Capacity{Processors: 4, Load: 170}, 4},
		{"load-threshold=50%", Capacity{Processors: 4, Load: 110}, 4},
		{"load-threshold=0", Capacity{Processors: 4, Load: 900}, 8},
		{"node-action-limit=3", Capacity{Processors: 4, Load: 900}, 3},
		{"node-action-limit=3", Capacity{Processors: 4, ActionLimit: 7}, 7},
		{"", Capacity{Processors: 4, ActionLimit: 1}, 1},
		{"node-action-limit=0", Capacity{Processors: 1}, 2},
		{"node-action-limit=-1", Capacity{Processors: 1}, 2},
	} {
		if got := options(withOption(t, c.options), 0).actionLimit(c.reported); got != c.want {
			t.Errorf("%s, %+v: action limit = %d, want %d", c.options, c.reported, got, c.want)
		}
	}
}

// withOption returns a CIB with one cluster property, given as "NAME=VALUE", or with none if option is "".
func withOption(t *testing.T, option string) *cib.Document {
	t.Helper()
	doc := cib.New("pacemaker-3.9", "3.16.1")
	var name, value string
	for i := range option {
		if option[i] == '=' {
			name, value = option[:i], option[i+1:]
		}
	}
	if name == "" {
		return doc
	}
	doc, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{setOption(name, value)}}, "")
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func setOption(name, value string) cib.Op {
	return cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<crm_config><cluster_property_set id="cib-bootstrap-options">`+
		`<nvpair id="o-%s" name="%s" value="%s"/></cluster_property_set></crm_config>`, name, name, value)}
}

// manyStarts returns a graph that starts n resources on each of the nodes.
func manyStarts(n int, nodes ...string) *graph.Graph {
	g := &graph.Graph{}
	for i := range n {
		for _, node := range nodes {
			rsc := fmt.Sprintf("r%d-on-%s", i, node)
			g.Synapses = append(g.Synapses, &graph.Synapse{ID: len(g.Synapses), Actions: []*graph.Action{{ID: len(g.Synapses) + 1,
				Kind: graph.RscOp, Operation: "start", Key: rsc + "_start_0", Node: "n" + node, NodeID: node, Rsc: &graph.Resource{ID: rsc}}}})
		}
	}
	return g
}

// Each node's action limit follows from its load report. A node without a report gets the same limit as the DC.
func TestController_LimitsActionsPerNode(t *testing.T) {
	b := newTestBed(t, manyStarts(20, "1", "2", "3"))
	b.c.cfg.Processors = 2
	b.do(b.c.Capacity(b.now, 2, Capacity{Processors: 3}))
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	sent := map[uint32]int{}
	for _, e := range b.sent {
		sent[e.Node]++
	}
	if want := []int{4, 6, 4}; !slices.Equal([]int{sent[1], sent[2], sent[3]}, want) {
		t.Fatalf("actions sent by node = %v, want %v", sent, want)
	}
	before := len(b.sent)
	b.result(0, 0)
	if len(b.sent) != before+1 || b.sent[before].Node != b.sent[0].Node {
		t.Fatal("a result did not release exactly one more action on the same node")
	}
}

// The actions of a former DC count against the limit too.
func TestController_InheritedActionsCountAgainstLimit(t *testing.T) {
	b := newTestBed(t, manyStarts(9, "1"))
	b.change(cib.Op{Kind: cib.Modify, XML: `<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member" incarnation="10-0">
		<lrm id="1"><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0"
		transition-key="5:6:0:former" op-status="-1"/></lrm_resource></lrm_resources></lrm></node_state></status>`})
	b.do(b.c.View(b.now, view(1, node(1))))
	if len(b.sent) != 1 {
		t.Errorf("sent %d actions in addition to the inherited one, want 1", len(b.sent))
	}
}

// Hung agents stop counting against the limit after a while, unless the limit is configured.
func TestController_HungAgentsDoNotCountAgainstLimit(t *testing.T) {
	for option, want := range map[string]int{"": 4, "node-action-limit=2": 2} {
		b := newTestBed(t, manyStarts(9, "1"))
		if option != "" {
			b.change(setOption("node-action-limit", "2"))
		}
		b.do(b.c.View(b.now, view(1, node(1))))
		if len(b.sent) != 2 {
			t.Fatalf("sent %d actions at first, want 2", len(b.sent))
		}
		b.now = b.now.Add(longRunningAfter)
		b.do(b.c.Tick(b.now))
		if len(b.sent) != want {
			t.Errorf("%q: sent %d actions after %v, want %d", option, len(b.sent), longRunningAfter, want)
		}
	}
}

// Agents that their node reports as waiting stop counting against the limit at once.
func TestController_WaitingAgentsDoNotCountAgainstLimit(t *testing.T) {
	b := newTestBed(t, manyStarts(9, "1"))
	b.do(b.c.View(b.now, view(1, node(1))))
	b.do(b.c.Capacity(b.now, 1, Capacity{Processors: 1, Waiting: 2}))
	if len(b.sent) != 4 {
		t.Errorf("sent %d actions while two agents are waiting, want 4", len(b.sent))
	}
}

func TestController_IgnoresNotificationFailure(t *testing.T) {
	g := manyStarts(2, "1")
	g.Synapses[0].Actions[0].Operation, g.Synapses[1].Inputs = "notify", []int{1}
	b := newTestBed(t, g)
	b.do(b.c.View(b.now, view(1, node(1))))
	b.result(0, 3)
	if len(b.sent) != 2 {
		t.Fatal("the transition did not continue after a notification that the agent does not implement")
	}
	b.result(1, 0)
	if b.schedulerRuns != 1 || !b.c.Idle() {
		t.Fatalf("scheduler runs = %d, want 1 and an idle controller", b.schedulerRuns)
	}
}

// Starts of connections to unreachable hosts must not block other connections until they time out. They do not count
// against the action limit for agents, so they must not raise that limit either.
func TestController_HungConnectionsFreeOnlyTheirOwnSlots(t *testing.T) {
	const connections = 30
	g := manyStarts(2*connections, "1")
	for _, s := range g.Synapses[:connections] {
		rsc := s.Actions[0].Rsc
		rsc.Class, rsc.Provider, rsc.Type = "ocf", "pacemaker", "remote"
	}
	b := newTestBed(t, g)
	check := func(when string, want map[string]int) {
		got := map[string]int{}
		for _, e := range b.sent {
			got[cmp.Or(e.Act.Rsc.Type, "agent")]++
		}
		if !maps.Equal(got, want) {
			t.Errorf("actions sent %s = %v, want %v", when, got, want)
		}
	}
	b.do(b.c.View(b.now, view(1, node(1))))
	check("at first", map[string]int{"remote": 8, "agent": 2})
	b.now = b.now.Add(longRunningAfter)
	b.do(b.c.Tick(b.now))
	check("after longRunningAfter", map[string]int{"remote": 16, "agent": 4})
}
