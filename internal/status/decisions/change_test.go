package decisions_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// twoNodeCIB returns an unfenced cluster in which n1 is online and n2 has the given state.
func twoNodeCIB(t *testing.T, resources, n2 string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>` + n2 + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestTally_StartForgetsWhatRanOnLostNode(t *testing.T) {
	before := settled(t, twoNodeCIB(t, `<primitive id="ip" class="ocf" provider="heartbeat" type="Dummy"/>`,
		`<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="ip" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start"
transition-key="3:1:0:a" transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>`))
	after := before.Copy()
	decisions.NodesStart([]string{"n2"})(after, now)
	if outlook, err := decisions.Change(before, after, now); err != nil || len(outlook.Steps) > 0 {
		t.Errorf("Change() = %+v, %v; want no steps", outlook, err)
	}
}

func TestChange_SaysThatAgentDecidesPromotion(t *testing.T) {
	for promotable, want := range map[string]bool{"true": true, "false": false} {
		after := twoNodeCIB(t, `<clone id="db-clone"><meta_attributes id="m"><nvpair id="p" name="promotable" value="`+promotable+`"/></meta_attributes>
<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`, "")
		outlook, err := decisions.Change(twoNodeCIB(t, "", ""), after, now)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.ContainsFunc(outlook.Changes, func(s string) bool { return strings.HasPrefix(s, "db-clone may then be promoted") }); got != want {
			t.Errorf("promotable=%s: changes = %q, want a sentence about promotion: %t", promotable, outlook.Changes, want)
		}
	}
}

func TestCleanup_DoesNotClaimThatUnmanagedResourceStops(t *testing.T) {
	const unmanaged = `<primitive id="ip" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="m"><nvpair id="p" name="is-managed" value="false"/></meta_attributes></primitive>`
	for name, result := range map[string]string{
		"found by a probe": `operation="monitor" transition-key="3:1:7:a" transition-magic="0:0;3:1:7:a" rc-code="0"`,
		"failed":           `operation="asyncmon" transition-key="3:1:0:a" transition-magic="0:1;3:1:0:a" rc-code="1"`,
	} {
		before := twoNodeCIB(t, unmanaged, `<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="2"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="ip_last_0" call-id="9" op-status="0" interval="0" `+result+`/></lrm_resource></lrm_resources></lrm></node_state>`)
		after := before.Copy()
		decisions.Cleanup("ip", "", true)(after, now)
		if stopped, err := (decisions.Forecaster{Now: now}).LeftStopped(before, settled(t, after)); err != nil || len(stopped) > 0 {
			t.Errorf("%s: LeftStopped() = %q, %v; want nothing", name, stopped, err)
		}
	}
}

// The group r37-group stays next to a resource that depends on it until that one has stopped.
func TestChange_SaysWhichStepsWaitForTheNextEvent(t *testing.T) {
	text, err := os.ReadFile("testdata/deferred-move.xml")
	if err != nil {
		t.Fatal(err)
	}
	before, err := cib.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]bool{"r34": true, "r65": false} {
		after := before.Copy()
		meta := cib.NewElement("meta_attributes", "id", "disabled")
		meta.AddChild(cib.NewElement("nvpair", "id", "disabled-role", "name", "target-role", "value", "Stopped"))
		cib.FindResource(after, id).InsertChildAt(0, meta)
		outlook, err := decisions.Change(before, after, now)
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(outlook.Changes, "The last steps for r38, r37"+decisions.DeferredText); got != want {
			t.Errorf("without %s, the changes are %q, want deferred steps: %t", id, outlook.Changes, want)
		}
	}
}
