package accesscmd

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
)

func TestACLLockout(t *testing.T) {
	anna := cibacl.Caller{User: "anna", Groups: []string{"ops"}}
	// document returns the part of a CIB that anna can read if filter is true. Her group has the given permission.
	document := func(enabled, permission string, filter bool) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="a" name="enable-acl" value="` + enabled + `"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/><acls><acl_role id="r"><acl_permission id="p" ` + permission + `/></acl_role>
<acl_group id="ops"><role id="r"/></acl_group></acls></configuration><status/></cib>`))
		if err == nil && filter {
			doc, err = cibacl.Readable(doc, option.Restricted(doc, &anna))
		}
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const all, readAll, nothing = `kind="write" xpath="/cib"`, `kind="read" xpath="/cib"`, `kind="deny" xpath="/cib"`
	aclsOnly := document("true", `kind="write" xpath="//acls"`, true)
	aclsLost := aclsOnly.Copy()
	aclsLost.Find("acls").FindElement(".//acl_permission").CreateAttr("kind", "read")
	for _, test := range []struct {
		name          string
		before, after *cib.Document
		want          string
	}{
		{"enabling without access", document("false", nothing, true), document("true", nothing, false), "see or change anything"},
		{"enabling with read access", document("false", readAll, true), document("true", readAll, false), "change or disable the ACLs"},
		{"enabling with write access", document("false", all, true), document("true", all, false), ""},
		{"editing disabled ACLs", document("false", all, true), document("false", nothing, false), ""},
		{"losing write access", document("true", all, true), document("true", readAll, false), "change or disable the ACLs"},
		{"no control before", document("true", readAll, true), document("true", readAll, false), ""},
		{"enable-acl is hidden", aclsOnly, aclsLost, "change or disable the ACLs"},
	} {
		got := ACLLockout(anna, test.before, test.after)
		if (len(got) > 0) != (test.want != "") || len(got) > 0 && !strings.Contains(got[0].Text, test.want) {
			t.Errorf("%s: ACLLockout() = %v, want a warning with %q", test.name, got, test.want)
		}
	}
}
