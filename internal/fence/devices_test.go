package fence

import (
	"maps"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// cibWithRules has a device whose address depends on the site of the node that runs it, and whose user name differs in
// January 2026.
const cibWithRules = `<cib><configuration><nodes>
  <node id="1" uname="n1"><instance_attributes id="a1"><nvpair id="s1" name="site" value="north"/></instance_attributes></node>
  <node id="2" uname="n2"><instance_attributes id="a2"><nvpair id="s2" name="site" value="south"/></instance_attributes></node>
  <node id="3" uname="n3"/><node id="4" uname="n4"/></nodes>
 <resources><primitive id="d" class="stonith" type="fence_x">
  <instance_attributes id="i1" score="10"><rule id="r1" score="0"><expression id="e1" attribute="site" operation="eq" value="south"/></rule>
    <nvpair id="p1" name="ip" value="10.0.2.1"/><nvpair id="p2" name="pcmk_host_list" value="n3"/></instance_attributes>
  <instance_attributes id="i2" score="INFINITY"><rule id="r2" score="0"><date_expression id="e2" operation="in_range" start="2026-01-01" end="2026-02-01"/></rule>
    <nvpair id="p3" name="username" value="january"/></instance_attributes>
  <instance_attributes id="i3"><nvpair id="p4" name="ip" value="10.0.1.1"/><nvpair id="p5" name="username" value="always"/>
    <nvpair id="p6" name="pcmk_host_list" value="n1,n2,n3"/></instance_attributes>
  <instance_attributes id="i4" score="20"><rule id="r4" boolean-op="or"><expression id="e4" attribute="#uname" operation="eq" value="n4"/></rule>
    <nvpair id="p7" name="ip" value="10.0.9.1"/></instance_attributes>
 </primitive></resources></configuration>
 <status><node_state id="3" uname="n3"><transient_attributes id="3"><instance_attributes id="a3">
   <nvpair id="s3" name="site" value="south"/></instance_attributes></transient_attributes></node_state></status></cib>`

func TestDevices_RulesDependOnNodeAndTime(t *testing.T) {
	doc, err := cib.Parse([]byte(cibWithRules))
	if err != nil {
		t.Fatal(err)
	}
	january := time.Date(2026, 1, 15, 0, 0, 0, 0, time.UTC).Unix()
	for _, c := range []struct {
		node     string
		now      int64
		ip, user string
	}{
		{"", 0, "10.0.1.1", "always"},
		{"n1", 0, "10.0.1.1", "always"},
		{"n1", january, "10.0.1.1", "january"},
		{"n2", january, "10.0.2.1", "january"},
		{"n2", january + 40*86400, "10.0.2.1", "always"},
		{"n3", 0, "10.0.2.1", "always"}, // matched by a transient attribute
		{"n4", 0, "10.0.9.1", "always"},
	} {
		d := DevicesOf(doc, c.now).On(c.node)[0]
		if d.Params["ip"] != c.ip || d.Params["username"] != c.user {
			t.Errorf("parameters on %q at %d = %v, want ip %s and username %s", c.node, c.now, d.Params, c.ip, c.user)
		}
	}
	if !DevicesOf(doc, 0).HasRules || DevicesOf(parseConfig(t, "device d ip=h"), 0).HasRules {
		t.Error("want rules to be detected only in the configuration that has them")
	}
}

// A device can take its attributes from another device or from a template.
func TestDevices_ResolveTemplatesAndReferences(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><resources>
	 <template id="t" class="stonith" type="fence_x"><instance_attributes id="it"><nvpair id="p1" name="ip" value="10.0.0.1"/>
	   <nvpair id="p2" name="username" value="u"/></instance_attributes></template>
	 <primitive id="a" template="t"><instance_attributes id="ia"><nvpair id="p3" name="ip" value="10.0.0.2"/></instance_attributes></primitive>
	 <primitive id="b" class="stonith" type="fence_x"><instance_attributes id-ref="ia"/></primitive>
	 <primitive id="c" class="stonith" type="fence_x"><instance_attributes id="ic"><nvpair id-ref="p2"/><nvpair id-ref="p1" name="login"/></instance_attributes></primitive>
	</resources></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	want := []map[string]string{{"ip": "10.0.0.2", "username": "u"}, {"ip": "10.0.0.2"}, {"username": "u", "login": "10.0.0.1"}}
	for i, d := range DevicesOf(doc, 0).On("") {
		if !maps.Equal(d.Params, want[i]) {
			t.Errorf("parameters of %s = %v, want %v", d.ID, d.Params, want[i])
		}
	}
}

// Devices are resolved as in the scheduler. Parameters can come from the resource defaults or the group, and disabled
// monitors are ignored.
func TestDevices_InheritDefaultsAndGroupAttributes(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><resources>
	 <template id="t" class="stonith" type="fence_x"><operations><op id="o1" name="monitor" interval="60s"/></operations></template>
	 <group id="g"><instance_attributes id="ig"><nvpair id="p1" name="ip" value="10.0.0.1"/></instance_attributes>
	  <primitive id="a" class="stonith" type="fence_x"><operations><op id="o2" name="monitor" interval="5s" enabled="off"/><op id="o3" name="monitor" interval="90s"/></operations></primitive></group>
	 <primitive id="b" template="t"/></resources>
	 <rsc_defaults><instance_attributes id="id"><nvpair id="p2" name="username" value="u"/></instance_attributes></rsc_defaults></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	want := []Device{{ID: "a", Testable: true, Params: map[string]string{"ip": "10.0.0.1", "username": "u"}},
		{ID: "b", Testable: true, Params: map[string]string{"username": "u"}}}
	for i, d := range DevicesOf(doc, 0).On("") {
		if w := want[i]; d.ID != w.ID || d.Testable != w.Testable || !maps.Equal(d.Params, w.Params) {
			t.Errorf("device = %+v, want %+v", d, w)
		}
	}
}

// A job carries the parameters that the device has on the executor. A member is skipped if, with its parameters, the
// device cannot fence the target.
func TestPlan_UsesExecutorsParameters(t *testing.T) {
	doc, err := cib.Parse([]byte(cibWithRules))
	if err != nil {
		t.Fatal(err)
	}
	members := []Member{{2, "n2"}, {1, "n1"}}
	p := NewPlan(doc, Request{Target: "n3", Action: Off, TimeoutMS: 1000, Members: members})
	run, ok := p.Begin(time.Unix(0, 0))[0].(Run)
	if !ok || run.Node.Name != "n2" || run.Device.Params["ip"] != "10.0.2.1" {
		t.Errorf("first job = %+v, want it on n2 with ip 10.0.2.1", run)
	}
	next, ok := p.HandleReply(time.Unix(0, 0), run.Seq, Reply{Reason: "no"})[0].(Run)
	if !ok || next.Node.Name != "n1" || next.Device.Params["ip"] != "10.0.1.1" {
		t.Errorf("second job = %+v, want it on n1 with ip 10.0.1.1", next)
	}
	members = []Member{{2, "n2"}, {3, "n3"}}
	p = NewPlan(doc, Request{Target: "n1", Action: Off, TimeoutMS: 1000, Members: members})
	if e, ok := p.Begin(time.Unix(0, 0))[0].(Ended); !ok || e.OK {
		t.Errorf("Begin() = %+v, want a failure because no member's parameters list the target", e)
	}
}
