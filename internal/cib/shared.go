package cib

import (
	"errors"
	"slices"
	"strings"

	"github.com/beevik/etree"
)

// Every operation result changes a few lines of a status section that may be many megabytes long. A shared Document
// therefore uses copy-on-write: it reuses the unchanged elements of its predecessor, so the cost of a change depends on
// the size of the change.

// sharedContainerTags are the elements whose children are shared individually, from <cib> down to a node's list of
// resource histories. Such a child belongs to many Documents, so it has no parent pointer. The pointer would keep the
// oldest of those Documents from being garbage collected.
var sharedContainerTags = map[string]bool{"cib": true, "status": true, "node_state": true, "lrm": true, "lrm_resources": true}

// Share enables copy-on-write, so that Apply and PatchDocument reuse the elements that they do not change. Afterwards,
// the caller must not edit d or any Document derived from it, but may edit a Copy. In a shared Document, the elements
// from <configuration> and <status> down to <lrm_resource> have no Parent.
func (d *Document) Share() {
	if d.shared {
		return
	}
	d.shared = true
	clearParents(d.Root())
}

// clearParents clears the parent pointers of the children of all shared containers in e.
func clearParents(e *Element) {
	if !sharedContainerTags[e.Tag] {
		return
	}
	children := slices.Clone(e.Child)
	for i := len(children) - 1; i >= 0; i-- {
		e.RemoveChildAt(i)
	}
	e.Child = children
	for _, c := range children {
		if c, ok := c.(*Element); ok {
			clearParents(c)
		}
	}
}

// shallowCopy returns a Document that has its own root element and shares everything else with d, which must be shared.
func (d *Document) shallowCopy() *Document {
	tree := etree.NewDocument()
	tree.Child = slices.Clone(d.tree.Child)
	root := d.Root()
	tree.Child[slices.Index(tree.Child, etree.Token(root))] = NewElement("cib") // placeholder that SetRoot replaces
	tree.SetRoot(writableCopy(root))
	return &Document{tree: tree, size: d.size, shared: true, historyIndexes: d.historyIndexes, cache: newEditCache()}
}

// writableCopy returns a copy of e that may be modified. The copy of a shared container is shallow.
func writableCopy(e *Element) *Element {
	if !sharedContainerTags[e.Tag] {
		return CopyElement(e)
	}
	c := &Element{Space: e.Space, Tag: e.Tag, Attr: slices.Clone(e.Attr), Child: slices.Clone(e.Child)}
	detachAttrs(c)
	return c
}

// writableChild replaces the child at the given position with a writable copy, unless that has been done already, and
// returns the copy. parent must be a writable shared container.
func (d *Document) writableChild(parent *Element, at int) *Element {
	c := parent.Child[at].(*Element)
	if d.cache.copied[c] {
		return c
	}
	c = writableCopy(c)
	d.cache.copied[c], parent.Child[at] = true, c
	return c
}

// appendShared appends a copy of e to a shared container.
func (d *Document) appendShared(parent, e *Element) {
	fresh := e.Copy()
	resolveNewIncrements(fresh)
	clearParents(fresh)
	d.insertShared(parent, len(parent.Child), fresh)
}

// insertShared inserts a child into a shared container. It drops the history indexes unless it appends to an
// lrm_resources element.
func (d *Document) insertShared(parent *Element, at int, token etree.Token) {
	if at < len(parent.Child) || parent.Tag != "lrm_resources" {
		d.historyIndexes = nil
	}
	parent.Child = slices.Insert(parent.Child, at, token)
}

// mergeShared is like merge for a shared container. node is the ID of the enclosing node_state, if any.
func (d *Document) mergeShared(into, from *Element, node string) {
	if into.Tag == "node_state" {
		node = ID(into)
	}
	for _, a := range from.Attr {
		into.CreateAttr(a.FullKey(), resolveIncrement(into, a))
	}
	d.updateHistoryIndex(into, node)
	for _, c := range from.ChildElements() {
		at := -1
		if k := keyOf(c); k.id != "" {
			at = d.childIndex(into, node, k)
		} else { // match only a child without an ID
			at = slices.IndexFunc(into.Child, func(t etree.Token) bool { c, ok := t.(*Element); return ok && k.is(c) })
		}
		if at < 0 {
			d.appendShared(into, c)
			continue
		}
		if existing := d.writableChild(into, at); sharedContainerTags[existing.Tag] {
			d.mergeShared(existing, c, node)
		} else {
			merge(existing, c)
		}
	}
}

