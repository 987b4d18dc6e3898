package cib

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"
)

// ErrPatch is returned if a patch cannot be applied to the CIB, usually because it was made for a different version.
var ErrPatch = errors.New("the patch does not apply to the CIB")

// PatchDocument applies a <diff format="2"> and returns the result, without modifying doc. It returns an error that
// wraps ErrPatch if the source or target version does not match, or if a change refers to a missing element.
func PatchDocument(doc *Document, diff *Element) (*Document, error) {
	next, target, err := doc.applyDiff(diff)
	if err != nil {
		return nil, err
	}
	if got := next.Version(); got != target {
		return nil, fmt.Errorf("%w: its target version is %s, but the result has version %s", ErrPatch, target, got)
	}
	return next, nil
}

// applyDiff returns a copy of d with the diff applied, and the target version of the diff. The source version of the
// diff must be that of d.
func (d *Document) applyDiff(diff *Element) (next *Document, target Version, err error) {
	source, target, err := PatchVersions(diff)
	if err != nil {
		return nil, target, err
	}
	if current := d.Version(); current != source {
		return nil, target, fmt.Errorf("%w: its source version is %s, but the CIB has version %s", ErrPatch, source, current)
	}
	if d.shared && isSharedPatch(diff) {
		next = d.shallowCopy()
		return next, target, next.applyChanges(diff, next.changeShared)
	}
	next = d.Copy()
	return next, target, next.applyChanges(diff, next.applyChange)
}

// patch applies a diff in place, as one operation of a request. It ignores the versions in the diff, because
// Request.Base detects conflicts instead.
func (d *Document) patch(diff *Element) error {
	version := d.Version()
	if err := d.applyChanges(diff, d.applyChange); err != nil {
		return err
	}
	d.SetVersion(version)
	return nil
}

// PatchVersions returns the source and target versions of a <diff format="2">.
func PatchVersions(diff *Element) (source, target Version, err error) {
	if diff.Tag != "diff" || diff.SelectAttrValue("format", "") != "2" {
		return source, target, fmt.Errorf("%w: it is not a <diff format=\"2\">", ErrPatch)
	}
	v := diff.SelectElement("version")
	if v == nil || v.SelectElement("source") == nil || v.SelectElement("target") == nil {
		return source, target, fmt.Errorf("%w: its source or target version is missing", ErrPatch)
	}
	read := func(e *Element) Version { return (&Document{tree: documentOf(e)}).Version() }
	return read(v.SelectElement("source")), read(v.SelectElement("target")), nil
}

// applyChanges calls change for each <change> of a diff, in order, and stops at the first error.
func (d *Document) applyChanges(diff *Element, change func(*Element) error) error {
	if d.cache == nil {
		d.cache = newEditCache()
	}
	defer func() { d.cache = nil }()
	for _, c := range diff.SelectElements("change") {
		if err := change(c); err != nil {
			return fmt.Errorf("%w: %s of %s: %w", ErrPatch, c.SelectAttrValue("operation", "?"), c.SelectAttrValue("path", "?"), err)
		}
	}
	return nil
}

func (d *Document) applyChange(c *Element) error {
	if deleted, err := d.deleteComment(c); deleted || err != nil {
		return err
	}
	target, err := d.resolvePath(c.SelectAttrValue("path", ""))
	if err != nil {
		return err
	}
	switch op := c.SelectAttrValue("operation", ""); op {
	case "modify":
		return changeAttrs(target, c)
	case "create":
		at, created, err := createdToken(target, c)
		if err != nil {
			return err
		}
		target.InsertChildAt(at, created)
	case "delete", "move":
		parent := target.Parent()
		if target == d.Root() {
			return errors.New("the root element cannot be deleted or moved")
		}
		parent.RemoveChild(target)
		if op == "delete" {
			return nil
		}
		at, err := childPosition(parent, c)
		if err != nil {
			return err
		}
		parent.InsertChildAt(at, target)
	case "replace":
		return replaceContent(target, c)
	default:
		return fmt.Errorf("unknown operation %q", op)
	}
	return nil
}

