package sched

import (
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
)

// The implied fencing of a guest waits for all probes of its host resource, and for no other action.
func TestOrderProbesBeforeGuestFencing(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/><nodes><node id="1" ` +
		`uname="n1"/><node id="2" uname="n2"/></nodes><resources>` +
		`<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain"><meta_attributes id="m"><nvpair id="r" ` +
		`name="remote-node" value="g1"/></meta_attributes></primitive>` +
		`</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	action := func(id int, kind graph.Kind, operation, rsc, node string) *graph.Synapse {
		return &graph.Synapse{ID: id, Actions: []*graph.Action{{ID: id, Kind: kind, Operation: operation, Key: rsc + "_" + operation + "_0",
			Node: node, Rsc: &graph.Resource{ID: rsc}}}}
	}
	fenced := action(5, graph.Pseudo, graph.Fence, "", "g1")
	fenced.Inputs = []int{9}
	member := action(6, graph.Cluster, graph.Fence, "", "n2")
	c, err := model.Unpack(doc, 1)
	if err != nil {
		t.Fatal(err)
	}
	orderProbesBeforeGuestFencing(c, &graph.Graph{Synapses: []*graph.Synapse{action(1, graph.RscOp, "monitor", "vm", "n1"),
		action(2, graph.RscOp, "monitor", "web", "n1"), action(3, graph.RscOp, "monitor", "vm", "n2"), action(4, graph.RscOp, "start", "vm", "n1"), fenced, member}})
	if !slices.Equal(fenced.Inputs, []int{1, 3, 9}) || member.Inputs != nil {
		t.Errorf("inputs of fencing g1 = %v and n2 = %v, want [1 3 9] and none", fenced.Inputs, member.Inputs)
	}
}

// Node n2 is shutting down and has not probed web.
func TestSchedule_ShutdownWaitsForProbes(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/>
		<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
		<resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration>
		<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
		<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="2">
		<instance_attributes id="a"><nvpair id="s" name="shutdown" value="1"/></instance_attributes></transient_attributes></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	for _, compat := range []bool{false, true} {
		r, err := Schedule(doc, Options{Now: 2, PacemakerCompat: compat})
		if err != nil {
			t.Fatal(err)
		}
		find := func(key string) *graph.Synapse {
			for _, s := range r.Graph.Synapses {
				if a := s.Actions[0]; a.Key == key && a.Node == "n2" {
					return s
				}
			}
			t.Fatalf("PacemakerCompat=%v: the graph has no %s on n2", compat, key)
			return nil
		}
		if got := slices.Contains(find("do_shutdown-n2").Inputs, find("web_monitor_0").Actions[0].ID); got == compat {
			t.Errorf("PacemakerCompat=%v: shutdown waits for the probe = %v, want %v", compat, got, !compat)
		}
	}
}
