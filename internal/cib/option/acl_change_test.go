package option

import (
	"errors"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
)

func TestApply_KeepACLs(t *testing.T) {
	const permission = `<acl_permission id="p" kind="deny" reference="db"/>`
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
		<crm_config><cluster_property_set id="o"><nvpair id="acl" name="enable-acl" value="false"/></cluster_property_set></crm_config>
		<nodes/><resources><primitive id="db" class="ocf" provider="a" type="b"/></resources><constraints/>
		<acls><acl_role id="r">` + permission + `</acl_role><acl_target id="amy"><role id="r"/></acl_target></acls>
		</configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	modify := func(parent, xml string) cib.Op { return cib.Op{Kind: cib.Modify, Path: parent, XML: xml} }
	remove := func(path string) cib.Op { return cib.Op{Kind: cib.Delete, Path: path} }
	for name, test := range map[string]struct {
		ops    []cib.Op
		denied bool
	}{
		"change a resource":                  {[]cib.Op{modify("//resources", `<primitive id="db" description="x"/>`)}, false},
		"respell enable-acl":                 {[]cib.Op{modify("//cluster_property_set", `<nvpair id="acl" value="no"/>`)}, false},
		"push the same CIB":                  {[]cib.Op{{Kind: cib.Replace, XML: string(doc.Bytes())}}, false},
		"delete a resource and its ACL":      {[]cib.Op{remove("//primitive"), remove("//acl_permission")}, false},
		"enable ACLs":                        {[]cib.Op{modify("//cluster_property_set", `<nvpair id="acl" value="true"/>`)}, true},
		"change a permission":                {[]cib.Op{modify("//acl_role", `<acl_permission id="p" kind="write"/>`)}, true},
		"add a user":                         {[]cib.Op{modify("", `<acls><acl_target id="bob"/></acls>`)}, true},
		"delete only the permission":         {[]cib.Op{remove("//acl_permission")}, true},
		"delete a resource and a whole role": {[]cib.Op{remove("//primitive"), remove("//acl_role"), remove("//role")}, true},
		"delete the section":                 {[]cib.Op{remove("//acls")}, true},
	} {
		request := txn.Request{As: &cibacl.Caller{User: "amy"}, Ops: test.ops}
		if _, err := Apply(doc, request, ""); err != nil {
			t.Errorf("%s: Apply() without KeepACLs = %v, want no error", name, err)
		}
		request.KeepACLs = true
		if _, err := Apply(doc, request, ""); errors.Is(err, cibacl.ErrDenied) != test.denied || !test.denied && err != nil {
			t.Errorf("%s: Apply() = %v, want denied = %t", name, err, test.denied)
		}
	}
}
