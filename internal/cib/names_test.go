package cib

import (
	"errors"
	"strings"
	"testing"
)

func TestResourceID_OnlyNewLongNamesAreRefused(t *testing.T) {
	longest := strings.Repeat("n", MaxResourceID)
	primitive := func(id string) string { return `<primitive id="` + id + `" class="ocf" provider="p" type="T"/>` }
	with := func(resources string) *Document {
		doc, err := Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>` +
			`<crm_config/><nodes/><resources>` + resources + `</resources><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	stored := primitive(longest + "old")
	for _, test := range []struct {
		name, added string
		refused     bool
	}{
		{"at the limit", primitive(longest), false},
		{"primitive", primitive(longest + "x"), true},
		{"group", `<group id="` + longest + `x">` + primitive("a") + `</group>`, true},
		{"clone member", `<clone id="c">` + primitive(longest+"x") + `</clone>`, true},
	} {
		if err := CheckChange(with(stored), with(stored+test.added)); (err != nil) != test.refused {
			t.Errorf("%s: Fit = %v, want refused = %v", test.name, err, test.refused)
		}
		_, err := ApplyBatch(with(stored), Batch{Ops: []Op{{Kind: Modify, XML: "<resources>" + test.added + "</resources>"}}}, "")
		if (err != nil) != test.refused || test.refused && !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: Apply = %v, want refused = %v", test.name, err, test.refused)
		}
	}
}