// createdToken returns a copy of the element or comment that change c creates, and its position in parent.
func createdToken(parent, c *Element) (at int, created etree.Token, err error) {
	if at, err = childPosition(parent, c); err != nil {
		return 0, nil, err
	}
	list := ElementsAndComments(c)
	if len(list) != 1 {
		return 0, nil, errors.New("the change must contain exactly one element to create")
	}
	return at, copyOf(list[0]), nil
}

// deleteComment applies c if it deletes a comment, and reports whether it did. The change identifies the comment by its
// position among its parent's children.
func (d *Document) deleteComment(c *Element) (deleted bool, err error) {
	path, ok := strings.CutSuffix(c.SelectAttrValue("path", ""), "/comment")
	if !ok || c.SelectAttrValue("operation", "") != "delete" {
		return false, nil
	}
	parent, err := d.resolvePath(path)
	if err != nil {
		return false, err
	}
	at, err := childPosition(parent, c)
	if err != nil {
		return false, err
	}
	if at < len(parent.Child) {
		if _, deleted = parent.Child[at].(*etree.Comment); deleted {
			parent.RemoveChildAt(at)
		}
	}
	return deleted, nil
}

func replaceContent(target, c *Element) error {
	if len(c.ChildElements()) != 1 {
		return errors.New("the change must contain exactly one replacement element")
	}
	for len(target.Child) > 0 {
		target.RemoveChildAt(0)
	}
	// AddChild removes the child from its old parent, so iterate over a copy of the slice.
	for _, t := range slices.Clone(c.ChildElements()[0].Copy().Child) {
		target.AddChild(t)
	}
	return nil
}

// childPosition returns the position attribute of change c, limited to the number of children of parent. The default is
// the end.
func childPosition(parent, c *Element) (int, error) {
	text := c.SelectAttrValue("position", "")
	if text == "" {
		return len(parent.Child), nil
	}
	at, err := strconv.Atoi(text)
	if err != nil || at < 0 {
		return 0, fmt.Errorf("position %q is not a non-negative integer", text)
	}
	return min(at, len(parent.Child)), nil
}

func changeAttrs(target, c *Element) error {
	list := c.SelectElement("change-list")
	if list == nil {
		return errors.New("the change has no <change-list>")
	}
	for _, a := range list.SelectElements("change-attr") {
		name := a.SelectAttrValue("name", "")
		if a.SelectAttrValue("operation", "") == "unset" {
			target.RemoveAttr(name)
			continue
		}
		target.CreateAttr(name, a.SelectAttrValue("value", ""))
	}
	return nil
}

// resolvePath returns the element at a path of the form that Diff writes: /cib/tag[@id='x']/tag. It avoids the slower
// XPath library because every node applies patches frequently.
func (d *Document) resolvePath(path string) (*Element, error) {
	rest, ok := strings.CutPrefix(path, "/cib")
	if !ok {
		return nil, errors.New("the path does not begin with /cib")
	}
	at := d.Root()
	for rest != "" {
		var k key
		if k, rest, ok = cutStep(rest); !ok {
			return nil, errors.New("the path is malformed")
		}
		if at = d.cache.child(at, k); at == nil {
			return nil, ErrNotFound
		}
	}
	return at, nil
}

// lookupStep returns the first child with the tag of k and, if k has an ID, with that ID. It returns nil if there is
// none.
func lookupStep(parent *Element, k key) *Element {
	for _, t := range parent.Child {
		if c, ok := t.(*Element); ok && (k.id == "" || ID(c) == k.id) && c.FullTag() == k.tag {
			return c
		}
	}
	return nil
}

func cutStep(path string) (k key, rest string, ok bool) {
	path, ok = strings.CutPrefix(path, "/")
	if !ok {
		return k, "", false
	}
	end := strings.IndexAny(path, "/[")
	if end < 0 {
		return key{tag: path}, "", path != ""
	}
	k.tag, path = path[:end], path[end:]
	if path[0] == '/' {
		return k, path, k.tag != ""
	}
	inner, found := strings.CutPrefix(path, "[@id='")
	if !found {
		return k, "", false
	}
	k.id, rest, ok = strings.Cut(inner, "']")
	return k, rest, ok
}
