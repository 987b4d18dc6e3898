package acl

import (
	"testing"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// API clients read the payload keys, so the keys must match pcs.
func TestReports_HavePcsPayloads(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.19.0")
	if out := append(CreateRole(doc, "r", "", nil), CreateTarget(doc, "acl_target", "amy", []string{"r"})...); out.Failed() {
		t.Fatal(out)
	}
	for want, got := range map[string]report.List{
		`{"id_description":"name"}`: edit.CheckID("", "name"),
		`{"id":"1a","id_description":"name","invalid_character":"1","is_first_char":true}`:  edit.CheckID("1a", "name"),
		`{"id":"a!","id_description":"name","invalid_character":"!","is_first_char":false}`: edit.CheckID("a!", "name"),
		`{"role_id":"r","target_id":"amy"}`:                                                 AssignRole(doc, "r", "acl_target", "amy"),
	} {
		if len(got) != 1 || got[0].PayloadJSON != want {
			t.Errorf("reports = %#v, want one with the payload %s", got, want)
		}
	}
}
