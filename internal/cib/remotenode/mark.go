package remotenode

import (
	"slices"

	"gpcs/internal/cib"
)

// A lost member is unclean regardless of its history. A lost remote or guest node is unclean only if a resource is
// active there. If the history of such a resource is erased, a mark therefore takes its place until the next probe:
//
//	<lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql">
//	  <possibly_active role="Promoted"/>
//
// The scheduler probes a marked resource even if discovery is turned off for it.
//
// A mark has no effect once the history shows the resource's state, and it is deleted with the history. Pacemaker ignores it.

const markTag = "possibly_active"

// MarkedRole returns the role in the mark of a resource history, or "" if the history has no mark.
func MarkedRole(history *cib.Element) string {
	if mark := history.SelectElement(markTag); mark != nil {
		return cib.Value(mark, "role")
	}
	return ""
}

// Mark returns the operation that marks the resource of history as possibly active on a node, in the given role.
func Mark(node string, history *cib.Element, role string) cib.Op {
	state := newState(node)
	state.AddChild(cib.NewHistories(node, Marked(history, role)))
	return cib.ModifyStatus(state)
}

// Marked returns a history for the same resource as history, which has only a mark.
func Marked(history *cib.Element, role string) *cib.Element {
	marked := cib.NewElement("lrm_resource")
	marked.Attr = slices.Clone(history.Attr)
	marked.AddChild(cib.NewElement(markTag, "role", role))
	return marked
}

// forgetAllButMarks returns the operations that delete a node_state, except for its marks and the attributes that the
// model needs to read them.
func forgetAllButMarks(state *cib.Element) []cib.Op {
	node := cib.ID(state)
	return append([]cib.Op{{Kind: cib.Delete, Path: cib.NodeStatePath(node)}}, RestoreMarks(node, cib.Incarnation(state), cib.Histories(state))...)
}

// RestoreMarks returns the operations that add the marks in histories to a node whose state is unknown.
func RestoreMarks(node, incarnation string, histories []*cib.Element) (ops []cib.Op) {
	for _, history := range histories {
		if role := MarkedRole(history); role != "" {
			ops = append(ops, Mark(node, history, role))
		}
	}
	if len(ops) > 0 {
		ops = append(ops, modifyStateOp(node, "node_fenced", "0", "incarnation", incarnation))
	}
	return ops
}
