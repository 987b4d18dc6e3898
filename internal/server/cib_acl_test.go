package server

import (
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestChangeCIB_ACLsNeedGrantPermission(t *testing.T) {
	const (
		enable = `<crm_config><cluster_property_set id='s'><nvpair id='a' name='enable-acl' value='true'/></cluster_property_set></crm_config>`
		role   = `<configuration><acls><acl_role id='r'/></acls></configuration>`
		other  = `<crm_config><cluster_property_set id='s'/></crm_config>`
	)
	n := newAccessNode(t)
	for _, c := range []struct{ user, xml, want string }{
		{"writer", enable, "denied"}, {"writer", role, "denied"}, {"writer", other, "admitted"}, {"admin", enable, "admitted"}, {"admin", role, "admitted"},
	} {
		n.submitted = nil
		w := n.do(testCaller{cookie: n.tokens[c.user]}, "POST", api.PathChange, `{"keep_acls":false,"ops":[{"kind":"modify","xml":"`+c.xml+`"}]}`)
		switch got := verdict(w); {
		case got != c.want:
			t.Errorf("%s by %s: %s (%s), want %s", c.xml, c.user, got, w.Body, c.want)
		case got == "denied" && (len(n.submitted) > 0 || !strings.Contains(w.Body.String(), "grant")):
			t.Errorf("%s by %s: %s after %d submissions, want a refusal that names the permission", c.xml, c.user, w.Body, len(n.submitted))
		case got == "admitted" && (len(n.submitted) != 1 || n.submitted[0].KeepACLs != (c.user == "writer")):
			t.Errorf("%s by %s was submitted as %+v, want KeepACLs only without the grant permission", c.xml, c.user, n.submitted)
		}
	}
}
