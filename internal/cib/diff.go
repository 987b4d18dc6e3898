package cib

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"
)

// key identifies an element among its siblings by tag and ID.
type key struct{ tag, id string }

func keyOf(e *Element) key { return key{e.FullTag(), ID(e)} }

// is reports whether e has the tag and ID of k.
func (k key) is(e *Element) bool { return ID(e) == k.id && e.FullTag() == k.tag }

func lookup(parent *Element, k key) *Element {
	for _, t := range parent.Child {
		if c, ok := t.(*Element); ok && k.is(c) {
			return c
		}
	}
	return nil
}

func (k key) step() string {
	if k.id == "" {
		return k.tag
	}
	return fmt.Sprintf("%s[@id='%s']", k.tag, k.id)
}

// Diff returns the changes from old to new as a Pacemaker <diff format="2">. If the CIBs are equal, the diff has no
// <change> elements. It ignores an element that differs only in the order of its attributes.
func Diff(old, new *Document) *Element { return differ{old: old, new: new}.run() }

// ExactDiff is like Diff, but includes every change in the order of attributes. Patching old with it gives a CIB that has
// the same digest as new.
func ExactDiff(old, new *Document) *Element { return differ{old: old, new: new, isExact: true}.run() }

// emptyDiff returns a diff that contains only the source and target versions.
func emptyDiff(old, new *Document) *Element {
	diff := NewElement("diff", "format", "2")
	version := diff.CreateElement("version")
	for _, v := range []struct {
		tag string
		doc *Document
	}{{"source", old}, {"target", new}} {
		w := v.doc.Version()
		e := version.CreateElement(v.tag)
		e.CreateAttr("admin_epoch", strconv.FormatInt(w.AdminEpoch, 10))
		e.CreateAttr("epoch", strconv.FormatInt(w.Epoch, 10))
		e.CreateAttr("num_updates", strconv.FormatInt(w.NumUpdates, 10))
	}
	return diff
}

// DiffEmpty reports whether a diff contains no changes.
func DiffEmpty(diff *Element) bool { return diff.SelectElement("change") == nil }

// differ builds the diff between two CIBs.
type differ struct {
	old, new *Document
	isExact  bool // the order of attributes matters
	diff     *Element
}

func (d differ) run() *Element {
	d.diff = emptyDiff(d.old, d.new)
	d.element("/cib", "", d.old.Root(), d.new.Root())
	return d.diff
}

// same reports whether the diff needs no change to turn a into b.
func (d differ) same(a, b etree.Token) bool {
	if a == b {
		return true
	}
	x, isElement := a.(*Element)
	if !isElement || !d.isExact {
		return sameToken(a, b)
	}
	y, isElement := b.(*Element)
	return isElement && x.Space == y.Space && x.Tag == y.Tag && d.sameAttrs(x, y) && slices.EqualFunc(x.Child, y.Child, d.same)
}

// sameAttrs is like same, but compares only the attributes of two elements.
func (d differ) sameAttrs(a, b *Element) bool {
	if !d.isExact {
		return len(a.Attr) == len(b.Attr) && sameAttrs(a, b)
	}
	return slices.EqualFunc(a.Attr, b.Attr, func(x, y Attr) bool {
		return x.Space == y.Space && x.Key == y.Key && x.Value == y.Value
	})
}

// element appends the changes between two elements that have the same key. node is the ID of the enclosing node_state,
// if any.
func (d differ) element(path, node string, old, new *Element) {
	if new.Tag == "node_state" {
		node = ID(new)
	}
	diff := d.diff
	if !d.sameAttrs(old, new) {
		diffAttrs(diff, path, old, new)
	}
	if changed, ok := d.changedInPlace(finder{parent: old, doc: d.old, node: node}, finder{parent: new, doc: d.new, node: node}); ok {
		for _, i := range changed {
			c := new.Child[i].(*Element)
			d.element(path+"/"+keyOf(c).step(), node, old.Child[i].(*Element), c)
		}
		for i := len(old.Child); i < len(new.Child); i++ {
			addCreate(diff, path, i, new.Child[i])
		}
		return
	}
	before, after := childrenByKey(old), childrenByKey(new)
	if before == nil || after == nil {
		replaceChildren(diff, path, old, new)
		return
	}
	list := addDeletes(diff, path, old, after)
	for i, t := range new.Child {
		c := t.(*Element) // childrenByKey has checked that all children are elements
		k := keyOf(c)
		at := i
		if i >= len(list) || list[i] != k {
			at = indexOf(list, k)
		}
		switch {
		case at < 0:
			addCreate(diff, path, i, c)
			list = insert(list, i, k)
			continue
		case at != i:
			diff.AddChild(NewElement("change", "operation", "move", "path", path+"/"+k.step(), "position", strconv.Itoa(i)))
			list = insert(append(list[:at:at], list[at+1:]...), i, k)
		}
		if before := before[k]; !d.same(before, c) {
			d.element(path+"/"+k.step(), node, before, c)
		}
	}
}

