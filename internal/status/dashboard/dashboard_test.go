package dashboard

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// inspect returns a cluster of n1 and n2. The resources in started are active on n1, and n2 is in standby.
func inspect(t *testing.T, property, resources string, started ...string) (*cib.Document, *decisions.Overview) {
	t.Helper()
	var history strings.Builder
	for _, id := range started {
		fmt.Fprintf(&history, `<lrm_resource id="%[1]s" class="ocf" provider="p" type="T"><lrm_rsc_op id="%[1]s_last_0" operation="start"
			call-id="1" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource>`, id)
	}
	name, value, _ := strings.Cut(property, "=")
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" epoch="1" admin_epoch="0" num_updates="0" have-quorum="1" dc-uuid="1">
		<configuration><crm_config><cluster_property_set id="p"><nvpair id="v" name=%q value=%q/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"/>
		<node id="2" uname="n2"><instance_attributes id="a"><nvpair id="s" name="standby" value="on"/></instance_attributes></node></nodes>
		<resources>%s</resources><constraints/></configuration><status>
		<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>%s</lrm_resources></lrm></node_state>
		<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`, name, value, resources, &history))
	if err != nil {
		t.Fatal(err)
	}
	overview, err := decisions.Inspect(doc, decisions.Context{}, time.Unix(1, 0))
	if err != nil {
		t.Fatal(err)
	}
	return doc, overview
}

func TestSummarize_CountsMembersInsteadOfGroups(t *testing.T) {
	primitive := func(id, inner string) string {
		return `<primitive id="` + id + `" class="ocf" provider="p" type="T">` + inner + `</primitive>`
	}
	meta := func(name, value string) string {
		return fmt.Sprintf(`<meta_attributes id="%[1]s"><nvpair id="%[1]s-v" name=%[1]q value=%q/></meta_attributes>`, name, value)
	}
	_, overview := inspect(t, "maintenance-mode=y", `<group id="g">`+primitive("a", "")+primitive("b", meta("target-role", "Stopped"))+`</group>`+
		`<clone id="db-clone">`+primitive("db", "")+meta("promotable", "y")+`</clone>`+
		`<clone id="cg-clone"><group id="cg">`+primitive("c", "")+primitive("d", "")+`</group></clone>`, "a", "db", "c", "d")
	d := Summarize(overview, api.FencingReadiness{})
	if want := (api.ResourceCounts{Total: 5, Started: 4, Disabled: 1, WithoutPrimary: 1}); d.Resources != want || !d.Maintenance {
		t.Errorf("Summarize() = %+v, want maintenance mode and %+v", d, want)
	}
	if n := d.Nodes["n2"]; n.Available {
		t.Errorf("node in standby = %+v, want it to be unavailable", n)
	}
	grid := Grid(overview)
	for id, want := range map[string]string{"g": "partial", "a": "", "db-clone": "unpromoted", "cg-clone": ""} {
		if got := grid[id]["n1"]; got.State != "started" || got.Detail != want || got.LacksPrimary != (id == "db-clone") {
			t.Errorf("cell of %s = %+v, want runs with the detail %q", id, got, want)
		}
	}
}

func TestGrid_FailoverNodeFollows(t *testing.T) {
	const resources = `<primitive id="ip" class="ocf" provider="p" type="T"/><primitive id="web" class="ocf" provider="p" type="T"/>`
	for banned, want := range map[string]string{"": "follows", "ip": "", "web": ""} {
		doc, _ := inspect(t, "stonith-enabled=false", resources, "ip", "web")
		constraints := `<rsc_location id="l" rsc="ip" node="n1" score="9"/><rsc_colocation id="c" rsc="web" with-rsc="ip" score="INFINITY"/>`
		if banned != "" {
			constraints += `<rsc_location id="b" rsc="` + banned + `" node="n2" score="-INFINITY"/>`
		}
		edit := strings.NewReplacer(`value="on"`, `value="off"`, "<constraints/>", "<constraints>"+constraints+"</constraints>")
		doc, err := cib.Parse([]byte(edit.Replace(string(doc.Bytes()))))
		if err != nil {
			t.Fatal(err)
		}
		overview, err := decisions.Inspect(doc, decisions.Context{}, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		if got := Grid(overview)["web"]["n2"]; got.State != "not-allowed" || got.Detail != want {
			t.Errorf("cell of web on n2 with a ban of %q = %+v, want not-allowed with the detail %q", banned, got, want)
		}
	}
}

func TestFencing(t *testing.T) {
	device := func(hosts string) string {
		return `<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="i">
			<nvpair id="h" name="pcmk_host_list" value="` + hosts + `"/></instance_attributes></primitive>`
	}
	for _, c := range []struct{ property, resources, want string }{
		{"stonith-enabled=n", device("n1 n2"), "disabled"},
		{"fencing-enabled=true", "", "unavailable"},
		{"fencing-enabled=true", device("n1"), "incomplete"},
		{"fencing-enabled=true", device("n1 n2"), "untested"},
	} {
		doc, overview := inspect(t, c.property, c.resources)
		if got := Fencing(doc, overview.Status, nil); got.State != c.want {
			t.Errorf("Fencing(%s, %s) = %+v, want %s", c.property, c.resources, got, c.want)
		}
	}
}
