// Package fencingstandby stores the standby of a node that was fenced repeatedly.
//
// The DC sets the permanent node attribute Attribute in the change that records the node's join. The attribute is
// separate from "standby", so the cluster can end its own standby without ending an administrator's standby. The
// scheduler ignores the attribute if a resource can run nowhere else. The standby ends with the first resource that the
// cluster starts on the node, and the DC then deletes the attribute.
package fencingstandby

import (
	"fmt"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// Attribute is the name of the node attribute. Its value is the number of fencings that caused the standby.
const Attribute = "fencing-standby"

// Fencings returns the value of Attribute in an element of the nodes section, or 0. node may be nil.
func Fencings(node *cib.Element) int {
	if _, pair := find(node); pair != nil {
		n, _ := strconv.Atoi(cib.PairValue(pair))
		return max(0, n)
	}
	return 0
}

// find returns the nvpair of Attribute and its set. If there is no such nvpair, it returns the first set that can hold
// one, or nil.
func find(node *cib.Element) (set, pair *cib.Element) {
	if node == nil {
		return nil, nil
	}
	for s := range node.SelectElementsSeq(cib.InstanceAttributes) {
		for p := range s.SelectElementsSeq("nvpair") {
			if cib.Name(p) == Attribute {
				return s, p
			}
		}
		if set == nil && cib.ID(s) != "" && s.SelectElement("rule") == nil {
			set = s
		}
	}
	return set, nil
}

// Ended reports whether the cluster has started or promoted a resource on a node since the node joined. state is the
// node_state, and may be nil. A resource that a probe has found does not end the standby.
func Ended(state *cib.Element) bool {
	return slices.ContainsFunc(cib.Histories(state), func(history *cib.Element) bool {
		return slices.ContainsFunc(cib.Operations(history), func(e *cib.Element) bool {
			task := cib.Value(e, "operation")
			return task == ophistory.Start || task == ophistory.Promote || task == ophistory.MigrateFrom
		})
	})
}

// SetOp returns the operation that sets Attribute in an element of the nodes section.
func SetOp(node *cib.Element, fencings int) cib.Op {
	oldSet, oldPair := find(node)
	setID := "nodes-" + cib.ID(node)
	if oldSet != nil {
		setID = cib.ID(oldSet)
	}
	pairID := setID + "-" + Attribute
	if oldPair != nil {
		pairID = cib.ID(oldPair)
	}
	set := cib.NewElement(cib.InstanceAttributes, "id", setID)
	set.AddChild(cib.NewElement("nvpair", "id", pairID, "name", Attribute, "value", strconv.Itoa(fencings)))
	entry := cib.NewElement("node", "id", cib.ID(node), "uname", cib.NodeName(node))
	entry.AddChild(set)
	section := cib.NewElement("nodes")
	section.AddChild(entry)
	return cib.Op{Kind: cib.Modify, XML: string(cib.Print(section))}
}

// DeleteOp returns the operation that deletes Attribute from an element of the nodes section.
func DeleteOp(node *cib.Element) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: fmt.Sprintf(
		"/cib/configuration/nodes/node[@id='%s']/instance_attributes/nvpair[@name='%s']", cib.ID(node), Attribute)}
}

// Reason returns the cause of the standby as a clause, such as "it was fenced 3 times".
func Reason(fencings int) string {
	if fencings == 1 {
		return "it was fenced"
	}
	return fmt.Sprintf("it was fenced %d times", fencings)
}
