package cib

import (
	"strings"
	"testing"
)

// cibOf returns the text of a CIB with the given schema, resources and constraints.
func cibOf(schema, resources, constraints string) string {
	return `<cib validate-with="` + schema + `" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes/>
<resources>` + resources + `</resources>
<constraints>` + constraints + `</constraints>
</configuration><status/></cib>`
}

const dummy = `<primitive id="d" class="ocf" provider="p" type="Dummy"/>`

func TestValidate_ReportsLineAndElement(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"valid", cibOf("pacemaker-3.9", dummy, ""), ""},
		{"unchecked", cibOf("none", "<bogus/>", ""), ""},
		{"second required section", cibOf("pacemaker-3.9", "</resources><resources>", ""), "allowed only once in <configuration>"},
		{"unknown schema", cibOf("pacemaker-9.0", dummy, ""), "line 1: element cib: unknown schema 'pacemaker-9.0'"},
		{"element", cibOf("pacemaker-3.9", `<primitive id="d" class="ocf" provider="p" type="D"><bogus/></primitive>`, ""),
			"line 3: element bogus (id d): not allowed in <primitive>"},
		{"attribute", cibOf("pacemaker-3.9", dummy, `<rsc_location id="l" rsc="d" node="n" score="1" foo="1"/>`),
			"line 4: element rsc_location (id l): unknown attribute foo"},
		{"missing attribute", cibOf("pacemaker-3.9", `<primitive id="d"/>`, ""), "line 3: element primitive (id d): requires either the attributes class and type"},
		{"provider", cibOf("pacemaker-3.9", `<primitive id="d" class="ocf" type="D"/>`, ""), "line 3: element primitive (id d): provider is required for class ocf"},
		{"score", cibOf("pacemaker-3.9", dummy, `<rsc_location id="l" rsc="d" node="n" score="many"/>`), "score is 'many', which is not a score"},
		{"action", cibOf("pacemaker-3.9", dummy, `<rsc_order id="o" first="d" then="d" first-action="break"/>`),
			"first-action is 'break', use start, promote, demote, stop"},
		{"dangling", cibOf("pacemaker-3.9", dummy, `<rsc_location id="l" rsc="gone" node="n" score="1"/>`), "rsc refers to 'gone'"},
		{"twice", cibOf("pacemaker-3.9", dummy+"\n"+dummy, ""), "line 4: element primitive (id d): the id 'd' is already used"},
		{"empty group", cibOf("pacemaker-3.9", `<group id="g"/>`, ""), "line 3: element group (id g): missing child element <primitive>"},
		{"two in a clone", cibOf("pacemaker-3.9", `<clone id="c">`+dummy+strings.Replace(dummy, `"d"`, `"e"`, 1)+`</clone>`, ""), "allowed only once in <clone>"},
		{"master in schema 1.0", cibOf("pacemaker-1.0", `<master id="m">`+dummy+`</master>`, ""), ""},
		{"master in schema 4.0", cibOf("pacemaker-4.0", `<master id="m">`+dummy+`</master>`, ""), "element master (id m): not allowed in <resources>"},
		{"new role name in an old schema",
			cibOf("pacemaker-3.6", dummy, `<rsc_location id="l" rsc="d" role="Promoted" node="n" score="1"/>`),
			"role is 'Promoted', use Stopped, Started, Master, Slave"},
		{"no text", cibOf("pacemaker-3.9", dummy+"words", ""), `text is not allowed: "words"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			violations := Validate([]byte(c.text))
			switch {
			case c.want == "" && violations != nil:
				t.Errorf("Validate() = %v, want none", violations)
			case c.want != "" && (len(violations) == 0 || !strings.Contains(violations[0].String(), c.want)):
				t.Errorf("Validate() = %v, want %q", violations, c.want)
			}
		})
	}
}

func TestApply_ReplaceByPathProducesValidCIB(t *testing.T) {
	doc, err := Parse([]byte(cibOf("pacemaker-3.9", dummy, "")))
	if err != nil {
		t.Fatal(err)
	}
	op := Op{Kind: Replace, Path: "//primitive[@id='d']", XML: `<primitive id="d" class="ocf" provider="p" type="Other"/>`}
	next, err := ApplyBatch(doc, Batch{Ops: []Op{op}}, "")
	if err != nil {
		t.Fatal(err)
	}
	if violations := Validate(next.Bytes()); violations != nil {
		t.Errorf("schema violations %v in\n%s", violations, next.Bytes())
	}
}
