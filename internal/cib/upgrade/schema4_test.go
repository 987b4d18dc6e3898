package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

// The upgrade removes unsupported constructs and their dependents, preserves the meaning of converted ones, and
// produces a valid schema 4.0 CIB.
func TestUpgradeTo4(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.10" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="p"><nvpair id="p-1" name="stonith-action" value="poweroff"/><nvpair id="p-2" name="remove-after-stop" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="one" type="ping"/></nodes>
<resources><primitive id="old" class="nagios" type="x"><meta_attributes id="m"><nvpair id="m-1" name="k" value="v"/></meta_attributes></primitive>
<primitive id="A" class="ocf" provider="p" type="D"><meta_attributes id-ref="m"/></primitive>
<bundle id="box"><rkt image="i"/><primitive id="inner" class="ocf" provider="p" type="D"/></bundle></resources>
<constraints><rsc_location id="on-old" rsc="old" node="one" score="1"/><rsc_location id="on-inner" rsc="inner" node="one" score="1"/>
<rsc_location id="two" rsc="A"><!-- both --><rule id="r1" score="1"><expression id="e1" attribute="a" operation="defined"/></rule>
<rule id="r2" score="2"><expression id="e2" attribute="b" operation="defined"/></rule></rsc_location>
<rsc_order id="limited" first="A" then="box"><lifetime><rule id="r3"><date_expression id="e3" operation="lt" end="2030-01-01"/></rule></lifetime></rsc_order></constraints>
<acls><acl_role id="role"><acl_permission id="a1" kind="read" reference="two"/><acl_permission id="a2" kind="read" reference="old"/></acl_role></acls>
</configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	UpgradeSchema(doc)
	checkUpgraded(t, doc, []string{
		`validate-with="pacemaker-4.0"`, `name="stonith-action" value="off"`, `uname="one" type="member"`, `<meta_attributes id="m">`,
		`<rsc_location id="pcmk__3_10_upgrade-two-1" rsc="A">`, `<rsc_location id="pcmk__3_10_upgrade-two-2" rsc="A">`,
		`<rsc_location id="pcmk__3_10_upgrade-ping-node-ban-one" rsc-pattern=".*" node="one" score="-INFINITY" resource-discovery="never"/>`,
		`xpath="//*[@id = 'pcmk__3_10_upgrade-two-1' or @id = 'pcmk__3_10_upgrade-two-2']"`, `<acl_permission id="a2" kind="read" xpath="/*[false()]"/>`,
	}, []string{"remove-after-stop", "nagios", "box", "inner", "limited", "lifetime", "id-ref", "both"})
}

// If a CIB is already valid under schema 4.0, only validate-with changes. Even the order of its sets is preserved.
func TestUpgradeSchema_KeepsValidCIBUnchanged(t *testing.T) {
	const text = `<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/>
<resources><group id="g"><meta_attributes id="m"/><primitive id="A" class="ocf" provider="p" type="D"/></group></resources><constraints/></configuration><status/></cib>`
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	want := doc.Copy()
	want.Root().CreateAttr("validate-with", "pacemaker-4.0")
	if UpgradeSchema(doc); string(doc.Bytes()) != string(want.Bytes()) {
		t.Errorf("got:\n%s\nwant:\n%s", doc.Bytes(), want.Bytes())
	}
}

func cibWith(schema, properties, nodes, resources, constraints, rest string) string {
	return `<cib validate-with="pacemaker-` + schema + `" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config>` +
		`<cluster_property_set id="p">` + properties + `</cluster_property_set></crm_config><nodes>` + nodes + `</nodes><resources>` +
		`<primitive id="A" class="ocf" provider="p" type="D"/>` + resources + `</resources><constraints>` + constraints +
		`</constraints>` + rest + `</configuration><status/></cib>`
}

// Each obsolete construct must be rewritten even if it is the only one in the CIB, and even if an older gpcs has
// already labelled the CIB as schema 4.0.
func TestUpgradeSchema_RewritesEachOldForm(t *testing.T) {
	const (
		rule     = `<rule id="r1" score="5" role="Promoted"><expression id="e1" attribute="a" operation="defined"/></rule>`
		lifetime = `<lifetime><rule id="r2"><date_expression id="e2" operation="lt" end="2030-01-01"/></rule></lifetime>`
		location = `<rsc_location id="l" rsc="A">`
	)
	for _, test := range []struct{ name, properties, nodes, resources, constraints, rest, want, warning string }{
		{name: "two rules", constraints: location + rule + strings.ReplaceAll(rule, "1", "2") + `</rsc_location>`, want: `upgrade-l-2`},
		{name: "location lifetime", constraints: location + rule + lifetime + `</rsc_location>`, want: `boolean-op="and" score="5" role="Promoted"`},
		{name: "order lifetime", constraints: `<rsc_order id="o" first="A" then="A">` + lifetime + `</rsc_order>`, warning: "lifetime of constraint 'o'"},
		{name: "moon", constraints: location + `<rule id="r" score="1"><date_expression id="e" operation="date_spec">` +
			`<date_spec id="d" moon="4"/></date_expression></rule></rsc_location>`, warning: "moon phase"},
		{name: "upstart", resources: `<primitive id="u" class="upstart" type="x"/>`, rest: `<tags><tag id="t"><obj_ref id="u"/></tag></tags>`,
			want: `<tags/>`, warning: "primitive 'u' (class=upstart)"},
		{name: "ping node", nodes: `<node id="1" uname="n" type="ping"/>`, want: `ping-node-ban-n`},
		{name: "level 10", rest: `<fencing-topology><fencing-level id="f" target="n" index="10" devices="A"/></fencing-topology>`, warning: "(index=10)"},
		{name: "no value", properties: `<nvpair id="v" name="batch-limit"/>`, warning: "nvpair 'v'"},
		{name: "renaming reference", properties: `<nvpair id="v" name="a" value="1"/><nvpair id-ref="v" name="b"/>`, want: `name="b" value="1"`},
		{name: "poweroff", properties: `<nvpair id="v" name="stonith-action" value="poweroff"/>`, want: `value="off"`},
		{name: "restart-type", rest: `<rsc_defaults><meta_attributes id="m"><nvpair id="v" name="restart-type" value="restart"/></meta_attributes></rsc_defaults>`,
			warning: "(name=restart-type)"},
	} {
		for _, schema := range []string{"3.9", "4.0"} {
			doc, err := cib.Parse([]byte(cibWith(schema, test.properties, test.nodes, test.resources, test.constraints, test.rest)))
			if err != nil {
				t.Fatal(err)
			}
			if invalid := doc.Violations() != nil; invalid != (schema == "4.0") || Obstacles(doc) != nil {
				t.Errorf("%s in schema %s: Faults() = %v, Obstacles() = %v; want faults only in 4.0, and no obstacles", test.name, schema, doc.Violations(), Obstacles(doc))
			}
			warnings := UpgradeSchema(doc)
			if doc.Violations() != nil || !strings.Contains(string(doc.Bytes()), test.want) {
				t.Errorf("%s in schema %s: result = %s with faults %v, want a valid CIB with %s", test.name, schema, doc.Bytes(), doc.Violations(), test.want)
			}
			if (len(warnings) == 0) != (test.warning == "") || !strings.Contains(fmt.Sprint(warnings), test.warning) {
				t.Errorf("%s in schema %s: warnings = %v, want %q", test.name, schema, warnings, test.warning)
			}
		}
	}
}
