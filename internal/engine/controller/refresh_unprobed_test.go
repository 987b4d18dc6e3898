package controller

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

func TestForget_KeepsActiveResourcesThatAreNotProbed(t *testing.T) {
	const (
		started  = `operation="start" rc-code="0" op-status="0"`
		never    = `<rsc_location id="l" rsc="g" node="n1" score="1" resource-discovery="never"/>`
		noProbes = `<cluster_property_set id="p"><nvpair id="v" name="enable-startup-probes" value="false"/></cluster_property_set>`
	)
	byRule := func(score string) string {
		return `<rsc_location id="l" rsc-pattern="." resource-discovery="never"><rule id="r" score="` + score + `"/></rsc_location>`
	}
	for _, tc := range []struct {
		name, properties, constraint, last string
		kept                               bool
	}{
		{"probed", "", "", started, false},
		{"discovery is off for its group", "", never, started, true},
		{"all probes are off", noProbes, "", started, true},
		{"start in flight", "", never, `operation="start" rc-code="193" op-status="-1"`, true},
		{"stopped", "", never, `operation="stop" rc-code="0" op-status="0"`, false},
		{"failed start", "", never, `operation="start" rc-code="1" op-status="0"`, false},
		{"discovery is off on another node", "", `<rsc_location id="l" rsc="a" node="n2" score="1" resource-discovery="never"/>`, started, false},
		{"discovery is off for another resource", "", `<rsc_location id="l" rsc="b" node="n1" score="1" resource-discovery="never"/>`, started, false},
		{"exclusive discovery", "", `<rsc_location id="l" rsc="a" node="n1" score="1" resource-discovery="exclusive"/>`, started, false},
		{"rule that allows nodes", "", byRule("0"), started, true},
		{"rule that bans nodes", "", byRule("-INFINITY"), started, false},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>%s</crm_config>
			<resources><group id="g"><primitive id="a"/></group><primitive id="b"/></resources><constraints>%s</constraints></configuration>
			<status><node_state id="1" uname="n1"><lrm><lrm_resources><lrm_resource id="a"><lrm_rsc_op id="a_last_0" %s/>
			<lrm_rsc_op id="a_last_failure_0" operation="monitor" rc-code="7"/><lrm_rsc_op id="a_monitor_10000" operation="monitor"/>
			<recovered_failure id="a_recovered_last_failure_0" operation="monitor" rc-code="7"/>
			</lrm_resource></lrm_resources></lrm></node_state></status></cib>`, tc.properties, tc.constraint, tc.last))
		if err != nil {
			t.Fatal(err)
		}
		_, ops, err := Forget(doc, 0, Refresh{Resource: "a"})
		if err == nil {
			doc, err = txn.Apply(doc, txn.Request{Ops: ops}, "")
		}
		if err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		var got, want []string
		for _, rsc := range cib.Histories(cib.NodeState(doc, "1")) {
			for _, op := range cib.OperationsWithRecovered(rsc) {
				got = append(got, cib.ID(op))
			}
		}
		if tc.kept {
			want = []string{"a_last_0"}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: history after a refresh = %q, want %q", tc.name, got, want)
		}
	}
}
