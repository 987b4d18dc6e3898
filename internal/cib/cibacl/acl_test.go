package cibacl

import (
	"reflect"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func mustParse(t *testing.T, text string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestRolesAndTargets(t *testing.T) {
	doc := mustParse(t, `<cib><configuration>
    <acls>
      <acl_group id="ops" name="operators"><role id="ro"/></acl_group>
      <acl_role id="ro" description="d">
        <acl_permission id="ro-1" kind="read" xpath=""/><acl_permission id="ro-2" kind="deny" object-type="nvpair" attribute="value"/>
        <acl_permission id="ro-3" kind="write" reference="db"/>
      </acl_role>
      <acl_target id="alice"/>
    </acls>
</configuration></cib>`)
	targets := []Target{{"ops", "operators", true, []string{"ro"}}, {"alice", "alice", false, []string{}}}
	if got := Targets(doc); !reflect.DeepEqual(got, targets) {
		t.Errorf("Targets = %v, want %v", got, targets)
	}
	set := func(text string) cib.Optional { return cib.Optional{Text: text, Present: true} }
	roles := []Role{{"ro", "d", []Permission{
		{ID: "ro-1", Kind: "read", XPath: set("")},
		{ID: "ro-2", Kind: "deny", ObjectType: set("nvpair"), Attribute: "value"},
		{ID: "ro-3", Kind: "write", Reference: set("db")},
	}}}
	if got := Roles(doc); !reflect.DeepEqual(got, roles) {
		t.Errorf("Roles = %v, want %v", got, roles)
	}
}

func TestRolesAndTargets_MissingSection(t *testing.T) {
	doc := mustParse(t, `<cib/>`)
	if roles, targets := Roles(doc), Targets(doc); roles != nil || targets != nil || len(doc.Root().Child) > 0 {
		t.Errorf("Roles = %v, Targets = %v, CIB = %s; want none, and an unchanged CIB", roles, targets, doc.Bytes())
	}
}

func TestShowAccess(t *testing.T) {
	doc := mustParse(t, `<cib epoch="1"><configuration><nodes/><resources/><acls><acl_role id="r">`+
		`<acl_permission id="1" kind="read" xpath="/cib"/><acl_permission id="2" kind="write" xpath="//resources"/>`+
		`<acl_permission id="3" kind="deny" xpath="//acls"/></acl_role><acl_target id="tony"><role id="r"/></acl_target></acls></configuration></cib>`)
	for style, want := range map[string]string{
		"text":      "    <nodes/>\n    \n    vvv---[ WRITABLE ]---vvv\n    <resources/>\n    \n    vvv---[ ~DENIED~ ]---vvv\n    <acls>\n",
		"color":     "    \x1b[34m<nodes/>\x1b[0m\n    \x1b[32m<resources/>\x1b[0m\n    \x1b[31m<acls>\n",
		"namespace": "    <nodes/>\n    <pcmk-access-writable:resources/>\n    <pcmk-access-denied:acls>\n",
	} {
		if got := string(ShowAccess(doc, doc.Root(), Caller{User: "tony"}, style)); !strings.Contains(got, want) {
			t.Errorf("ShowAccess(%s) =\n%s\nwant it to contain %q", style, got, want)
		}
	}
}
