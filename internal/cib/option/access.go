package option

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

// AccessControl reports whether ACLs are enabled (enable-acl). A property set with a rule can enable them, but cannot
// disable them.
func AccessControl(doc *cib.Document) bool {
	r := NewReader(doc)
	for _, holds := range []bool{false, true} {
		if r.ClusterOptions(func(*cib.Element) bool { return holds }).Flag("enable-acl") {
			return true
		}
	}
	return false
}

// Restricted returns c if the ACLs of doc apply to that user, and nil if the user has full access. The users root and
// hacluster and a nil caller always have full access. Everyone has full access if ACLs are disabled. See the chapter on
// ACLs in Pacemaker Explained.
func Restricted(doc *cib.Document, c *cibacl.Caller) *cibacl.Caller {
	if c == nil || c.User == "root" || c.User == "hacluster" || !AccessControl(doc) {
		return nil
	}
	return c
}
