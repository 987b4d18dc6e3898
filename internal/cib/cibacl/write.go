package cibacl

import (
	"fmt"
	"slices"

	"gpcs/internal/cib"
)

// CheckWrite returns an error that wraps ErrDenied and names the element if c may not make the changes between
// the CIBs before and after. It uses the ACLs in before. A created element must be writable in after. A changed or
// deleted element must be writable in before. The descendants of a deleted element are not checked.
func CheckWrite(before, after *cib.Document, c Caller) error {
	rules := accessRules(before, c)
	w := writeChecker{before: evaluateRules(before, rules), after: evaluateRules(after, rules)}
	return w.checkElement(before.Root(), after.Root(), accessUnset, accessUnset)
}

// writeChecker compares two CIBs. It holds the access levels of the elements before and after the change.
type writeChecker struct{ before, after map[*cib.Element]access }

func (w writeChecker) checkElement(old, new *cib.Element, oldInherited, newInherited access) error {
	oldOwn, newOwn := effectiveAccess(w.before[old], oldInherited), effectiveAccess(w.after[new], newInherited)
	if oldOwn != mayWrite && !sameOwnContent(old, new) {
		return deniedError("change", old)
	}
	oldChildren, newChildren := listChildren(old), listChildren(new)
	for _, k := range oldChildren.keys {
		if c := oldChildren.byKey[k]; newChildren.byKey[k] == nil && effectiveAccess(w.before[c], oldOwn) != mayWrite {
			return deniedError("delete", c)
		}
	}
	for _, k := range newChildren.keys {
		err := error(nil)
		if oldChild := oldChildren.byKey[k]; oldChild != nil {
			err = w.checkElement(oldChild, newChildren.byKey[k], oldOwn, newOwn)
		} else {
			err = w.checkCreated(newChildren.byKey[k], newOwn)
		}
		if err != nil {
			return err
		}
	}
	if oldOwn != mayWrite && !slices.Equal(oldChildren.sharedWith(newChildren), newChildren.sharedWith(oldChildren)) {
		return deniedError("reorder the children of", old)
	}
	return nil
}

// childKey identifies an element among its siblings. nth distinguishes siblings that have the same tag and ID.
type childKey struct {
	tag, id string
	nth     int
}

// childList holds the child elements of one parent, in order.
type childList struct {
	keys  []childKey
	byKey map[childKey]*cib.Element
}

func listChildren(parent *cib.Element) childList {
	c := childList{byKey: map[childKey]*cib.Element{}}
	for _, e := range parent.ChildElements() {
		k := childKey{tag: e.FullTag(), id: cib.ID(e)}
		for c.byKey[k] != nil {
			k.nth++
		}
		c.keys, c.byKey[k] = append(c.keys, k), e
	}
	return c
}

// sharedWith returns the keys of c that are also in others, in the order of c.
func (c childList) sharedWith(others childList) []childKey {
	return slices.DeleteFunc(slices.Clone(c.keys), func(k childKey) bool { return others.byKey[k] == nil })
}

func (w writeChecker) checkCreated(e *cib.Element, inherited access) error {
	own := effectiveAccess(w.after[e], inherited)
	if own != mayWrite && !(own == mayRead && isScaffolding(e)) {
		return deniedError("create", e)
	}
	for _, c := range e.ChildElements() {
		if err := w.checkCreated(c, own); err != nil {
			return err
		}
	}
	return nil
}

// isScaffolding reports whether e is only a container: it has no attribute other than id, and it is not part of the ACL
// section. As in Pacemaker, a user who may write the content of such an element may also create the element.
func isScaffolding(e *cib.Element) bool {
	for _, a := range e.Attr {
		if a.Key != "id" {
			return false
		}
	}
	for p := e.Parent(); p != nil; p = p.Parent() {
		if p.Tag == "acls" {
			return false
		}
	}
	return e.Tag != "acls"
}

func effectiveAccess(own, inherited access) access {
	if own != accessUnset {
		return own
	}
	return inherited
}

// sameOwnContent reports whether two elements have the same attributes and text, ignoring their child elements. It also
// ignores the attributes of <cib> that the DC maintains.
func sameOwnContent(a, b *cib.Element) bool {
	covers := func(a, b *cib.Element) bool {
		for _, at := range a.Attr {
			other := b.SelectAttr(at.FullKey())
			if (other == nil || other.Value != at.Value) && !(a.Tag == "cib" && cib.IsRuntimeAttr(at.Key)) {
				return false
			}
		}
		return true
	}
	return covers(a, b) && covers(b, a) && a.Text() == b.Text()
}

func deniedError(action string, e *cib.Element) error {
	id := e.SelectAttrValue("id", "")
	if id != "" {
		id = fmt.Sprintf(` id="%s"`, id)
	}
	return fmt.Errorf("%w: you may not %s <%s%s>", ErrDenied, action, e.Tag, id)
}

// Writable reports whether the ACLs let c change a resource and everything in it. If there is no such resource,
// it reports whether they let c change the whole configuration. It does not check whether ACLs are enabled.
func Writable(d *cib.Document, c Caller, resource string) bool {
	doc := d.Copy()
	target := cib.FindResource(doc, resource)
	if target == nil {
		target = doc.Configuration()
	}
	return writable(doc, c, target)
}

// SectionWritable is like Writable, but for a section of the configuration.
func SectionWritable(d *cib.Document, c Caller, section string) bool {
	doc := d.Copy()
	return writable(doc, c, doc.Section(section))
}

func writable(d *cib.Document, c Caller, target *cib.Element) bool {
	accesses := evaluateRules(d, accessRules(d, c))
	own := accessUnset
	for e := target; e != nil && own == accessUnset; e = e.Parent() {
		own = accesses[e]
	}
	return own == mayWrite && !slices.ContainsFunc(target.FindElements(".//*"), func(e *cib.Element) bool {
		return effectiveAccess(accesses[e], mayWrite) != mayWrite
	})
}