// changedInPlace is the fast path for comparing children, and covers nearly all changes. It returns the indexes of the
// children that differ. ok is false unless the new element has the old children in the same order, any new children
// come after them, and a path identifies each changed or new child unambiguously.
func (d differ) changedInPlace(before, after finder) (changed []int, ok bool) {
	old, new := before.parent, after.parent
	added := len(new.Child) - len(old.Child)
	if added < 0 {
		return nil, false
	}
	for i := range old.Child {
		a, isElement := old.Child[i].(*Element)
		if added > 0 && !isElement {
			return nil, false
		}
		if d.same(old.Child[i], new.Child[i]) {
			continue
		}
		b, both := new.Child[i].(*Element)
		if !isElement || !both {
			return nil, false
		}
		if k := keyOf(a); !k.is(b) || strings.Contains(k.id, "'") || before.find(k) != a || after.find(k) != b {
			return nil, false
		}
		changed = append(changed, i)
	}
	for _, t := range new.Child[len(old.Child):] {
		c, isElement := t.(*Element)
		if !isElement {
			return nil, false
		}
		if k := keyOf(c); strings.Contains(k.id, "'") || after.find(k) != c {
			return nil, false
		}
	}
	return changed, true
}

// finder looks up children like lookupStep, but builds an index once it has been used often.
type finder struct {
	parent  *Element
	doc     *Document
	node    string // ID of the enclosing node_state, if any
	lookups int
	first   map[key]*Element
}

// maxLinearLookups is the number of lookups among one element's children above which an index pays off.
const maxLinearLookups = 16

func (f *finder) find(k key) *Element {
	if f.lookups++; f.lookups <= maxLinearLookups || f.doc.historyIndexes[f.node] != nil && f.parent.Tag == "lrm_resources" {
		if at := f.doc.childIndex(f.parent, f.node, k); at >= 0 {
			return f.parent.Child[at].(*Element)
		}
		return nil
	}
	if f.first == nil {
		f.first = make(map[key]*Element, len(f.parent.Child))
		for _, t := range f.parent.Child {
			c, ok := t.(*Element)
			if !ok {
				continue
			}
			for _, k := range []key{keyOf(c), {tag: c.FullTag()}} {
				if f.first[k] == nil {
					f.first[k] = c
				}
			}
		}
	}
	return f.first[k]
}

// childrenByKey returns the children of e by key. It returns nil unless every child is an element that a path
// identifies unambiguously. If it returns nil, the diff replaces all children at once.
func childrenByKey(e *Element) map[key]*Element {
	found := make(map[key]*Element, len(e.Child))
	for _, t := range e.Child {
		c, ok := t.(*Element)
		if !ok {
			return nil
		}
		k := keyOf(c)
		if found[k] != nil || strings.Contains(k.id, "'") {
			return nil
		}
		found[k] = c
	}
	for k := range found {
		if k.id == "" && hasSiblingWithID(e, k) {
			return nil
		}
	}
	return found
}

// hasSiblingWithID reports whether e has a child with the tag of k but a different ID.
func hasSiblingWithID(e *Element, k key) bool {
	for _, c := range e.ChildElements() {
		if c.FullTag() == k.tag && keyOf(c) != k {
			return true
		}
	}
	return false
}

// replaceChildren appends a change that contains the whole new element. Its operation, "replace", is a gpcs extension,
// because format 2 cannot distinguish children that have no unique key.
func replaceChildren(diff *Element, path string, _, new *Element) {
	c := NewElement("change", "operation", "replace", "path", path)
	c.AddChild(new.Copy())
	diff.AddChild(c)
}

func addDeletes(diff *Element, path string, old *Element, after map[key]*Element) []key {
	kept := make([]key, 0, len(old.Child))
	for _, c := range old.ChildElements() {
		k := keyOf(c)
		if after[k] == nil {
			diff.AddChild(NewElement("change", "operation", "delete", "path", path+"/"+k.step()))
			continue
		}
		kept = append(kept, k)
	}
	return kept
}

func indexOf(list []key, k key) int {
	for i := range list {
		if list[i] == k {
			return i
		}
	}
	return -1
}

func insert(list []key, i int, k key) []key {
	out := make([]key, 0, len(list)+1)
	out = append(out, list[:i]...)
	out = append(out, k)
	return append(out, list[i:]...)
}

func addCreate(diff *Element, path string, at int, t etree.Token) {
	c := NewElement("change", "operation", "create", "path", path, "position", strconv.Itoa(at))
	c.AddChild(copyOf(t))
	diff.AddChild(c)
}

// copyOf returns a copy of an element or a comment.
func copyOf(t etree.Token) etree.Token {
	if comment, ok := t.(*etree.Comment); ok {
		return etree.NewComment(comment.Data)
	}
	return t.(*Element).Copy()
}

func diffAttrs(diff *Element, path string, old, new *Element) {
	list := etree.NewElement("change-list")
	inPlace := attrsInPlace(old, new)
	for _, a := range old.Attr {
		if !slices.Contains(inPlace, a.FullKey()) {
			list.AddChild(NewElement("change-attr", "name", a.FullKey(), "operation", "unset"))
		}
	}
	for _, a := range new.Attr {
		if !slices.Contains(inPlace, a.FullKey()) || old.SelectAttr(a.FullKey()).Value != a.Value {
			list.AddChild(NewElement("change-attr", "name", a.FullKey(), "operation", "set", "value", a.Value))
		}
	}
	if len(list.Child) == 0 {
		return
	}
	diff.AddChild(modification(path, list, new))
}

// attrsInPlace returns the names of the leading attributes of new that appear in the same order in old. The diff unsets
// the other attributes and sets them again. Setting appends, so the patched CIB is identical to new byte for byte.
func attrsInPlace(old, new *Element) []string {
	var names []string
	for _, a := range old.Attr {
		if new.SelectAttr(a.FullKey()) != nil {
			names = append(names, a.FullKey())
		}
	}
	for i := range names {
		if new.Attr[i].FullKey() != names[i] {
			return names[:i]
		}
	}
	return names
}
