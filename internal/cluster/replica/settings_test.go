package replica

import (
	"testing"

	"gpcs/internal/cib"
)

func TestSameSettings_AgreesWithFullComparison(t *testing.T) {
	const resources = `<resources><primitive id="a"/></resources>`
	sections := []string{
		``, resources, `<nodes/>` + resources, resources + `<nodes/>`, `<nodes/><resources><primitive id="b"/></resources>`,
		`<nodes><node id="1" uname="n1"/></nodes>` + resources, `<nodes><node id="r" type="remote"/></nodes>` + resources,
		`<crm_config><cluster_property_set id="s"><nvpair id="v" name="dc-version" value="1"/></cluster_property_set></crm_config>` + resources,
	}
	var docs []*cib.Document
	for _, text := range sections {
		doc, err := cib.Parse([]byte(`<cib epoch="1" num_updates="0" admin_epoch="0"><configuration>` + text + `</configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		docs = append(docs, doc)
	}
	for i, a := range docs {
		for j, b := range docs {
			if got, want := sameSettings(a, b), settingsOf(a).equal(settingsOf(b)); got != want {
				t.Errorf("sameSettings(%s, %s) = %t, want %t", sections[i], sections[j], got, want)
			}
		}
	}
}
