package sched_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/sched"
)

// BenchmarkSchedule schedules 16 nodes and 200 resources that use parameters, meta-attributes, templates, and defaults
// with rules.
func BenchmarkSchedule(b *testing.B) {
	var nodes, states, resources strings.Builder
	for i := range 16 {
		fmt.Fprintf(&nodes, `<node id="%d" uname="n%[1]d"/>`, i)
		fmt.Fprintf(&states, `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"/>`, i)
	}
	resources.WriteString(`<template id="t" class="ocf" provider="heartbeat" type="IPaddr2"><operations><op id="t-m" ` +
		`name="monitor" interval="10s"/></operations></template>`)
	for i := range 200 {
		fmt.Fprintf(&resources, `<primitive id="r%d" template="t"><instance_attributes id="r%[1]d-i"><nvpair id="r%[1]d-ip" name="ip" value="10.0.0.%[1]d"/>`+
			`<nvpair id="r%[1]d-nic" name="nic" value="eth0"/></instance_attributes><meta_attributes id="r%[1]d-m"><nvpair `+
			`id="r%[1]d-p" name="priority" value="%[1]d"/>`+
			`</meta_attributes></primitive>`, i)
	}
	doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o"><nvpair ` +
		`id="o1" name="stonith-enabled" value="false"/>` +
		`</cluster_property_set></crm_config><rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="1"/></meta_attributes>` +
		`<meta_attributes id="e"><rule id="e1"><rsc_expression id="e2" type="pgsql"/></rule><nvpair id="e3" ` +
		`name="resource-stickiness" value="9"/></meta_attributes></rsc_defaults><nodes>` +
		nodes.String() + `</nodes><resources>` + resources.String() + `</resources><constraints/></configuration><status>` + states.String() + `</status></cib>`))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := sched.Schedule(doc, sched.Options{Now: 1780000000}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkNodeLost schedules the recovery after one of 64 nodes is lost. Ten times as many resources should take at
// most twelve times as long.
func BenchmarkNodeLost(b *testing.B) {
	for _, resources := range []int{500, 5000} {
		doc, err := cib.Parse([]byte(clusterWithLostNode(64, resources)))
		if err != nil {
			b.Fatal(err)
		}
		doc.Share() // as in a running cluster
		b.Run(fmt.Sprint(resources), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r, err := sched.Schedule(doc, sched.Options{Now: 1780000000})
				if err != nil {
					b.Fatal(err)
				}
				if n := len(r.Graph.Synapses); n < resources/64 || n > resources/8 {
					b.Fatalf("%d actions for the loss of one node", n)
				}
			}
		})
	}
}

