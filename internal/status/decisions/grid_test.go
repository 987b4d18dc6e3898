package decisions_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// started returns the operation history of a running resource.
func started(id string) string {
	return `<lrm_resource id="` + id + `" class="ocf" provider="heartbeat" type="IPaddr2">` +
		`<lrm_rsc_op id="` + id + `_last_0" operation_key="` + id +
		`_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" ` +
		`op-status="0" interval="0"/>` +
		`</lrm_resource>`
}

// BenchmarkInspect measures Inspect on a cluster with 16 nodes and 200 running resources.
func BenchmarkInspect(b *testing.B) {
	var nodes, states, resources strings.Builder
	for i := range 16 {
		fmt.Fprintf(&nodes, `<node id="%d" uname="n%[1]d"/>`, i+1)
		fmt.Fprintf(&states, `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="%[1]d"><lrm_resources>`, i+1)
		for k := range 200 {
			if id := fmt.Sprintf("r%d", k); k%16 == i {
				states.WriteString(started(id))
			} else {
				fmt.Fprintf(&states, `<lrm_resource id="%s" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_monitor_0" `+
					`operation="monitor" transition-key="3:1:7:a" transition-magic="0:7;3:1:7:a" call-id="9" rc-code="7" op-status="0" interval="0"/></lrm_resource>`, id)
			}
		}
		states.WriteString("</lrm_resources></lrm></node_state>")
	}
	for i := range 200 {
		fmt.Fprintf(&resources, `<primitive id="r%d" class="ocf" provider="heartbeat" type="IPaddr2"><operations><op `+
			`id="r%[1]d-s" name="start" interval="0s"/></operations></primitive>`, i)
	}
	doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o"><nvpair ` +
		`id="o1" name="stonith-enabled" value="false"/>` +
		`</cluster_property_set></crm_config><nodes>` + nodes.String() + `</nodes><resources>` + resources.String() +
		`</resources><constraints/></configuration><status>` +
		states.String() + `</status></cib>`))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		g, err := decisions.Inspect(doc, withTrials, now)
		if err != nil {
			b.Fatal(err)
		}
		if g.Grid["r0"]["n1"].State != decisions.Runs || g.Grid["r0"]["n2"].State != decisions.CanRun || len(g.Findings) > 0 {
			b.Fatalf("row r0 = %v, problems = %v, want r0 running on n1, allowed on n2, and no problems", g.Grid["r0"], g.Findings)
		}
	}
}

// TestInspect compares the status grid and the problems of a two-node cluster with golden files.
func TestInspect(t *testing.T) {
	for _, c := range []struct {
		name, resources, constraints, options, onN1, standby string
		settle                                               bool
	}{
		{name: "running", resources: primitives, constraints: together, settle: true},
		{name: "failed-and-banned", resources: primitives, constraints: together + ban, onN1: failedOnN1},
		{name: "failed-and-standby", resources: primitives, onN1: failedOnN1, standby: "n2"},
		{name: "disabled", resources: disabledIP, constraints: together},
		{name: "group", resources: group, settle: true},
		{name: "group-failed", resources: group, constraints: ban, onN1: failedOnN1},
		{name: "group-member-failed", resources: group, constraints: ban,
			onN1: strings.Replace(failedHere("web", "heartbeat", "apache", "start", "0", "INFINITY", "port in use"), "<lrm_resources>",
				"<lrm_resources>"+started("ip"), 1)},
		{name: "clone", resources: clone, standby: "n2", settle: true},
		{name: "promoted", resources: promotable, settle: true},
		{name: "stop-failed", resources: primitives, onN1: stopFailed},
		{name: "maintenance", resources: primitives, options: `<nvpair id="o2" name="maintenance-mode" value="true"/>`},
		{name: "no-device", resources: primitives, options: `<nvpair id="o3" name="fencing-enabled" value="true"/>`},
		{name: "bundle", resources: bundle, settle: true},
		{name: "remote-lost", resources: onRemote, constraints: onlyFar,
			onN1: failedHere("far", "pacemaker", "remote", "start", "0", "1", "no connection to far port 3121: no answer")},
	} {
		t.Run(c.name, func(t *testing.T) {
			doc := cluster(t, c.resources, c.constraints, c.options, c.onN1, c.standby)
			if c.settle {
				settled(t, doc)
			}
			overview, err := decisions.Inspect(doc, withTrials, now)
			if err != nil {
				t.Fatal(err)
			}
			text := ""
			for _, id := range slices.Sorted(maps.Keys(overview.Grid)) {
				for _, node := range slices.Sorted(maps.Keys(overview.Grid[id])) {
					cell := overview.Grid[id][node]
					text += strings.TrimSuffix(fmt.Sprintf("%s on %s: %s (%s)", id, node, cell.State, cell.Why), " ()") + "\n"
				}
			}
			for _, p := range overview.Findings {
				text += fmt.Sprintf("! %s\n  %s\n  %s: %s\n", p.Statement(), p.Fix, p.Severity.ProblemName(), p.Summary)
			}
			golden(t, "look-"+c.name, text)
		})
	}
}

// A resource that fails on a node in maintenance mode stays active there and on a second node. Only the first node's
// cell shows the failure.
func TestInspect_FailureShownOnlyOnFailedNode(t *testing.T) {
	op := func(node, task, rc string) string {
		return `<node_state id="` + node + `" uname="n` + node + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="` + node +
			`"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op id="ip_last" ` +
			`operation_key="ip_` + task + `_0" operation="` + task +
			`" transition-key="3:1:0:a" transition-magic="0:` + rc + `;3:1:0:a" call-id="9" rc-code="` + rc +
			`" op-status="0" interval="0" last-rc-change="1699999000"/></lrm_resource></lrm_resources></lrm></node_state>`
	}
	doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o"><nvpair ` +
		`id="o1" name="stonith-enabled" value="false"/>` +
		`</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"><instance_attributes ` +
		`id="m"><nvpair id="m1" name="maintenance" value="true"/>` +
		`</instance_attributes></node></nodes><resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>` +
		`</resources><constraints/></configuration><status>` +
		op("1", "start", "0") + op("2", "asyncmon", "1") + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	overview, err := decisions.Inspect(doc, withTrials, now)
	if err != nil {
		t.Fatal(err)
	}
	if here, there := overview.Grid["ip"]["n1"], overview.Grid["ip"]["n2"]; here.State != decisions.Runs || there.State != decisions.Failed {
		t.Errorf("cells = %+v on n1 and %+v on n2, want running and failed", here, there)
	}
}
