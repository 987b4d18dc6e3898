package controller

import (
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// This file has the accessors and operations for a node_state element. The accessors accept nil, which stands for a
// node that has no state in the CIB.

// isRecordedUp reports whether a node_state shows its node as a member, or a remote node as connected.
func isRecordedUp(state *cib.Element) bool { return state != nil && cib.RecordedUp(state) }

// isRecordedDown reports whether a node_state shows its node as offline. The node may be unclean.
func isRecordedDown(state *cib.Element) bool { return state != nil && cib.RecordedDown(state) }

// isExpectedDown reports whether a node_state shows that its node has left cleanly, was fenced or has never joined.
func isExpectedDown(state *cib.Element) bool { return state != nil && cib.ExpectedDown(state) }

// isLastMembershipFenced reports whether a node_state shows that its node has been fenced since it last joined.
func isLastMembershipFenced(state *cib.Element) bool {
	return state != nil && fence.LastIncarnationFenced(state)
}

// membershipIDOf returns the membership ID in a node_state, or "". See Node.membershipID.
func membershipIDOf(state *cib.Element) string {
	if state == nil {
		return ""
	}
	return cib.Incarnation(state)
}

// isFenced reports whether a node_state shows the given incarnation as fenced.
func isFenced(state *cib.Element, incarnation uint64) bool {
	return state != nil && isOfIncarnation(cib.FencedIncarnation(state), incarnation)
}

// isOfIncarnation reports whether a membership ID belongs to the given incarnation, which is 0 for no daemon.
func isOfIncarnation(membershipID string, incarnation uint64) bool {
	daemon, _, _ := strings.Cut(membershipID, "-")
	return incarnation != 0 && daemon == strconv.FormatUint(incarnation, 10)
}

// setTransient returns the operation that sets transient attributes of a node.
func setTransient(id string, pairs ...*cib.Element) cib.Op {
	state := cib.NewElement("node_state", "id", id)
	state.AddChild(cib.NewTransient(id, pairs...))
	return cib.ModifyStatus(state)
}

// deleteTransient returns the operation that removes a transient attribute of a node.
func deleteTransient(id, name string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.TransientPath(id) + "[@name='" + name + "']"}
}

// transientValue returns the value of a transient attribute in a node_state, or "".
func transientValue(state *cib.Element, name string) string {
	for _, pair := range cib.Transient(state) {
		if cib.Name(pair) == name {
			return cib.PairValue(pair)
		}
	}
	return ""
}

// deleteNodeSection returns the operation that removes a child of a node_state, such as "lrm".
func deleteNodeSection(id, part string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: cib.NodeStatePath(id) + "/" + part}
}
