package compare

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"gpcs/test/compare/twin/sequence"
)

// example is a step in which the group "site" has moved from node1 to node2.
var example = Observation{
	CIB: `<cib epoch='7'><configuration><crm_config><cluster_property_set id='options'>` +
		`<nvpair id='version' name='dc-version' value='3.0.0'/><nvpair id='fencing' name='stonith-enabled' value='true'/>` +
		`</cluster_property_set></crm_config><nodes/><resources><group id='site'><primitive id='disk'/><primitive id='web'/></group>` +
		`</resources><constraints/></configuration><status><node_state id='2' uname='node2'><transient_attributes><instance_attributes>` +
		`<nvpair name='fail-count-web#monitor_3000' value='1'/><nvpair name='last-failure-web#monitor_3000' value='1700000000'/>` +
		`</instance_attributes></transient_attributes><lrm><lrm_resources><lrm_resource id='web'>` +
		`<lrm_rsc_op id='web_monitor_3000' operation='monitor' interval='3000' call-id='12'/>` +
		`</lrm_resource></lrm_resources></lrm></node_state></status></cib>`,
	Status: `<pacemaker-result><summary><current_dc name='node1' with_quorum='true'/></summary>` +
		`<nodes><node name='node1' online='true' standby='true'/><node name='node2' online='true'/></nodes>` +
		`<resources><group id='site'><resource id='web' role='Started' managed='true'><node name='node2'/></resource></group></resources>` +
		`<failures><failure op_key='web_monitor_3000' node='node2' exitcode='7'/></failures></pacemaker-result>`,
	Active: map[string]string{"disk@node2": "started", "web@node2": "started"},
	Calls: "node2 disk probe 7\nnode2 web probe 7\nnode1 web stop 0\nnode1 disk stop 0\n" +
		"node2 disk start 0 timeout=20000\nnode2 web start 0\nnode1 db notify 0 pre-start node1 node2\nnode2 db start 0\n",
	Fenced: []string{"node3"},
}

// edited returns a copy of o in which each pair of strings has been replaced. The strings refer to the JSON form.
func edited(t *testing.T, o Observation, pairs ...string) (changed Observation) {
	t.Helper()
	var buffer strings.Builder
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(o); err != nil {
		t.Fatal(err)
	}
	text := buffer.String()
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(text, pair[0]) {
			t.Fatalf("the observation does not contain %q", pair[0])
		}
		text = strings.Replace(text, pair[0], pair[1], 1)
	}
	if err := json.Unmarshal([]byte(text), &changed); err != nil {
		t.Fatal(err)
	}
	return changed
}

// compareSecondStep compares three steps that are the same except for the second observation of gpcs.
func compareSecondStep(t *testing.T, gpcs Observation, rules []Rule) Result {
	t.Helper()
	seq := sequence.Sequence{Steps: make([]sequence.Step, 3)}
	result, err := Sequence(seq, []Observation{example, example, example}, []Observation{example, gpcs, example}, rules)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestSequence_FindsPlantedDifferences(t *testing.T) {
	for _, test := range []struct {
		want     Aspect
		old, new string
	}{
		{ExitStatus, `"exit_status":0`, `"exit_status":1`},
		{Fenced, `["node3"]`, `["node3","node3"]`},
		{Fenced, `["node3"]`, `[]`},
		{Placement, `"web@node2"`, `"web@node1"`},
		{Placement, `"web@node2":"started"`, `"web@node2":"promoted"`},
		{Node, `standby='true'`, `standby='false'`},
		{Node, `with_quorum='true'`, `with_quorum='false'`},
		{Resource, `role='Started'`, `role='Promoted'`},
		{Failure, `exitcode='7'`, `exitcode='1'`},
		{Attribute, `value='1'`, `value='2'`},
		{Monitor, `interval='3000'`, `interval='0'`},
		{Configuration, `name='stonith-enabled' value='true'`, `name='stonith-enabled' value='false'`},
		{Configuration, `<constraints/>`, `<constraints><rsc_location id='ban'/></constraints>`},
		{Configuration, `<primitive id='disk'/><primitive id='web'/>`, `<primitive id='web'/><primitive id='disk'/>`},
		{Calls, `node2 web start 0\n`, `node2 web start 0\nnode2 web stop 0\nnode2 web start 0\n`},
		{Calls, `timeout=20000`, `timeout=30000`},
		{Probes, `node2 web probe 7\n`, ``},
		{Notifications, `pre-start node1 node2`, `pre-start node1`},
		{Order, `node1 web stop 0\nnode1 disk stop 0`, `node1 disk stop 0\nnode1 web stop 0`},
		{Order, `node1 disk stop 0\nnode2 disk start 0 timeout=20000`, `node2 disk start 0 timeout=20000\nnode1 disk stop 0`},
	} {
		result := compareSecondStep(t, edited(t, example, test.old, test.new), allRules)
		if result.Steps != 1 || !slices.ContainsFunc(result.Undocumented, func(d Difference) bool { return d.Aspect == test.want }) {
			t.Errorf("replacing %q with %q: result = %+v, want a difference in %s at step 1", test.old, test.new, result, test.want)
		}
	}
}

func TestSequence_IgnoresTimingAndVersions(t *testing.T) {
	gpcs := edited(t, example,
		`epoch='7'`, `epoch='9'`, `3.0.0`, `3.0.2-gpcs`, `1700000000`, `1700000099`, `call-id='12'`, `call-id='3'`,
		`current_dc name='node1'`, `current_dc name='node2'`, `pre-start node1 node2`, `pre-start node2 node1`,
		`node2 disk probe 7\nnode2 web probe 7`, `node2 web probe 7\nnode2 disk probe 7`)
	if result := compareSecondStep(t, gpcs, nil); result.Steps != 3 {
		t.Errorf("result = %+v, want 3 matching steps", result)
	}
}

func TestSequence_CountsAcceptedDifferences(t *testing.T) {
	acceptsExitStatus := func(_ *step, d Difference) bool { return d.Aspect == ExitStatus }
	gpcs := edited(t, example, `"exit_status":0`, `"exit_status":1`)

	result := compareSecondStep(t, gpcs, []Rule{{Name: "a", accepts: acceptsExitStatus}})
	if result.Steps != 3 || result.Accepted["a"] != 1 || result.EndedBy != "" {
		t.Errorf("result = %+v, want 3 steps, one of them accepted by rule a", result)
	}
	ending := []Rule{{Name: "a", accepts: acceptsExitStatus, endsComparison: true}}
	if result := compareSecondStep(t, gpcs, ending); result.Steps != 2 || result.EndedBy != "a" {
		t.Errorf("with a rule that ends the comparison: result = %+v, want 2 steps, ended by rule a", result)
	}
	result = compareSecondStep(t, edited(t, gpcs, `["node3"]`, `[]`), ending)
	if result.Steps != 1 || result.EndedBy != "" || len(result.Undocumented) != 1 {
		t.Errorf("with a second difference: result = %+v, want it to be undocumented at step 1", result)
	}
}
