package cib

import (
	"slices"
	"strings"
)

// applyShared runs operations on a copy of the shared Document d that reuses the unchanged elements. It supports the
// operations that the cluster itself submits in large numbers or during a failover. It returns nil if one of the
// operations is of another kind or is invalid. The caller then applies them to a full copy.
func (d *Document) applyShared(ops []Op) *Document {
	next := d.shallowCopy()
	for _, op := range ops {
		if !(op.Kind == Delete && next.deleteShared(op.Path) || op.Kind == Modify && op.Path == "" && next.modifyShared(op.XML)) {
			return nil
		}
	}
	next.cache = nil
	return next
}

// modifyShared merges XML into the status section, the nodes section or the attributes of <cib>. It returns false for
// any other XML.
func (d *Document) modifyShared(xml string) bool {
	if !strings.HasPrefix(xml, "<status") && !strings.HasPrefix(xml, "<nodes") && !strings.HasPrefix(xml, "<cib ") {
		return false
	}
	e, err := ParseElement([]byte(xml))
	if err != nil || checkDepth(e, maxDepth-2) != nil {
		return false
	}
	root := d.Root()
	switch e.Tag {
	case "status":
		if at := indexOfToken(root.Child, key{tag: "status"}); at >= 0 {
			d.mergeShared(d.writableChild(root, at), e, "")
			return true
		}
	case "nodes":
		if at := indexOfToken(root.Child, key{tag: "configuration"}); at >= 0 {
			merge(child(d.writableChild(root, at), "nodes"), e)
			return true
		}
	case "cib":
		if len(e.Child) == 0 {
			merge(root, e)
			return true
		}
	}
	return false
}

// deleteShared deletes the elements that an XPath selects. It returns false, and changes nothing, unless all of them
// are node_state elements or parts of them.
func (d *Document) deleteShared(path string) bool {
	if !strings.HasPrefix(path, "/cib/status/node_state") {
		return false
	}
	found, err := d.selectNodes(path)
	if err != nil {
		return false
	}
	positions := make([][]int, len(found))
	for i, n := range found {
		positions[i] = n.position()[1:] // relative to <cib>
		if len(positions[i]) < 2 {
			return false
		}
		section := d.Root().Child[positions[i][0]].(*Element)
		if section.Tag != "status" || section.Child[positions[i][1]].(*Element).Tag != "node_state" {
			return false
		}
	}
	for _, position := range slices.Backward(positions) { // delete in reverse order, so that the remaining positions stay valid
		d.deleteAt(position)
	}
	return true
}

// deleteAt deletes the element at the end of a path of child positions that starts at <cib>.
func (d *Document) deleteAt(position []int) {
	parent, shared, last := d.Root(), true, position[len(position)-1]
	for _, at := range position[:len(position)-1] {
		if shared {
			parent = d.writableChild(parent, at)
			shared = sharedContainerTags[parent.Tag]
		} else { // parent is part of a deep copy
			parent = parent.Child[at].(*Element)
		}
	}
	if shared {
		d.historyIndexes, parent.Child = nil, slices.Delete(parent.Child, last, last+1)
	} else {
		parent.RemoveChildAt(last)
	}
}
