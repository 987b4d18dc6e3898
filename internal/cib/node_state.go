package cib

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/value"
)

// This file has the accessors for a node_state element, whose attributes status.go describes. They read the values
// that a gpcs DC writes. InMembership, RecordedOnline and package model also understand the timestamps that Pacemaker
// 2.1.7 and later write.

// DCNodeID returns the ID of the node that last recorded itself as the DC.
func DCNodeID(doc *Document) string { return Value(doc.Root(), "dc-uuid") }

// NodeStateByName returns the node_state of the named node, or nil. doc may be nil.
func NodeStateByName(doc *Document, name string) *Element {
	for _, state := range NodeStates(doc) {
		if NodeName(state) == name {
			return state
		}
	}
	return nil
}

// IsRemoteEntry reports whether an element of the nodes section belongs to a remote or guest node.
func IsRemoteEntry(node *Element) bool { return Value(node, "type") == "remote" }

// IsRemoteState reports whether a node_state belongs to a remote or guest node.
func IsRemoteState(state *Element) bool { return Value(state, "remote_node") == "true" }

// RecordedUp reports whether a cluster node is recorded as a member, or a remote node as connected.
func RecordedUp(state *Element) bool { return Value(state, "in_ccm") == "true" }

// RecordedDown reports whether a node is recorded as lost or disconnected. If a node has no recorded state, both
// RecordedUp and RecordedDown return false.
func RecordedDown(state *Element) bool { return Value(state, "in_ccm") == "false" }

// ControllerOnline reports whether the node's controller is recorded as running.
func ControllerOnline(state *Element) bool { return Value(state, "crmd") == "online" }

// ControllerOffline reports whether the node's controller is recorded as stopped. If a node has no recorded state,
// both ControllerOnline and ControllerOffline return false.
func ControllerOffline(state *Element) bool { return Value(state, "crmd") == "offline" }

// InMembership is like RecordedUp, but accepts any spelling of true, and the time at which the node joined.
func InMembership(state *Element) bool {
	since := Value(state, "in_ccm")
	return value.True(since) || since != "" && since[0] >= '1' && since[0] <= '9'
}

// RecordedOnline reports whether the node is a member and its controller is running. While a node is down, in_ccm is
// "false" and crmd is "offline", or both are 0. Any other recorded value means that the node is up.
func RecordedOnline(state *Element) bool {
	down := []string{"", "false", "0", "offline"}
	return !slices.Contains(down, Value(state, "in_ccm")) && !slices.Contains(down, Value(state, "crmd"))
}

// HasJoined reports whether the node has joined the DC.
func HasJoined(state *Element) bool { return Value(state, "join") == "member" }

// ExpectedUp reports whether the DC expects the node to be a member.
func ExpectedUp(state *Element) bool { return Value(state, "expected") == "member" }

// ExpectedDown reports whether the DC expects the node to be down, as it does after a clean shutdown or fencing.
func ExpectedDown(state *Element) bool { return Value(state, "expected") == "down" }

// LeftInMaintenance is an attribute of the node_state of an offline member. It is "1" if the member or the cluster has been in
// maintenance ever since the member stopped or was lost. Such a node does not stop its resources, even without quorum.
const LeftInMaintenance = "left_in_maintenance"

// KnownInactive reports whether a cluster node is known to run no resource, not even an unmanaged one. That is the case
// if the node is expected to be down and has no lrm element. The DC adds that element when the node joins, and deletes
// it when the node is fenced or confirmed to be off. state may be nil.
func KnownInactive(state *Element) bool {
	return state != nil && ExpectedDown(state) && state.SelectElement("lrm") == nil
}

// Incarnation returns the ID of the node's recorded membership. It changes whenever the node joins again.
func Incarnation(state *Element) string { return Value(state, "incarnation") }

// FencedIncarnation returns the value that Incarnation had when the node was last fenced.
func FencedIncarnation(state *Element) string { return Value(state, "fenced") }

// WatchdogTimeoutMS returns the watchdog timeout that the node has announced, or 0.
func WatchdogTimeoutMS(state *Element) int64 {
	ms, _ := strconv.ParseInt(Value(state, "watchdog"), 10, 64)
	return ms
}

// AnnouncesWatchdog reports whether the node has announced exactly this watchdog timeout. A node without an
// announcement has the timeout 0.
func AnnouncesWatchdog(state *Element, timeoutMS int64) bool {
	return OptionalAttr(state, "watchdog").Or("0") == strconv.FormatInt(timeoutMS, 10)
}

// SwitchOnAttr is the node_state attribute that lists the fence devices which still have to power the node on.
const SwitchOnAttr = "switch-on"

// AwaitsSwitchOn reports whether a fencing reboot has powered the node off but has not powered it on again yet.
func AwaitsSwitchOn(state *Element) bool { return Value(state, SwitchOnAttr) != "" }

// SwitchOnDevices returns the fence devices that still have to power the node on, or nil.
func SwitchOnDevices(state *Element) []string {
	if !AwaitsSwitchOn(state) {
		return nil
	}
	return strings.Split(Value(state, SwitchOnAttr), ",")
}

// TransientSets returns the transient_attributes element of a node_state, or nil.
func TransientSets(state *Element) *Element { return state.SelectElement("transient_attributes") }

// WithNodeID returns a copy of a node or node_state element for another node ID. The copy of a node_state has no transient
// attributes, because their IDs contain the node ID. A node loses them anyway when it leaves or joins.
func WithNodeID(e *Element, id string) *Element {
	moved := NewElement(e.Tag)
	moved.Attr = slices.Clone(e.Attr)
	moved.CreateAttr("id", id)
	for _, child := range e.ChildElements() {
		if child.Tag == "transient_attributes" {
			continue
		}
		if child = child.Copy(); child.Tag == "lrm" {
			child.CreateAttr("id", id)
		}
		moved.AddChild(child)
	}
	return moved
}

// ExchangeNodeAttribute swaps the values of a permanent or transient attribute between two nodes. It does nothing
// unless both nodes have the attribute.
func ExchangeNodeAttribute(doc *Document, name, nodeA, nodeB string) {
	a, b := nodeAttribute(doc, nodeA, name), nodeAttribute(doc, nodeB, name)
	if a != nil && b != nil {
		valueA, valueB := Value(a, "value"), Value(b, "value")
		a.CreateAttr("value", valueB)
		b.CreateAttr("value", valueA)
	}
}

// nodeAttribute returns the nvpair of a node attribute, or nil. A transient attribute takes precedence.
func nodeAttribute(doc *Document, node, name string) *Element {
	for _, e := range slices.Concat(NodeStates(doc), Nodes(doc)) {
		if NodeName(e) != node {
			continue
		}
		for _, pair := range e.FindElements(".//instance_attributes/nvpair") {
			if Value(pair, "name") == name {
				return pair
			}
		}
	}
	return nil
}
