package option

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

func TestReadableVersion(t *testing.T) {
	const (
		web      = `<primitive id="web"><instance_attributes id="i"><nvpair id="port" name="port" value="80"/></instance_attributes></primitive>`
		db       = `<primitive id="db"/>`
		denyDB   = `<acl_permission id="d" kind="deny" reference="db"/>`
		denyPort = `<acl_permission id="d" kind="deny" reference="port"/>`
	)
	version := func(enabled, resources, denial string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="e" name="enable-acl" value="` + enabled + `"/></cluster_property_set></crm_config><resources>` + resources + `</resources>
<acls><acl_target id="amy"><role id="r"/></acl_target><acl_role id="r"><acl_permission id="p" kind="read" xpath="/cib"/>` + denial +
			`</acl_role></acls></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	for _, c := range []struct {
		name         string
		old, present *cib.Document
		want         string
	}{
		{"nothing is denied", version("true", web+db, ""), version("true", web+db, ""), "web port db"},
		{"denied only now", version("false", web+db, ""), version("true", web+db, denyDB), "web port"},
		{"denied only then", version("true", web+db, denyPort), version("true", web+db, ""), "web db"},
		{"deleted together with its denial", version("true", web+db, denyDB), version("true", web, ""), "web port"},
		{"deleted, and older than its denial", version("false", web+db, ""), version("true", web, ""), "web port"},
		{"ACLs are disabled now", version("true", web+db, denyDB), version("false", web, ""), "web port db"},
	} {
		doc, err := ReadableVersion(c.old, c.present, &cibacl.Caller{User: "amy"})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		var visible []string
		for _, id := range []string{"web", "port", "db"} {
			if cib.ByID(doc, id) != nil {
				visible = append(visible, id)
			}
		}
		if got := strings.Join(visible, " "); got != c.want {
			t.Errorf("%s: visible elements = %q, want %q", c.name, got, c.want)
		}
	}
}
