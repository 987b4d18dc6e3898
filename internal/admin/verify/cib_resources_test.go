package verify

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestVerifyCIB_ReportsIgnoredResourceSettings(t *testing.T) {
	primitive := func(content string) string {
		return `<primitive id="r" class="ocf" provider="heartbeat" type="Dummy">` + content + `</primitive>`
	}
	withOps := func(ops ...string) string {
		var b strings.Builder
		for i, op := range ops {
			fmt.Fprintf(&b, `<op id="o%d" %s/>`, i, op)
		}
		return primitive("<operations>" + b.String() + "</operations>")
	}
	meta := func(name, value string) string {
		return fmt.Sprintf(`<meta_attributes id="m-%s"><nvpair id="%[1]s" name="%[1]s" value="%s"/></meta_attributes>`, name, value)
	}
	clone := func(content string) string { return `<clone id="c">` + content + `</clone>` }
	const (
		monitor = `name="monitor" interval="10s"`
		running = `<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
			<lrm_resource id="r" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="r_last_0" operation="start" interval="0"
			call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state>`
	)
	for _, test := range []struct {
		name, resources, status string
		want                    string // part of the first line; empty if the CIB is valid
	}{
		{"same interval in another unit", withOps(monitor, `name="monitor" interval="10000ms" role="Stopped"`), "", "o1 is duplicate of o0"},
		{"duplicate in a clone", clone(withOps(monitor, monitor)), "", "o1 is duplicate of o0"},
		{"different intervals", withOps(monitor, `name="monitor" interval="11s"`), "", ""},
		{"two start operations", withOps(`name="start" interval="0"`, `name="start" interval="0s"`), "", ""},
		{"recurring start", withOps(`name="start" interval="5s"`), "", "start action cannot be recurring"},
		{"stop after a failed stop", withOps(`name="stop" interval="0" on-fail="stop"`), running, "'stop' is not allowed for stop"},
		{"demote without a role", withOps(monitor + ` on-fail="demote"`), running, "'demote' is not allowed"},
		{"demote for the promoted role", withOps(monitor + ` role="Promoted" on-fail="demote"`), running, ""},
		{"fence without fencing", withOps(monitor + ` on-fail="fence"`), running, "when fencing is disabled"},
		{"on-fail without a status", withOps(monitor + ` on-fail="fence"`), "", ""},
		{"unknown role", primitive(meta("target-role", "Running")), "", "'Running' is not valid"},
		{"promoted primitive", primitive(meta("target-role", "Promoted")), "", "only makes sense for promotable clones"},
		{"promoted clone", clone(meta("promotable", "true") + meta("target-role", "Master") + primitive("")), "", ""},
		{"unknown requirement", primitive(meta("requires", "power")), "", "to 'quorum' because 'power' is not valid"},
		{"anonymous instances on one node", clone(meta("globally-unique", "false") + meta("clone-node-max", "2") + primitive("")), "", "clone-node-max of 2"},
		{"unique instances on one node", clone(meta("clone-node-max", "2") + primitive("")), "", ""},
		{"bundle without a network", `<bundle id="b"><podman image="i"/>` + primitive("") + `</bundle>`, "", "Cannot control r inside b"},
		{"bundle with a control port", `<bundle id="b"><podman image="i" replicas="4" replicas-per-host="1"/><network control-port="3122"/>` +
			primitive("") + `</bundle>`, "", ""},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config><cluster_property_set id="s">
			<nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
			<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>%s</resources><constraints/></configuration>
			<status>%s</status></cib>`, test.resources, test.status))
		if err != nil {
			t.Fatal(err)
		}
		got := CIB(doc)
		switch {
		case test.want == "" && got != nil:
			t.Errorf("%s: VerifyCIB() = %q, want no errors", test.name, got)
		case test.want != "" && (got == nil || !strings.Contains(got[0], test.want) || slices.Contains(got[1:], got[0])):
			t.Errorf("%s: VerifyCIB() = %q, want one line with %q", test.name, got, test.want)
		}
	}
}
