package txn

import (
	"errors"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

const aclDocument = `<cib validate-with="pacemaker-3.7" epoch="5" num_updates="0" admin_epoch="0" update-user="root">
  <configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o-acl" name="enable-acl" value="true"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="node1"/></nodes>
    <resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
        <instance_attributes id="a-ia"><nvpair id="a-p" name="passwd" value="secret"/></instance_attributes>
        <meta_attributes id="a-meta"><nvpair id="a-tr" name="target-role" value="Stopped"/></meta_attributes>
      </primitive>
      <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
    <acls>
      <acl_target id="tony"><role id="reader"/></acl_target>
      <acl_target id="amy"><role id="operator"/></acl_target>
      <acl_target id="bob"><role id="reader"/><role id="builder"/></acl_target>
      <acl_group id="ops"><role id="operator"/></acl_group>
      <acl_user id="old"><write id="o1" tag="nodes"/><role_ref id="past"/></acl_user>
      <acl_target id="mistyped"><role id="reader"/><role id="operator"/><role id="broken"/></acl_target>
      <acl_role id="reader"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="deny" xpath="//nvpair[@name='passwd']"/></acl_role>
      <acl_role id="operator"><acl_permission id="p3" kind="write" reference="a-meta"/><acl_permission id="p4" kind="read" object-type="nodes"/></acl_role>
      <acl_role id="builder"><acl_permission id="p5" kind="write" xpath="//resources"/><acl_permission id="p6" kind="write" object-type="primitive" attribute="type"/><acl_permission id="p7" kind="deny" xpath="//primitive[@id='b']"/></acl_role>
      <acl_role id="past"><read id="o2" ref="b"/></acl_role>
      <acl_role id="broken"><acl_permission id="p8" kind="deny" xpath="//nvpair[["/></acl_role>
    </acls>
  </configuration>
  <status/>
</cib>`

func aclDoc(t *testing.T) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(aclDocument))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// The expected results were checked against Pacemaker's cibadmin --query --user.
func TestReadable(t *testing.T) {
	for _, tc := range []struct {
		caller     cibacl.Caller
		has, hasnt []string
	}{
		{cibacl.Caller{User: "tony"}, []string{`name="target-role"`, "<instance_attributes", `id="b"`}, []string{"secret", "a-p"}},
		{cibacl.Caller{User: "amy"}, []string{`<primitive id="a">`, "a-tr", `uname="node1"`, `epoch="5"`},
			[]string{"secret", `id="b"`, "crm_config", "instance_attributes", "update-user", "Dummy"}},
		{cibacl.Caller{User: "carl", Groups: []string{"haclient", "ops"}}, []string{"a-tr"}, []string{"crm_config"}},
		{cibacl.Caller{User: "bob"}, []string{"a-tr", "enable-acl"}, []string{"secret", `<primitive id="b"`}},
		{cibacl.Caller{User: "old"}, []string{`<primitive id="b" class="ocf"`, "node1"}, []string{`id="a"`}},
	} {
		doc := aclDoc(t)
		seen, err := cibacl.Readable(doc, &tc.caller)
		if err != nil {
			t.Errorf("Readable(%v): %v", tc.caller, err)
			continue
		}
		text := string(seen.Bytes())
		for _, s := range tc.has {
			if !strings.Contains(text, s) {
				t.Errorf("%v does not see %s", tc.caller, s)
			}
		}
		for _, s := range tc.hasnt {
			if strings.Contains(text, s) {
				t.Errorf("%v sees %s", tc.caller, s)
			}
		}
		if !strings.Contains(string(doc.Bytes()), "secret") {
			t.Errorf("%v: Readable modified the original CIB", tc.caller)
		}
	}
	for _, user := range []string{"nobody", "mistyped"} {
		if _, err := cibacl.Readable(aclDoc(t), &cibacl.Caller{User: user}); !errors.Is(err, cibacl.ErrDenied) {
			t.Errorf("Readable(%s) = %v, want cibacl.ErrDenied", user, err)
		}
	}
	open := aclDoc(t)
	if seen, err := cibacl.Readable(open, nil); err != nil || seen != open {
		t.Errorf("Readable(nil) did not return the CIB itself; error: %v", err)
	}
}

