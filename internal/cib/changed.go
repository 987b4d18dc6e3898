package cib

import (
	"slices"

	"github.com/beevik/etree"
)

// The functions in this file find the differences between two versions of a CIB. They are cheap for shared Documents,
// because unchanged elements can be compared by pointer.

// UpdateHistories returns Histories(state), given the result old for an earlier version of the same node_state. If ok
// is true, each history in old has kept its position and ID, and only those at the positions in changed are new or may
// have different content. UpdateHistories does not modify old.
func UpdateHistories(old []*Element, state *Element) (histories []*Element, changed []int, ok bool) {
	list := onlyHistoryList(state)
	if list == nil || len(list.Child) < max(1, len(old)) {
		return Histories(state), nil, false
	}
	histories = make([]*Element, len(list.Child))
	copy(histories, old)
	for at, t := range list.Child {
		if at < len(old) && t == etree.Token(old[at]) {
			continue
		}
		h, isElement := t.(*Element)
		if !isElement || h.Tag != "lrm_resource" || at < len(old) && ID(h) != ID(old[at]) {
			return Histories(state), nil, false
		}
		histories[at], changed = h, append(changed, at)
	}
	return histories, changed, true
}

// onlyHistoryList returns the lrm_resources element of a node_state, or nil unless there is exactly one. state may be
// nil.
func onlyHistoryList(state *Element) *Element {
	for _, tag := range []string{"lrm", "lrm_resources"} {
		if state == nil {
			return nil
		}
		children := state.SelectElements(tag)
		if state = nil; len(children) == 1 {
			state = children[0]
		}
	}
	return state
}

// AddedRemoteNodes returns the IDs of the remote nodes that were appended to the nodes section without any attributes.
// It returns nil if the configuration has changed in any other way.
func AddedRemoteNodes(before, after *Document) (ids []string) {
	old, new := before.Find("nodes"), after.Find("nodes")
	if old == nil || new == nil || len(new.Child) <= len(old.Child) || before.Version().AdminEpoch != after.Version().AdminEpoch {
		return nil
	}
	for _, t := range new.Child[len(old.Child):] {
		e, ok := t.(*Element)
		if !ok || !SameTree(e, NewElement("node", "id", ID(e), "type", "remote", "uname", ID(e))) {
			return nil
		}
		ids = append(ids, ID(e))
	}
	// Compare the old CIB with the new CIB, excluding the added nodes. The two temporary elements are never modified.
	configuration := after.Root().SelectElement("configuration")
	sections := slices.Clone(configuration.Child)
	sections[slices.Index(sections, etree.Token(new))] = &Element{Space: new.Space, Tag: new.Tag, Attr: new.Attr, Child: new.Child[:len(old.Child)]}
	without := &Element{Space: configuration.Space, Tag: configuration.Tag, Attr: configuration.Attr, Child: sections}
	if rootChanged, _ := changedRootAttrs(before, after); rootChanged || !SameTree(before.Root().SelectElement("configuration"), without) {
		return nil
	}
	return ids
}
