package cib

import (
	"slices"
	"strings"
)

// The status section has the same structure as in Pacemaker:
//
//	<status>
//	  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
//	    <transient_attributes id="1">
//	      <instance_attributes id="status-1">
//	        <nvpair id="status-1-shutdown" name="shutdown" value="0"/>
//	    <lrm id="1">
//	      <lrm_resources>
//	        <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql">
//	          <lrm_rsc_op id="db_last_0" operation="start" call-id="7" rc-code="0" op-status="0" .../>
//
// A node_state records whether the node is a member (in_ccm), whether its controller is running (crmd), whether it has
// joined the DC (join), and whether the DC expects it to be up (expected). Transient attributes last until the node
// leaves. An lrm_resource is the history of a resource on the node. An lrm_rsc_op is the last result of one of its
// operations.

// NodeStates returns the node_state elements of the status section. doc may be nil, as on a node that has never run.
func NodeStates(doc *Document) []*Element {
	if doc == nil {
		return nil
	}
	status := doc.Find("status")
	if status == nil {
		return nil
	}
	return status.SelectElements("node_state")
}

// NodeState returns the node_state element with the given node ID, or nil. doc may be nil.
func NodeState(doc *Document, id string) *Element {
	if doc == nil {
		return nil
	}
	if status := doc.Find("status"); status != nil {
		for _, t := range status.Child {
			if state, ok := t.(*Element); ok && state.Tag == "node_state" && ID(state) == id {
				return state
			}
		}
	}
	return nil
}

// Transient returns the nvpairs of the transient attributes in a node_state. state may be nil.
func Transient(state *Element) []*Element {
	if state == nil {
		return nil
	}
	var pairs []*Element
	for _, sets := range state.SelectElements("transient_attributes") {
		for _, set := range sets.SelectElements("instance_attributes") {
			pairs = append(pairs, set.SelectElements("nvpair")...)
		}
	}
	return pairs
}

// Histories returns the lrm_resource elements in a node_state. state may be nil.
func Histories(state *Element) []*Element {
	if state == nil {
		return nil
	}
	var all []*Element
	for lrm := range state.SelectElementsSeq("lrm") {
		for list := range lrm.SelectElementsSeq("lrm_resources") {
			all = slices.Grow(all, len(list.Child))
			for _, t := range list.Child {
				if e, ok := t.(*Element); ok && e.Tag == "lrm_resource" {
					all = append(all, e)
				}
			}
		}
	}
	return all
}

// Operations returns the lrm_rsc_op elements of a resource history.
func Operations(history *Element) []*Element { return history.SelectElements("lrm_rsc_op") }

// RecoveredTag is the name of the element that RecoveredFailure returns.
const RecoveredTag = "recovered_failure"

// RecoveredFailure returns the failure from which a resource had recovered before its node last joined, or nil. The element has
// the attributes of an lrm_rsc_op, but is only shown. It must not decide anything, because the operations after it are missing.
func RecoveredFailure(history *Element) *Element { return history.SelectElement(RecoveredTag) }

// OperationsWithRecovered returns the Operations of a resource history, and its RecoveredFailure if it has one.
func OperationsWithRecovered(history *Element) []*Element {
	if e := RecoveredFailure(history); e != nil {
		return append(Operations(history), e)
	}
	return Operations(history)
}

// NewTransient returns a new transient_attributes element with the given nvpairs. node is the node ID.
func NewTransient(node string, pairs ...*Element) *Element {
	set := NewElement("instance_attributes", "id", "status-"+node)
	for _, pair := range pairs {
		set.AddChild(pair)
	}
	sets := NewElement("transient_attributes", "id", node)
	sets.AddChild(set)
	return sets
}

// NewTransientPair returns the nvpair for a transient attribute, with the ID that pacemaker-attrd would give it.
func NewTransientPair(node, name, value string) *Element {
	return NewElement("nvpair", "id", SafeID("status-"+node+"-"+name), "name", name, "value", value)
}

// NewHistories returns a new lrm element with the given resource histories. node is the node ID.
func NewHistories(node string, histories ...*Element) *Element {
	list := NewElement("lrm_resources")
	for _, h := range histories {
		list.AddChild(h)
	}
	lrm := NewElement("lrm", "id", node)
	lrm.AddChild(list)
	return lrm
}

// ModifyStatus returns an operation that merges complete or partial node_state elements into the status section.
func ModifyStatus(states ...*Element) Op {
	status := NewElement("status")
	for _, s := range states {
		status.AddChild(s)
	}
	return Op{Kind: Modify, XML: string(Print(status))}
}

// NodeStatePath returns the XPath of the node_state with the given node ID.
func NodeStatePath(node string) string { return "/cib/status/node_state[@id='" + node + "']" }

// TransientPath returns the XPath of all transient attributes of a node.
func TransientPath(node string) string {
	return NodeStatePath(node) + "/transient_attributes/instance_attributes/nvpair"
}

// HistoryPath returns the XPath of the history of a resource on a node.
func HistoryPath(node, rsc string) string {
	return NodeStatePath(node) + "/lrm/lrm_resources/lrm_resource[@id='" + rsc + "']"
}

// Stopped reports whether a resource history shows the resource as inactive on the node. That is the case if the last
// operation is a successful stop or a probe that did not find the resource.
func Stopped(history *Element) bool {
	operation, rc := lastCompleted(history)
	return operation == "stop" && rc == "0" || operation == "monitor" && rc == "7"
}

// MayBeActive reports whether a resource history has an operation, and shows neither that the resource is stopped nor that a
// probe has found it unable to run on the node.
func MayBeActive(history *Element) bool {
	ops := Operations(history)
	return len(ops) > 0 && !Stopped(history) && !slices.ContainsFunc(ops, func(e *Element) bool {
		op, rc := ReadRawEntry(e), Value(e, "rc-code")
		return op.IsLast() && op.Probe() && (rc == "2" || rc == "5")
	})
}

// Started reports whether the last operation in a resource history is a successful start.
func Started(history *Element) bool {
	operation, rc := lastCompleted(history)
	return operation == "start" && rc == "0"
}

// lastCompleted returns the last operation in a resource history that does not recur, or "" if it has not completed.
func lastCompleted(history *Element) (operation, rc string) {
	last := history.FindElement("./lrm_rsc_op[@id='" + history.SelectAttrValue("id", "") + "_last_0']")
	if last == nil || last.SelectAttrValue("op-status", "") != "0" {
		return "", ""
	}
	return last.SelectAttrValue("operation", ""), last.SelectAttrValue("rc-code", "")
}

// PathsClearedOnJoin returns the paths, relative to a node_state, of the history that is deleted when the node joins.
// They select everything except the lrm_resource elements that record a shutdown-lock.
func PathsClearedOnJoin() []string {
	const each = "lrm/lrm_resources/lrm_resource"
	return []string{each + "[not(@shutdown-lock) or @shutdown-lock='0']", each + "/*"}
}

// SafeID replaces each character that is not allowed in an XML ID with a dot, as Pacemaker does.
func SafeID(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_', c == '.', c > 0x7f:
			return c
		}
		return '.'
	}, text)
}

// OperationPath returns the XPath of the entry with the given ID in the history of a resource on a node.
func OperationPath(node, rsc, id string) string {
	return HistoryPath(node, rsc) + "/lrm_rsc_op[@id='" + id + "']"
}