// sharedPathSteps splits the path of a change into steps. ok is true only if the change affects the status section or
// the attributes of <cib>, or adds a node to the configuration, and does not refer to a comment.
func sharedPathSteps(change *Element) (steps []key, ok bool) {
	path := change.SelectAttrValue("path", "")
	rest, ok := strings.CutPrefix(path, "/cib")
	if !ok || strings.HasSuffix(path, "/comment") || rest == "" && change.SelectAttrValue("operation", "") != "modify" {
		return nil, false
	}
	for rest != "" {
		var k key
		if k, rest, ok = cutStep(rest); !ok {
			return nil, false
		}
		steps = append(steps, k)
	}
	addsNode := path == "/cib/configuration/nodes" && change.SelectAttrValue("operation", "") == "create"
	return steps, len(steps) == 0 || steps[0].tag == "status" || addsNode
}

// isSharedPatch reports whether changeShared supports all changes of a diff.
func isSharedPatch(diff *Element) bool {
	for _, c := range diff.SelectElements("change") {
		if _, ok := sharedPathSteps(c); !ok {
			return false
		}
	}
	return true
}

// changeShared applies one change of a diff to a Document from shallowCopy.
func (d *Document) changeShared(c *Element) error {
	steps, _ := sharedPathSteps(c)
	op := c.SelectAttrValue("operation", "")
	if op == "delete" || op == "move" {
		return d.deleteOrMoveShared(c, steps, op == "move")
	}
	target, err := d.resolveWritable(steps)
	if err != nil {
		return err
	}
	switch op {
	case "modify":
		return changeAttrs(target, c)
	case "create":
		at, created, err := createdToken(target, c)
		if err != nil {
			return err
		}
		if !sharedContainerTags[target.Tag] {
			target.InsertChildAt(at, created)
			return nil
		}
		if e, ok := created.(*Element); ok {
			clearParents(e)
		}
		d.insertShared(target, at, created)
		return nil
	case "replace":
		if !sharedContainerTags[target.Tag] {
			return replaceContent(target, c)
		}
		if len(c.ChildElements()) != 1 {
			return errors.New("the change must contain exactly one replacement element")
		}
		content := c.ChildElements()[0].Copy()
		clearParents(content)
		d.historyIndexes, target.Child = nil, content.Child
		return nil
	}
	return errors.New("unknown operation " + op)
}

// deleteOrMoveShared deletes an element, or moves it among its siblings if moves is true.
func (d *Document) deleteOrMoveShared(c *Element, steps []key, moves bool) error {
	last := len(steps) - 1
	parent, err := d.resolveWritable(steps[:last])
	if err != nil {
		return err
	}
	target := d.cache.child(parent, steps[last])
	if target == nil {
		return ErrNotFound
	}
	if !sharedContainerTags[parent.Tag] {
		parent.RemoveChild(target)
	} else {
		at := slices.Index(parent.Child, etree.Token(target))
		d.historyIndexes, parent.Child = nil, slices.Delete(parent.Child, at, at+1)
	}
	if !moves {
		return nil
	}
	at, err := childPosition(parent, c)
	switch {
	case err != nil:
		return err
	case sharedContainerTags[parent.Tag]:
		d.insertShared(parent, at, target)
	default:
		parent.InsertChildAt(at, target)
	}
	return nil
}

// resolveWritable follows steps from <cib> and returns the element at the end. It makes each element on the path
// writable.
func (d *Document) resolveWritable(steps []key) (*Element, error) {
	e, node := d.Root(), ""
	for _, k := range steps {
		if !sharedContainerTags[e.Tag] {
			if e = d.cache.child(e, k); e == nil { // e is part of a deep copy
				return nil, ErrNotFound
			}
			continue
		}
		d.updateHistoryIndex(e, node)
		at := d.childIndex(e, node, k)
		if at < 0 {
			return nil, ErrNotFound
		}
		if e = d.writableChild(e, at); e.Tag == "node_state" {
			node = ID(e)
		}
	}
	return e, nil
}
