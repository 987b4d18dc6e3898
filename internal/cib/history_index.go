package cib

import (
	"maps"
	"slices"

	"github.com/beevik/etree"
)

// historyIndexes maps a node ID to an index of that node's resource histories. In a large cluster, a node has thousands
// of histories, and a linear search would dominate the cost of recording an operation result.
//
// Documents share the map and the indexes, so neither is ever modified. updateHistoryIndex replaces them with updated
// copies. Any change that could invalidate a position sets the Document's map to nil.
type historyIndexes map[string]*historyIndex

// historyIndex indexes the leading children of a node's only lrm_resources element.
type historyIndex struct {
	covers    int            // number of children indexed; later ones are searched linearly
	positions map[string]int // child position by resource ID
}

// minIndexedLen is the minimum number of unindexed resource histories that triggers building an index. Tests lower it.
var minIndexedLen = 64

// childIndex returns the position of the child of list with key k, or -1. node is the ID of the enclosing node_state.
func (d *Document) childIndex(list *Element, node string, k key) int {
	idx := d.historyIndexes[node]
	if idx == nil || k.id == "" || list.Tag != "lrm_resources" {
		return indexOfToken(list.Child, k)
	}
	if at, ok := idx.positions[k.id]; ok {
		if c, ok := list.Child[at].(*Element); ok && k.is(c) {
			return at
		}
		return indexOfToken(list.Child, k)
	}
	if at := indexOfToken(list.Child[idx.covers:], k); at >= 0 {
		return idx.covers + at
	}
	return -1
}

// indexOfToken returns the position of the first element that matches k, or -1. A key without an ID matches any element
// with its tag.
func indexOfToken(list []etree.Token, k key) int {
	return slices.IndexFunc(list, func(t etree.Token) bool {
		c, ok := t.(*Element)
		return ok && (k.id == "" || ID(c) == k.id) && c.FullTag() == k.tag
	})
}

// updateHistoryIndex rebuilds the index for a node if list is its lrm_resources and has enough unindexed children. It
// is called before list is modified.
func (d *Document) updateHistoryIndex(list *Element, node string) {
	idx := d.historyIndexes[node]
	if list.Tag != "lrm_resources" || len(list.Child) < minIndexedLen || idx != nil && len(list.Child)-idx.covers < minIndexedLen ||
		onlyHistoryList(NodeState(d, node)) != list {
		return
	}
	idx = &historyIndex{covers: len(list.Child), positions: make(map[string]int, len(list.Child))}
	for at, t := range list.Child {
		if c, ok := t.(*Element); ok {
			if _, exists := idx.positions[ID(c)]; !exists {
				idx.positions[ID(c)] = at
			}
		}
	}
	if d.historyIndexes = maps.Clone(d.historyIndexes); d.historyIndexes == nil {
		d.historyIndexes = historyIndexes{}
	}
	d.historyIndexes[node] = idx
}

// History returns the lrm_resource element of a resource on a node, or nil. node is the node ID.
func History(doc *Document, node, rsc string) *Element {
	state := NodeState(doc, node)
	if state == nil {
		return nil
	}
	if doc.historyIndexes[node] == nil {
		for _, h := range Histories(state) {
			if ID(h) == rsc {
				return h
			}
		}
		return nil
	}
	list := state.SelectElement("lrm").SelectElement("lrm_resources")
	if at := doc.childIndex(list, node, key{"lrm_resource", rsc}); at >= 0 {
		return list.Child[at].(*Element)
	}
	return nil
}
