package server

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

const configCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="1" epoch="5" num_updates="3"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="n1-a"><nvpair id="n1-r" name="rack" value="7"/></instance_attributes></node><node id="2" uname="n2"/></nodes>
<resources><template id="t" class="ocf" provider="heartbeat" type="apache"><operations><op id="t-m" name="monitor" interval="10s"/></operations></template>
<primitive id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="b-i"><nvpair id="b1" name="password" value="hunter2!"/>
<nvpair id="b2" name="pcmk_host_list" value="n1"/><nvpair id="b3" name="options" value="--with hunter2!"/></instance_attributes></primitive>
<clone id="c"><meta_attributes id="c-m"><nvpair id="c1" name="clone-max" value="2"/></meta_attributes><primitive id="web" template="t"><utilization id="w-u"><nvpair id="w1" name="cpu" value="2"/></utilization></primitive></clone>
<primitive id="a" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="b" class="ocf" provider="heartbeat" type="IPaddr2"/></resources>
<constraints><rsc_location id="l" rsc="a" node="n2" score="-INFINITY"/><rsc_location id="r" rsc="a"><rule id="r1" score="100"><expression id="r2" attribute="rack" operation="eq" value="7"/></rule></rsc_location>
<rsc_colocation id="k" rsc="a" with-rsc="c" score="INFINITY"/><rsc_order id="s"><resource_set id="s1"><resource_ref id="a"/><resource_ref id="b"/></resource_set></rsc_order>
<rsc_colocation id="ks" score="INFINITY"><resource_set id="ks1"><resource_ref id="a"/><resource_ref id="b"/></resource_set></rsc_colocation>
<rsc_ticket id="tk" rsc="b" ticket="site" loss-policy="stop"/></constraints>
<fencing-topology><fencing-level id="f1" target="n1" index="1" devices="bmc"/></fencing-topology>
<tags><tag id="mine"><obj_ref id="a"/><obj_ref id="b"/></tag></tags></configuration><status/></cib>`

func TestGetConfig_DescribesConfiguration(t *testing.T) {
	n := startSampleNode(t, false)
	doc, err := cib.Parse([]byte(configCIB))
	if err != nil {
		t.Fatal(err)
	}
	n.cluster.doc = doc
	if _, text := n.request("GET", api.PathConfig, nil, n.token); strings.Contains(text, "hunter2") {
		t.Errorf("the response contains a password: %s", text)
	}
	c := getJSON[api.Config](n, api.PathConfig, n.token)
	resource := func(id string) api.ConfigResource {
		return c.Resources[slices.IndexFunc(c.Resources, func(r api.ConfigResource) bool { return r.ID == id })]
	}
	if web := resource("web"); c.Version != "1.5" || web.Agent != "ocf:heartbeat:apache" || web.Parent != "c" ||
		web.Operations[0].Options[0] != (api.ConfigValue{Name: "interval", Value: "10s"}) ||
		web.Utilization[0].Value != "2" || resource("c").Kind != "clone" || resource("c").Meta[0].Value != "2" {
		t.Errorf("config = %+v, want version 1.5 and clone c of web with its template resolved", c)
	}
	if bmc := resource("bmc"); !bmc.Fences || !slices.Equal(bmc.Targets, []string{"n1"}) ||
		!slices.Contains(bmc.Parameters, api.ConfigValue{Name: "password", Secret: true}) {
		t.Errorf("bmc = %+v, want a fence device for n1 with a secret password", bmc)
	}
	if c.Nodes[0].Attributes[0].Name != "rack" || c.Levels[0].Devices[0] != "bmc" || len(c.Tags["mine"]) != 2 || c.Properties[0].Name != "stonith-enabled" {
		t.Errorf("config = %+v, want the node attribute, fencing level, tag and property", c)
	}
	for _, want := range []struct{ id, kind, text, resources, pairs string }{
		{"l", "location", "resource 'a' avoids node 'n2' with score INFINITY", "a", ""},
		{"r", "location", "resource 'a'; Rules: Rule: score=100; Expression: rack eq 7", "a", ""},
		{"k", "colocation", "resource 'a' with resource 'c'; score=INFINITY", "a c", ""},
		{"s", "order", "Set Constraint: Resource Set: Resources: 'a', 'b'", "a b", "a b"},
		{"ks", "colocation", "Set Constraint: score=INFINITY; Resource Set: Resources: 'a', 'b'", "a b", "b a"},
		{"tk", "ticket", "resource 'b' depends on ticket 'site'; loss-policy=stop", "b", ""},
	} {
		i := slices.IndexFunc(c.Constraints, func(c api.ConfigConstraint) bool { return c.ID == want.id })
		got, pairs := c.Constraints[i], ""
		for _, p := range got.Pairs {
			pairs += p[0] + " " + p[1]
		}
		if got.Kind != want.kind || got.Text != want.text || strings.Join(got.Resources, " ") != want.resources || pairs != want.pairs {
			t.Errorf("constraint %s = %+v, want %+v", want.id, got, want)
		}
	}
}

func TestGetConfig_AppliesACLs(t *testing.T) {
	n := startSampleNode(t, true)
	if _, text := n.request("GET", api.PathConfig, nil, n.login("amy")); strings.Contains(text, "hidden") || !strings.Contains(text, `"web"`) {
		t.Errorf("config for amy = %s, want web but not hidden", text)
	}
}

func TestGetAgents_ListsAndDescribes(t *testing.T) {
	n := startSampleNode(t, false)
	path := n.root.Join("/usr/lib/ocf/resource.d/own/fake")
	write(t, path, strings.Replace(fakeAgent, "</parameters>",
		`<parameter name="db_password"><content type="string" default="changeme"/></parameter></parameters>`, 1))
	if err := os.Chmod(path, 0o755); err != nil {
		t.Fatal(err)
	}
	if names := getJSON[[]string](n, api.PathAgents, n.token); !slices.Contains(names, "ocf:own:fake") ||
		slices.ContainsFunc(names, func(s string) bool { return strings.HasPrefix(s, "stonith:") }) {
		t.Errorf("resource agents = %q, want ocf:own:fake and no fence agents", names)
	}
	if names := getJSON[[]string](n, api.PathAgents+"?stonith=1", n.token); slices.ContainsFunc(names,
		func(s string) bool { return !strings.HasPrefix(s, "stonith:") }) {
		t.Errorf("fence agents = %q, want only stonith agents", names)
	}
	a := getJSON[api.Agent](n, "/api/gpcs/v1/agents/ocf%3Aown%3Afake", n.token)
	if len(a.Parameters) != 3 || a.Name != "ocf:own:fake" || a.Short != "Short" || !a.Parameters[0].Required || a.Parameters[1].Default != "24" ||
		!a.Parameters[2].Secret || a.Parameters[2].Default != "" {
		t.Errorf("agent = %+v, want three parameters and no default for the secret one", a)
	}
	for name, want := range map[string]int{"ocf:own:nope": http.StatusNotFound, "party": http.StatusBadRequest, "ocf:..:..%2F..%2Fx": http.StatusNotFound} {
		if code, text := n.request("GET", "/api/gpcs/v1/agents/"+name, nil, n.token); code != want {
			t.Errorf("GET agent %s = %d %s, want %d", name, code, text, want)
		}
	}
}
