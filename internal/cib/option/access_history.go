package option

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
)

// ReadableVersion returns the part of an earlier CIB that c may read. It returns old itself if the ACLs of the present
// CIB do not apply to c.
//
// An element is readable only if the ACLs of both old and present allow it. Resources that c cannot see in present are
// removed too, because deleting a resource also deletes the permissions that refer to it.
func ReadableVersion(old, present *cib.Document, c *cibacl.Caller) (*cib.Document, error) {
	if Restricted(present, c) == nil {
		return old, nil
	}
	visible, err := cibacl.Readable(present, c)
	if err != nil {
		return nil, err
	}
	versions := []*cib.Document{present}
	if Restricted(old, c) != nil {
		versions = append(versions, old)
	}
	out, err := cibacl.ReadableUnder(old, *c, versions...)
	if err != nil {
		return nil, err
	}
	exists := map[string]bool{}
	for _, r := range cib.Resources(visible) {
		exists[cib.ID(r)] = true
	}
	for _, r := range cib.Resources(out) {
		if !exists[cib.ID(r)] {
			r.Parent().RemoveChild(r)
		}
	}
	return out, nil
}
