package cib

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"
)

// PacemakerDiff returns the changes from old to new exactly as Pacemaker's tools write them (format 2). Deletions come
// first, and comments are compared like elements. If attrOrder is true and there are other changes, attributes that
// only moved are listed too. Cluster members use Diff instead, which is faster.
func PacemakerDiff(old, new *Document, attrOrder bool) *Element {
	f := pacemakerDiffer{diff: emptyDiff(old, new), attrOrder: attrOrder, skip: map[etree.Token]bool{},
		created: map[etree.Token]bool{}, moved: map[etree.Token]bool{}, changes: map[*Element]*Element{}}
	f.compare("/cib", old.Root(), new.Root())
	for _, e := range f.sameValues {
		if !f.differs { // attribute order alone is not a change, because it varies between tools
			delete(f.changes, e)
		}
	}
	f.write("/cib", new.Root(), 0)
	return f.diff
}

// pacemakerDiffer holds the state of one PacemakerDiff call. The compare method writes the deletions and records all
// other changes. The write method then emits those in document order.
type pacemakerDiffer struct {
	diff       *Element
	attrOrder  bool
	differs    bool                 // the CIBs differ in more than version and attribute order
	sameValues []*Element           // elements whose attributes differ at most in order
	skip       map[etree.Token]bool // ignored when computing the positions of later siblings
	created    map[etree.Token]bool // present only in the new CIB
	moved      map[etree.Token]bool
	changes    map[*Element]*Element // attribute changes, by new element
}

// ElementsAndComments returns the children of e that are elements or comments.
func ElementsAndComments(e *Element) []etree.Token {
	list := make([]etree.Token, 0, len(e.Child))
	for _, t := range e.Child {
		switch t.(type) {
		case *Element, *etree.Comment:
			list = append(list, t)
		}
	}
	return list
}

func (f *pacemakerDiffer) compare(path string, old, new *Element) {
	f.attributes(path, old, new)
	before, after := ElementsAndComments(old), ElementsAndComments(new)
	matches := matchChildren(before, after)
	for i, t := range before {
		counterpart, matched := matches[t]
		c, isElement := t.(*Element)
		switch {
		case matched && isElement:
			f.compare(path+"/"+keyOf(c).step(), c, counterpart.(*Element))
		case matched:
		default:
			deletion := NewElement("change", "operation", "delete", "path", path+"/"+step(t))
			if !isElement {
				deletion.CreateAttr("position", strconv.Itoa(f.position(before[:i])))
			}
			f.diff.AddChild(deletion)
			f.skip[t], f.differs = true, true
		}
	}
	for i, t := range after {
		counterpart, matched := matches[t]
		if !matched {
			f.created[t], f.skip[t], f.differs = true, true, true
			continue
		}
		from, to := f.position(before[:slices.Index(before, counterpart)]), f.position(after[:i])
		if from == to {
			continue
		}
		f.moved[t], f.differs = true, true
		if from > to {
			f.skip[counterpart] = true
		} else {
			f.skip[t] = true
		}
	}
}

// matchChildren pairs old and new children, and returns a map that works in both directions. Elements match by tag and
// ID. Comments match by text and position.
func matchChildren(before, after []etree.Token) map[etree.Token]etree.Token {
	matches := map[etree.Token]etree.Token{}
	for i, t := range before {
		for j, other := range after {
			if matches[other] == nil && tokensMatch(t, other, i == j) {
				matches[t], matches[other] = other, t
				break
			}
		}
	}
	return matches
}

func tokensMatch(a, b etree.Token, samePosition bool) bool {
	switch a := a.(type) {
	case *Element:
		b, ok := b.(*Element)
		return ok && keyOf(a).is(b)
	case *etree.Comment:
		b, ok := b.(*etree.Comment)
		return ok && samePosition && strings.EqualFold(a.Data, b.Data)
	}
	return false
}

// step returns the path step for an element or a comment.
func step(t etree.Token) string {
	if e, ok := t.(*Element); ok {
		return keyOf(e).step()
	}
	return "comment"
}

// position returns the number of tokens in before that are not skipped.
func (f *pacemakerDiffer) position(before []etree.Token) int {
	n := 0
	for _, t := range before {
		if !f.skip[t] {
			n++
		}
	}
	return n
}

// attributes records the changes to the attributes of an element.
func (f *pacemakerDiffer) attributes(path string, old, new *Element) {
	list, same := NewElement("change-list"), true
	for i, a := range new.Attr {
		at := slices.IndexFunc(old.Attr, func(o Attr) bool { return o.FullKey() == a.FullKey() })
		changed := at < 0 || old.Attr[at].Value != a.Value
		same = same && !changed
		if changed || f.attrOrder && at != i {
			list.AddChild(NewElement("change-attr", "name", a.FullKey(), "operation", "set", "value", a.Value))
		}
	}
	for _, a := range old.Attr {
		if new.SelectAttr(a.FullKey()) == nil {
			same = false
			list.AddChild(NewElement("change-attr", "name", a.FullKey(), "operation", "unset"))
		}
	}
	if len(list.Child) > 0 {
		f.changes[new] = modification(path, list, new)
	}
	if same {
		f.sameValues = append(f.sameValues, new)
	} else if path != "/cib" {
		f.differs = true
	}
}

// modification returns a "modify" change with the given change-list and the resulting attributes of new.
func modification(path string, list, new *Element) *Element {
	change := NewElement("change", "operation", "modify", "path", path)
	change.AddChild(list)
	result := etree.NewElement(new.FullTag())
	for _, a := range new.Attr {
		result.CreateAttr(a.FullKey(), a.Value)
	}
	change.CreateElement("change-result").AddChild(result)
	return change
}

func (f *pacemakerDiffer) write(path string, t etree.Token, at int) {
	if e, ok := t.(*Element); ok {
		if c := f.changes[e]; c != nil {
			f.diff.AddChild(c)
		}
		for i, part := range ElementsAndComments(e) {
			if f.created[part] {
				addCreate(f.diff, path, i, part)
			} else {
				f.write(path+"/"+step(part), part, i)
			}
		}
	}
	if f.moved[t] {
		f.diff.AddChild(NewElement("change", "operation", "move", "path", path, "position", strconv.Itoa(at)))
	}
}

// PacemakerPatch applies a diff as Pacemaker's tools do, without modifying doc. The change-result elements determine
// the order of attributes. It returns an error that wraps ErrPatch if the source version of the diff is not that of
// doc, or if the diff has a digest that does not match the result.
func PacemakerPatch(doc *Document, diff *Element) (*Document, error) {
	next, _, err := doc.applyDiff(diff)
	if err != nil {
		return nil, err
	}
	for _, c := range diff.SelectElements("change") {
		next.orderAttrs(c)
	}
	if want := diff.SelectAttrValue("digest", ""); want != "" && want != PatchDigest(next.Root()) {
		return nil, fmt.Errorf("%w: the digest of the result does not match", ErrPatch)
	}
	return next, nil
}

// orderAttrs sorts the attributes of the element that change c refers to into the order of its change-result.
func (d *Document) orderAttrs(c *Element) {
	result := c.SelectElement("change-result")
	if result == nil || len(result.ChildElements()) != 1 {
		return
	}
	e, err := d.resolvePath(c.SelectAttrValue("path", ""))
	if err != nil {
		return // deleted by the same diff
	}
	names := result.ChildElements()[0].Attr
	slices.SortStableFunc(e.Attr, func(a, b Attr) int {
		position := func(a Attr) int {
			return slices.IndexFunc(names, func(n Attr) bool { return n.FullKey() == a.FullKey() })
		}
		return position(a) - position(b)
	})
}
