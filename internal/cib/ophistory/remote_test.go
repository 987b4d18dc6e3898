package ophistory

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

const remoteStatus = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources/>
<constraints/></configuration><status><node_state id="r1" uname="r1" remote_node="true" in_ccm="false"><transient_attributes id="r1">
<instance_attributes id="status-r1"><nvpair id="status-r1-a" name="a" value="1"/></instance_attributes></transient_attributes>
<lrm id="r1"><lrm_resources><lrm_resource id="old"/></lrm_resources></lrm></node_state></status></cib>`

// The state of a remote node is updated in the same request as the result of the action on its connection.
func TestBatch_RemoteNodeJoinsAndLeaves(t *testing.T) {
	connection := graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	for _, c := range []struct {
		operation     string
		standing      ConnectionChange
		member        string
		attrs, before bool // whether the node's attributes and earlier history remain
	}{
		{Start, Joined, "true", false, false},
		{Start, Rejoined, "true", true, false},
		{Stop, Left, "false", false, true},
		{Stop, Unchanged, "false", true, true},
	} {
		doc, err := cib.Parse([]byte(remoteStatus))
		if err != nil {
			t.Fatal(err)
		}
		r := Result{Op: Op{Rsc: connection, Operation: c.operation, TransitionKey: "1:1:0:x"}, Outcome: Outcome{ConnectionChange: c.standing}, CallID: 4}
		web := Result{Op: Op{Rsc: graph.Resource{ID: "web", Class: "ocf", Provider: "heartbeat", Type: "nginx"}, Operation: Start,
			Node: "r1", TransitionKey: "2:1:0:x"}, CallID: 9}
		doc, err = txn.Apply(doc, txn.Request{Ops: Batch(doc, Node{ID: "2", Name: "node2"}, []Result{r, web}, func(Op) Agent { return Agent{} }, 7)}, "")
		if err != nil {
			t.Fatal(err)
		}
		state := cib.NodeState(doc, "r1")
		if got := state.SelectAttrValue("in_ccm", ""); got != c.member || len(cib.Transient(state)) > 0 != c.attrs ||
			(state.FindElement("lrm/lrm_resources/lrm_resource[@id='old']") != nil) != c.before {
			t.Errorf("%s, %v: want in_ccm=%s, attributes %t and earlier history %t, got\n%s", c.operation, c.standing, c.member, c.attrs, c.before, cib.Print(state))
		}
		if op := state.FindElement("lrm/lrm_resources/lrm_resource[@id='web']/lrm_rsc_op"); op == nil || op.SelectAttrValue("on_node", "") != "node2" {
			t.Errorf("the result from the remote node is missing:\n%s", cib.Print(state))
		}
		if cib.NodeState(doc, "2").FindElement("lrm/lrm_resources/lrm_resource[@id='r1']/lrm_rsc_op") == nil {
			t.Error("the connection's own result is not on its node")
		}
	}
}

// A node that connects twice within one second gets two different incarnations, because a fencing proof is valid for
// only one incarnation.
func TestChanges_RemoteIncarnationsIncrease(t *testing.T) {
	doc, err := cib.Parse([]byte(remoteStatus))
	if err != nil {
		t.Fatal(err)
	}
	last := uint64(0)
	for range 3 {
		r := Result{Op: Op{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}, Operation: Start, TransitionKey: "1:1:0:x"},
			Outcome: Outcome{ConnectionChange: Joined}, RunAt: 1000}
		if doc, err = txn.Apply(doc, txn.Request{Ops: Changes(doc, Node{ID: "2", Name: "node2"}, r, Agent{}, 7)}, ""); err != nil {
			t.Fatal(err)
		}
		now := remotenode.Incarnation(doc, "r1")
		if now <= last {
			t.Errorf("incarnation = %d, want more than %d", now, last)
		}
		last = now
	}
}

// A remote node keeps its history only across a restart of its router, and only if that history is complete.
func TestBatch_KeepsCompleteRemoteHistory(t *testing.T) {
	const status = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources/>
<constraints/></configuration><status><node_state id="r1" uname="r1" remote_node="true" in_ccm="true" daemon="ab"><lrm id="r1"><lrm_resources>
<lrm_resource id="web"><lrm_rsc_op id="web_last_0" operation="start" call-id="5" op-status="0" interval="0"/>
<lrm_rsc_op id="web_last_failure_0" operation="monitor" call-id="3" op-status="0" interval="10000"/>
<lrm_rsc_op id="web_monitor_10000" operation="monitor" call-id="6" op-status="0" interval="10000"/></lrm_resource>
<lrm_resource id="vip"><lrm_rsc_op id="vip_last_0" call-id="4" op-status="%s" interval="0"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	for _, c := range []struct {
		name, operation, progress, vip string
		kept                           bool
	}{
		{"history is complete", Monitor, "ab-6", "0", true},
		{"reconnection after a loss", Start, "ab-6", "0", false},
		{"another daemon", Monitor, "cd-6", "0", false},
		{"unrecorded operation", Monitor, "ab-7", "0", false},
		{"pending operation", Monitor, "ab-6", "-1", false},
		{"Pacemaker's daemon", Monitor, "", "0", false},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, status, c.vip))
		if err != nil {
			t.Fatal(err)
		}
		r := Result{Op: Op{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}, Operation: c.operation, TransitionKey: "1:1:0:x"},
			Outcome: Outcome{ConnectionChange: Rejoined, EndsPause: c.operation == Monitor, RemoteProgress: ParseRemoteProgress(c.progress)}, CallID: 4}
		doc, err = txn.Apply(doc, txn.Request{Ops: Batch(doc, Node{ID: "2", Name: "node2"}, []Result{r}, func(Op) Agent { return Agent{} }, 7)}, "")
		if err != nil {
			t.Fatal(err)
		}
		var left []string
		for _, rsc := range cib.Histories(cib.NodeState(doc, "r1")) {
			for _, op := range cib.Operations(rsc) {
				left = append(left, op.SelectAttrValue("id", ""))
			}
		}
		want := ""
		if c.kept {
			want = "web_last_0 web_last_failure_0 vip_last_0"
		}
		if got := strings.Join(left, " "); got != want {
			t.Errorf("%s: remaining entries = %q, want %q", c.name, got, want)
		}
	}
}

// After an orderly disconnect, anything may have been started on the host, so the node is probed again.
func TestBatch_ErasesHistoryOfReleasedRemoteNode(t *testing.T) {
	const status = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources/>
<constraints/></configuration><status><node_state id="r1" uname="r1" remote_node="true" in_ccm="%s" daemon="ab"><lrm id="r1"><lrm_resources>
<lrm_resource id="web"><lrm_rsc_op id="web_last_0" operation="%s" call-id="5" op-status="0" rc-code="0" interval="0"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`
	for _, c := range []struct {
		connected, lastOperation string
		kept                     bool
	}{{"false", Stop, false}, {"false", Start, false}, {"true", Stop, true}} {
		doc, err := cib.Parse(fmt.Appendf(nil, status, c.connected, c.lastOperation))
		if err != nil {
			t.Fatal(err)
		}
		r := Result{Op: Op{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}, Operation: Monitor, TransitionKey: "1:1:0:x"},
			Outcome: Outcome{ConnectionChange: Rejoined, EndsPause: true, RemoteProgress: ParseRemoteProgress("ab-5")}, CallID: 4}
		doc, err = txn.Apply(doc, txn.Request{Ops: Batch(doc, Node{ID: "2", Name: "node2"}, []Result{r}, func(Op) Agent { return Agent{} }, 7)}, "")
		if err != nil {
			t.Fatal(err)
		}
		if kept := cib.History(doc, "r1", "web") != nil; kept != c.kept {
			t.Errorf("in_ccm=%s after a %s: history kept = %t, want %t", c.connected, c.lastOperation, kept, c.kept)
		}
	}
}

