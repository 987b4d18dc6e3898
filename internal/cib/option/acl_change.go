package option

import (
	"fmt"
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/filepaths"
	"gpcs/internal/cib/txn"
)

// ErrNeedsGrant is returned for a request with KeepACLs that would change the ACLs. It wraps cibacl.ErrDenied.
var ErrNeedsGrant = fmt.Errorf("%w: changing the ACLs or enable-acl requires the 'grant' permission", cibacl.ErrDenied)

// ErrNeedsFull is returned for a request with KeepFilePaths that would change those paths. It wraps cibacl.ErrDenied.
var ErrNeedsFull = fmt.Errorf("%w: changing which files belong to a resource requires the 'full' permission", cibacl.ErrDenied)

// Apply is like txn.Apply, but adds the access rules that depend on cluster options. It applies the ACLs to r.As only
// if enable-acl is true, and it enforces r.KeepACLs and r.KeepFilePaths.
func Apply(doc *cib.Document, r txn.Request, now string) (*cib.Document, error) {
	r.As = Restricted(doc, r.As)
	next, err := txn.Apply(doc, r, now)
	if err == nil && r.KeepACLs && changesACLs(doc, next) {
		return nil, ErrNeedsGrant
	}
	if err == nil && r.KeepFilePaths && !slices.Equal(filepaths.Read(doc), filepaths.Read(next)) {
		return nil, ErrNeedsFull
	}
	return next, err
}

// changesACLs reports whether two CIBs differ in their ACLs or in enable-acl. It ignores a permission that is
// removed together with the element that it refers to, because that is part of deleting a resource.
func changesACLs(before, after *cib.Document) bool {
	if AccessControl(before) != AccessControl(after) {
		return true
	}
	orphaned := func(e *cib.Element) bool {
		id := e.SelectAttrValue("reference", "")
		return e.Tag == "acl_permission" && id != "" && cib.ByID(before, id) != nil && cib.ByID(after, id) == nil
	}
	return !sameElements(aclEntries(before), aclEntries(after), orphaned)
}

// aclEntries returns the roles, users and groups of the ACL section that is in effect.
func aclEntries(doc *cib.Document) []*cib.Element {
	if acls := doc.Find("acls"); acls != nil {
		return acls.ChildElements()
	}
	return nil
}

// sameElements reports whether after has the same elements as before, apart from those that may be removed.
// Comments and the order of attributes do not matter.
func sameElements(before, after []*cib.Element, removable func(*cib.Element) bool) bool {
	for _, e := range before {
		if len(after) > 0 && e.FullTag() == after[0].FullTag() && maps.Equal(attributesOf(e), attributesOf(after[0])) &&
			sameElements(e.ChildElements(), after[0].ChildElements(), removable) {
			after = after[1:]
		} else if !removable(e) {
			return false
		}
	}
	return len(after) == 0
}

func attributesOf(e *cib.Element) map[string]string {
	attributes := map[string]string{}
	for _, a := range slices.Backward(e.Attr) { // if a name occurs twice, the first value applies
		attributes[a.FullKey()] = a.Value
	}
	return attributes
}
