package history

import (
	"slices"
	"testing"

	"gpcs/internal/cib"
)

// Differences are described in pcs terms, without XML markup or paths.
func TestCompare_DescribesDifferencesWithoutXML(t *testing.T) {
	const (
		device = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-i"><nvpair id="ip-i-ip" name="ip" value="%s"/>` +
			`<nvpair id="ip-i-password" name="password" value="geheim"/></instance_attributes><meta_attributes id="ip-m"><nvpair ` +
			`id="ip-m-p" name="priority" value="1"/></meta_attributes>` +
			`<operations><op id="ip-monitor-10s" name="monitor" interval="10s"/></operations></primitive>`
		ip = `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-i"><nvpair ` +
			`id="ip-i-ip" name="ip" value="10.0.0.1"/></instance_attributes>`
	)
	resources := func(text string) string { return `<resources>` + text + `</resources>` }
	for _, c := range []struct {
		name, was, is string
		want          []string
	}{
		{"a resource", resources(""), resources(device),
			[]string{"+   resource ip (ocf:heartbeat:IPaddr2)", "+     ip=%s", "+     password=******", "+     meta priority=1",
				"+     op monitor interval=10s"}},
		{"an option", resources(ip + `</primitive>`),
			resources(`<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-i"><nvpair ` +
				`id="ip-i-ip" name="ip" value="10.0.0.2"/></instance_attributes></primitive>`),
			[]string{"-   resource ip: ip=10.0.0.1", "+   resource ip: ip=10.0.0.2"}},
		{"a meta attribute in a group", resources(`<group id="g">` + ip + `</primitive></group>`),
			resources(`<group id="g">` + ip +
				`<meta_attributes id="ip-m"><nvpair id="ip-m-t" name="target-role" value="Stopped"/></meta_attributes></primitive></group>`),
			[]string{"+   resource ip: meta target-role=Stopped"}},
		{"an operation", resources(ip + `<operations><op id="o" name="monitor" interval="9s" timeout="1s"/></operations></primitive>`),
			resources(ip + `<operations><op id="o" name="monitor" interval="9s" timeout="2s"/></operations></primitive>`),
			[]string{"-   resource ip, op o: timeout=1s", "+   resource ip, op o: timeout=2s"}},
		{"a property", `<crm_config><cluster_property_set id="b"/></crm_config>`,
			`<crm_config><cluster_property_set id="b"><nvpair id="b-stonith-enabled" name="stonith-enabled" value="true"/>` +
				`</cluster_property_set></crm_config>`, []string{"+   property stonith-enabled=true"}},
		{"a default", `<rsc_defaults/>`, `<rsc_defaults><meta_attributes id="d"><nvpair id="d-s" name="resource-stickiness" ` +
			`value="1"/></meta_attributes></rsc_defaults>`,
			[]string{"+   resource default resource-stickiness=1"}},
		{"a node's attribute", `<nodes><node id="1" uname="n1"/></nodes>`,
			`<nodes><node id="1" uname="n1"><instance_attributes id="nodes-1"><nvpair id="s" name="standby" value="on"/>` +
				`</instance_attributes></node></nodes>`,
			[]string{"+   node 1: standby=on"}},
		{"a constraint with a rule", `<constraints/>`,
			`<constraints><rsc_location id="l" rsc="ip"><rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" ` +
				`operation="eq" value="n1"/></rule></rsc_location></constraints>`,
			[]string{"+   location l rsc=ip", "+     rule r score=-INFINITY", "+       expression e attribute=#uname operation=eq value=n1"}},
		{"a text of two lines", `<tags/>`, "<tags><tag id=\"t\" description=\"a&#xA;+ b\"/></tags>", []string{`+   tag t description="a\n+ b"`}},
	} {
		var docs [2]*cib.Document
		for i, text := range []string{c.was, c.is} {
			doc, err := cib.Parse([]byte(`<cib epoch="1"><configuration>` + text + `</configuration></cib>`))
			if err != nil {
				t.Fatal(err)
			}
			docs[i] = doc
		}
		if got := Compare(docs[0], docs[1], nil); !slices.Equal(got, c.want) {
			t.Errorf("%s:\n%q, want\n%q", c.name, got, c.want)
		}
	}
}
