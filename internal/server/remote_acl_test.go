package server

import (
	"net/url"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
)

func TestRemote_ACLForms(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	n.joinCluster()
	const added, removed = "Successfully added permission to role", "Successfully removed permission from role"
	for _, c := range []struct {
		path, form string
		failure    string // report code with which every request fails
		code       int
		body, last string
	}{
		{"add_acl_role", "name=r&description=d", "", 200, "Successfully added ACL role", "-- acl role create r description=d"},
		{"add_acl_role", "", "", 400, "Parameter 'name' is missing", ""},
		{"remove_acl_roles", "role-0=a&role-1=b", "", 200, "Successfully removed ACL roles", "--autodelete -- acl role delete b"},
		{"remove_acl_roles", "role-0=a&role-1=b", "X", 400, "Unable to remove role a: Error: no\nUnable to remove role b: Error: no\n",
			"--autodelete -- acl role delete b"},
		{"add_acl", "item=permission&role_id=r&type=read&xpath_id=id&query_id=db", "", 200, added, "-- acl permission add r read id db"},
		{"add_acl", "item=group&role_id=r&usergroup=ops", "", 200, added, "-- acl group create ops r"},
		{"add_acl", "item=user&role_id=r&usergroup=amy", "ID_ALREADY_EXISTS", 400, "Error: no\n", "-- acl role assign r to user amy"},
		{"add_acl", "item=user&role_id=r&usergroup=amy", "X", 400, "Error: no\n", "-- acl user create amy r"},
		{"add_acl", "item=other&role_id=r", "", 400, "Parameter 'item' is invalid", ""},
		{"remove_acl", "item=permission&acl_perm_id=p", "", 200, removed, "-- acl permission delete p"},
		{"remove_acl", "item=usergroup&role_id=r&usergroup_id=amy&item_type=user", "", 200, removed, "--autodelete -- acl role unassign r from user amy"},
		{"remove_acl", "item=other", "", 400, "Parameter 'item' is invalid", ""},
	} {
		form, err := url.ParseQuery(c.form)
		if err != nil {
			t.Fatal(err)
		}
		n.program.runs, n.program.result = nil, command.Result{}
		if c.failure != "" {
			n.program.result.Reports = report.List{report.NewError(c.failure, "no")}
		}
		code, body := n.request("POST", "/remote/"+c.path, form, n.token)
		if last := n.program.lastLine(); code != c.code || body != c.body || last != c.last {
			t.Errorf("%s %s = %d %q after %q, want %d %q after %q", c.path, c.form, code, body, last, c.code, c.body, c.last)
		}
	}
}