// clusterWithLostNode returns a CIB with fencing enabled, in which all resources are running and the first node is
// lost. A fifth of the resources are in groups of four. Some of the others are colocated with and ordered after their
// predecessor.
func clusterWithLostNode(nodes, resources int) string {
	rnd := rand.New(rand.NewPCG(1, 2))
	var members, list, constraints, status strings.Builder
	histories := make([]strings.Builder, nodes)
	running := func(id string, on int) string {
		params := []value.Attr{{Name: "state", Value: "/run/" + id}}
		recurring := append(params, value.Attr{Name: "CRM_meta_timeout", Value: "20000"})
		fmt.Fprintf(&histories[on], `<lrm_resource id="%s" class="ocf" provider="pacemaker" type="Dummy">`+
			`<lrm_rsc_op id="%[1]s_last_0" operation="start" operation_key="%[1]s_start_0" transition-key="1:1:0:a" `+
			`transition-magic="0:0;1:1:0:a" call-id="1" rc-code="0" op-status="0" interval="0" op-digest="%[2]s"/>`+
			`<lrm_rsc_op id="%[1]s_monitor_10000" operation="monitor" operation_key="%[1]s_monitor_10000" `+
			`transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="2" rc-code="0" op-status="0" interval="10000" `+
			`op-digest="%[3]s"/>`+
			`</lrm_resource>`, id, digest.Operation(params, 0), digest.Operation(recurring, 10000))
		return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy"><instance_attributes `+
			`id="%[1]s-i"><nvpair id="%[1]s-s" name="state" value="/run/%[1]s"/>`+
			`</instance_attributes><operations><op id="%[1]s-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`, id)
	}
	where := make([]int, resources)
	for i := range resources {
		id := fmt.Sprintf("r%d", i)
		where[i] = i / 4 % nodes
		switch group := i%20 < 4; {
		case group && i%4 == 0:
			fmt.Fprintf(&list, `<group id="g%d">%s`, i, running(id, where[i]))
		case group && i%4 == 3:
			list.WriteString(running(id, where[i]) + `</group>`)
		case !group && i%20 > 4 && rnd.IntN(5) == 0:
			where[i] = where[i-1]
			fmt.Fprintf(&constraints, `<rsc_colocation id="c%d" rsc="r%[1]d" with-rsc="r%[2]d" score="INFINITY"/><rsc_order `+
				`id="o%[1]d" first="r%[2]d" then="r%[1]d"/>`, i, i-1)
			fallthrough
		default:
			list.WriteString(running(id, where[i]))
		}
	}
	for i := range nodes {
		state := `in_ccm="true" crmd="online" join="member" expected="member"`
		if i == 0 {
			state = `in_ccm="false" crmd="offline" join="down" expected="member"`
		}
		fmt.Fprintf(&members, `<node id="%d" uname="n%[1]d"/>`, i+1)
		fmt.Fprintf(&status, `<node_state id="%d" uname="n%[1]d" %s><lrm id="%[1]d"><lrm_resources>%[3]s</lrm_resources>`+
			`</lrm></node_state>`, i+1, state, histories[i].String())
	}
	return `<cib have-quorum="1" dc-uuid="2"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" ` +
		`name="enable-startup-probes" value="false"/></cluster_property_set></crm_config>` +
		`<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>` +
		`<nodes>` + members.String() + `</nodes><resources>` + list.String() + `<primitive id="f" class="stonith" type="fence_x"/></resources><constraints>` +
		constraints.String() + `</constraints></configuration><status>` + status.String() + `</status></cib>`
}

// BenchmarkClones schedules the first start of clones that have one instance on each of many nodes. Doubling the nodes
// quadruples the number of scores to compute.
func BenchmarkClones(b *testing.B) {
	dummy := func(id string) string {
		return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Stateful"><operations><op id="%[1]s-m" `+
			`name="monitor" interval="10s"/></operations></primitive>`, id)
	}
	for _, c := range []struct{ name, meta, inside string }{
		{"group", "interleave", `<group id="g">` + dummy("a") + dummy("b") + dummy("c") + dummy("d") + `</group>`},
		{"promotable", "promotable", dummy("a")},
		{"notified", "notify", dummy("a")},
	} {
		for _, nodes := range []int{100, 200} {
			var members, states strings.Builder
			for i := 1; i <= nodes; i++ {
				fmt.Fprintf(&members, `<node id="%d" uname="n%[1]d"/>`, i)
				fmt.Fprintf(&states, `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"/>`, i)
			}
			clone := func(id string) string {
				return fmt.Sprintf(`<clone id="%s"><meta_attributes id="%[1]s-m"><nvpair id="%[1]s-n" name="%s" value="true"/></meta_attributes>`, id, c.meta)
			}
			doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o"><nvpair ` +
				`id="o1" name="stonith-enabled" value="false"/>` +
				`</cluster_property_set></crm_config><nodes>` + members.String() + `</nodes><resources>` + clone("x") + c.inside +
				`</clone>` + clone("y") + dummy("z") + `</clone></resources>` +
				`<constraints><rsc_order id="xy" first="x" then="y"/><rsc_colocation id="yx" rsc="y" with-rsc="x" score="INFINITY"/></constraints></configuration>` +
				`<status>` + states.String() + `</status></cib>`))
			if err != nil {
				b.Fatal(err)
			}
			b.Run(fmt.Sprintf("%s/%d", c.name, nodes), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					r, err := sched.Schedule(doc, sched.Options{Now: 1780000000})
					if err != nil {
						b.Fatal(err)
					}
					starts := 0
					for _, s := range r.Graph.Synapses {
						if a := s.Actions[0]; a.Operation == "start" && a.Node != "" {
							starts++
						}
					}
					if starts != nodes*(1+strings.Count(c.inside, "<primitive")) {
						b.Fatalf("%d starts on %d nodes", starts, nodes)
					}
				}
			})
		}
	}
}
