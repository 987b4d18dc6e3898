package option

import (
	"testing"

	"gpcs/internal/cib/cibacl"
)

// A set with lower precedence cannot disable ACLs, regardless of its position. A set with a rule can only enable them.
func TestRestricted(t *testing.T) {
	on, off := pair("1", "enable-acl", "true"), pair("2", "enable-acl", "false")
	for _, c := range []struct {
		name, config, user string
		want               bool
	}{
		{"on", set("a", "", on), "amy", true},
		{"off", set("a", "", off), "amy", false},
		{"not set", "", "amy", false},
		{"root", set("a", "", on), "root", false},
		{"hacluster", set("a", "", on), "hacluster", false},
		{"off in a set before the cluster's own", set("mine", "", off) + set("cib-bootstrap-options", "", on), "amy", true},
		{"off in a set of a lower score", set("a", ` score="5"`, on) + set("b", "", off), "amy", true},
		{"on in a set with a rule", set("a", ` score="5"`, until2001+on) + set("b", "", off), "amy", true},
		{"off in a set with a rule", set("a", ` score="5"`, until2001+off) + set("b", "", on), "amy", true},
	} {
		if got := Restricted(doc(t, c.config), &cibacl.Caller{User: c.user}) != nil; got != c.want {
			t.Errorf("%s: restricted = %v, want %v", c.name, got, c.want)
		}
	}
}