// If a remote node is disconnected before any probe result arrives, its node_state is deleted. Recording a clean
// departure would let resources that still run there start elsewhere.
func TestChanges_RemoteNodeLeavesBeforeProbes(t *testing.T) {
	const web = `<primitive id="web" class="ocf" provider="heartbeat" type="nginx"/>`
	const probed = `<lrm_resource id="web"><lrm_rsc_op id="web_last_0" operation="monitor"/></lrm_resource>`
	for name, c := range map[string]struct {
		resources, histories string
		after                int64
		gone                 bool
	}{
		"no probe result yet":                 {web, "", 1, true},
		"probed":                              {web, probed, 1, false},
		"connected long ago but never probed": {web, "", 100, false},
		"no resources to probe":               {"", "", 1, false},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><resources>` + c.resources + `</resources></configuration><status>` +
			`<node_state id="r1" uname="r1" remote_node="true" in_ccm="true" incarnation="1000"><lrm id="r1"><lrm_resources>` + c.histories +
			`</lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		r := Result{Op: Op{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}, Operation: Stop, TransitionKey: "1:1:0:x"},
			Outcome: Outcome{ConnectionChange: Left}, RunAt: 1000 + c.after}
		if doc, err = txn.Apply(doc, txn.Request{Ops: Changes(doc, Node{ID: "2", Name: "node2"}, r, Agent{}, 7)}, ""); err != nil {
			t.Fatal(err)
		}
		if gone := cib.NodeState(doc, "r1") == nil; gone != c.gone {
			t.Errorf("%s: node_state deleted = %t, want %t: %s", name, gone, c.gone, doc.Bytes())
		}
	}
}

func TestMarkReported_RemovedResources(t *testing.T) {
	doc, err := cib.Parse([]byte(remoteStatus))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		reported      string
		isPause, want bool
	}{
		{"web,ocf,heartbeat,nginx", true, true},
		{"db:1,ocf,heartbeat,pgsql", true, true},
		{"web,ocf,heartbeat,nginx", false, false},
		{"a'b,ocf,heartbeat,nginx", true, false},
		{"r2,ocf,pacemaker,remote", true, false},
		{"bmc,stonith,,fence_ipmilan", true, false},
	} {
		if got := len(markReported(doc, "r1", c.reported, c.isPause)) > 0; got != c.want {
			t.Errorf("markReported(%q, isPause=%t) marks = %t, want %t", c.reported, c.isPause, got, c.want)
		}
	}
}
