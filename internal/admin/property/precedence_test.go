package property

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

func TestSet_ChangesTheValueThatTakesEffect(t *testing.T) {
	for _, attributes := range []string{`id="scored" score="9"`, `id="cib-bootstrap-options"`, `id="plain"`} {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config><cluster_property_set id="first"/>
<cluster_property_set ` + attributes + `><nvpair id="m" name="maintenance-mode" value="true"/></cluster_property_set>
<cluster_property_set id="last"><nvpair id="n" name="maintenance-mode" value="true"/></cluster_property_set>
</crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if reports := Set(doc, edit.Pairs{{Name: "maintenance-mode", Value: "false"}}, Options{}); reports.Failed() {
			t.Fatal(reports)
		}
		reader := option.NewReader(doc)
		values := reader.Values(doc.Find("crm_config"), cib.PropertySet, reader.At(0))
		if got := values.Get("maintenance-mode"); got != "false" {
			t.Errorf("with a second set %s: maintenance-mode = %q, want false", attributes, got)
		}
	}
}
