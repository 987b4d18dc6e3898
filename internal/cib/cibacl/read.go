package cibacl

import (
	"gpcs/internal/cib"
)

// identityAttrs are the attributes of <cib> that a user needs in order to submit a change. They reveal nothing about
// the configuration.
var identityAttrs = map[string]bool{
	"admin_epoch": true, "epoch": true, "num_updates": true, "validate-with": true, "crm_feature_set": true,
}

// Readable returns a copy of d with only the elements that c may read. If c is nil, no ACLs apply and Readable
// returns d itself (see option.Restricted). An unreadable element that has a readable descendant keeps only its tag and
// ID. Readable returns ErrDenied if c may not read anything.
func Readable(d *cib.Document, c *Caller) (*cib.Document, error) {
	if c == nil {
		return d, nil
	}
	return ReadableUnder(d, *c, d)
}

// ReadableUnder returns a copy of d with only the elements that c may read under the ACLs of every CIB in withACLs.
// It returns ErrDenied if no element is left.
func ReadableUnder(d *cib.Document, c Caller, withACLs ...*cib.Document) (*cib.Document, error) {
	out := d.Copy()
	var evaluated []map[*cib.Element]access
	for _, source := range withACLs { // evaluate all rules first: a path may test an element that is then removed
		accesses := evaluateRules(out, accessRules(source, c))
		denyFailureOutputs(out, accesses)
		evaluated = append(evaluated, accesses)
	}
	for _, accesses := range evaluated {
		if !removeUnreadable(out.Root(), accessUnset, accesses) {
			return nil, ErrDenied
		}
	}
	return out, nil
}

// removeUnreadable removes the unreadable parts of e and reports whether anything is left. An element without an access
// level of its own inherits that of its parent.
func removeUnreadable(e *cib.Element, inherited access, accesses map[*cib.Element]access) bool {
	own := inherited
	if w := accesses[e]; w != accessUnset {
		own = w
	}
	keep := false
	for _, c := range e.ChildElements() {
		if removeUnreadable(c, own, accesses) {
			keep = true
		} else {
			e.RemoveChild(c)
		}
	}
	if own == mayRead || own == mayWrite {
		return true
	}
	if !keep {
		return false
	}
	for i := 0; i < len(e.Child); {
		if _, ok := e.Child[i].(*cib.Element); ok {
			i++
		} else {
			e.RemoveChildAt(i)
		}
	}
	kept := e.Attr[:0]
	for _, a := range e.Attr {
		if a.Key == "id" || e.Tag == "cib" && identityAttrs[a.Key] {
			kept = append(kept, a)
		}
	}
	e.Attr = kept
	return true
}