// The expected results were checked against Pacemaker's cibadmin --user.
func TestApply_EnforcesACLs(t *testing.T) {
	modify := func(xml string) cib.Op { return cib.Op{Kind: cib.Modify, XML: "<resources>" + xml + "</resources>"} }
	create := func(path, xml string) cib.Op { return cib.Op{Kind: cib.Create, Path: path, XML: xml} }
	remove := func(path string) cib.Op { return cib.Op{Kind: cib.Delete, Path: path} }
	for _, tc := range []struct {
		user string
		op   cib.Op
		ok   bool
	}{
		{"mistyped", remove("//nvpair[@id='a-tr']"), false},
		{"tony", modify(`<primitive id="b" type="x"/>`), false},
		{"amy", modify(`<primitive id="a"><meta_attributes id="a-meta"><nvpair id="a-tr" value="Started"/></meta_attributes></primitive>`), true},
		{"amy", create("//meta_attributes", `<nvpair id="a-x" name="is-managed" value="false"/>`), true},
		{"amy", create("//resources", `<primitive id="c" class="ocf" type="x"/>`), false},
		{"amy", remove("//nvpair[@id='a-tr']"), true},
		{"amy", remove("//primitive[@id='a']"), false},
		{"bob", remove("//primitive[@id='a']"), true},
		{"bob", remove("//nvpair[@id='a-p']"), false},
		{"bob", remove("//primitive[@id='b']"), false},
		{"bob", create("//resources", `<group id="g"><primitive id="c" class="ocf" type="x"/></group>`), true},
		{"bob", create("//resources", `<primitive id="c" class="ocf" type="x"><instance_attributes id="i"><nvpair id="n" `+
			`name="passwd" value="mine"/></instance_attributes></primitive>`), false},
		{"bob", modify(`<primitive id="a"><instance_attributes id="a-ia"><nvpair id="a-p" value="mine"/></instance_attributes></primitive>`), false},
		{"bob", modify(`<primitive id="a"><instance_attributes id="a-ia"><nvpair id="a-q" name="fake" value="x"/></instance_attributes></primitive>`), true},
		{"bob", create("//constraints", `<rsc_location id="c" rsc="a" node="node1" score="5"/>`), false},
		{"bob", remove("//acl_role[@id='reader']"), false},
		{"nobody", modify(`<primitive id="b" type="x"/>`), false},
	} {
		_, err := Apply(aclDoc(t), Request{As: &cibacl.Caller{User: tc.user}, Ops: []cib.Op{tc.op}}, "now")
		if tc.ok && err != nil || !tc.ok && !errors.Is(err, cibacl.ErrDenied) {
			t.Errorf("%s: Apply(%s %s %s) = %v, want allowed = %t", tc.user, tc.op.Kind, tc.op.Path, tc.op.XML, err, tc.ok)
		}
	}
}

// A user who can read only part of the CIB can submit a patch that is based on that part.
func TestApply_PatchBasedOnReadablePart(t *testing.T) {
	doc := aclDoc(t)
	c := cibacl.Caller{User: "amy"}
	seen, err := cibacl.Readable(doc, &c)
	if err != nil {
		t.Fatal(err)
	}
	edited := seen.Copy()
	found, err := edited.XPath("//nvpair[@id='a-tr']")
	if err != nil || len(found) != 1 {
		t.Fatalf("XPath() = %v, %v; want one element", found, err)
	}
	found[0].CreateAttr("value", "Started")
	patch := cib.Op{Kind: cib.Patch, XML: string(cib.Print(cib.Diff(seen, edited)))}
	next, err := Apply(doc, Request{As: &c, Base: seen.Base(), Ops: []cib.Op{patch}}, "now")
	if err != nil {
		t.Fatal(err)
	}
	if text := string(next.Bytes()); !strings.Contains(text, `value="Started"`) || !strings.Contains(text, "secret") {
		t.Error("the change is missing, or it removed elements that the user cannot read:\n", text)
	}
}
