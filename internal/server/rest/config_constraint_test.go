package rest

import (
	"encoding/json"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestCreationRequest(t *testing.T) {
	const rule = `<rule id="r" score="5"><expression id="e" attribute="x" operation="eq" value="1"/></rule>`
	for constraint, want := range map[string]string{
		`<rsc_location id="c" rsc-pattern="a.*" node="n" score="5"/>`: `{"command":"constraint.location.create",` +
			`"params":{"constraint_id":"c","node":"n","resource_id":"regexp%a.*","score":"5"}}`,
		`<rsc_location id="c" rsc="a">` + rule + `</rsc_location>`: `{"command":"constraint.location.create_with_rule",` +
			`"params":{"constraint_id":"c","resource_id":"a","rule":"x eq 1","score":"5"}}`,
		`<rsc_colocation id="c" rsc="a" with-rsc="b" node-attribute="site"/>`: `{"command":"constraint.colocation.create",` +
			`"params":{"constraint_id":"c","options":{"node-attribute":"site"},"resource_id":"a","score":"0","with_resource_id":"b"}}`,
		`<rsc_order id="c" first="a" first-action="stop" then="b" symmetrical="no"/>`: `{"command":"constraint.order.create","params":{"constraint_id":"c",` +
			`"first_action":"stop","first_resource_id":"a","options":{"symmetrical":"no"},"then_action":"stop","then_resource_id":"b"}}`,
		`<rsc_order id="c"><resource_set id="s" sequential="false"><resource_ref id="a"/></resource_set></rsc_order>`: `{"command":` +
			`"constraint.order.create_with_set","params":{"constraint_options":{"id":"c"},"resource_set_list":[{"ids":["a"],"options":{"sequential":"false"}}]}}`,

		`<rsc_location id="c" rsc="a" node="n" score="5" role="Promoted"/>`:                                                     "null",
		`<rsc_location id="c" rsc="a">` + rule + rule + `</rsc_location>`:                                                       "null",
		`<rsc_location id="c" rsc="a">` + strings.Replace(rule, `value=`, `value-source="param" value=`, 1) + `</rsc_location>`: "null",
		`<rsc_order id="c" first="a" then="b"><lifetime/></rsc_order>`:                                                          "null",
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><constraints>` + constraint + `</constraints></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		e := cib.Constraints(doc)[0]
		if got, _ := json.Marshal(creationRequest(e, strings.TrimPrefix(e.Tag, "rsc_"))); string(got) != want {
			t.Errorf("creationRequest(%s) = %s, want %s", constraint, got, want)
		}
	}
}
