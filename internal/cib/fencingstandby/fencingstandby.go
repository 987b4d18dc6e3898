// Package fencingstandby stores the brake that ends the fencing loop of a node.
//
// The brake is kept in permanent node attributes, which the DC sets and only an administrator removes. They are
// separate from "standby", so the cluster can end its own standby without ending an administrator's standby.
//
// In every stage, the node is powered off instead of rebooted if it has to be fenced. Package cib/model has the rules
// for a node that cannot be powered off.
package fencingstandby

import (
	"fmt"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

const (
	// countAttribute holds the number of fencings. The other attributes have no effect without it.
	countAttribute    = "fencing-standby"
	stageAttribute    = "fencing-standby-stage"
	unprovenAttribute = "fencing-standby-unproven"
)

// Attributes returns the names of the node attributes that store the brake.
func Attributes() []string { return []string{countAttribute, stageAttribute, unprovenAttribute} }

// Stage says which resources the cluster may start on a braked node.
type Stage string

const (
	// Standby begins when the node rejoins after it has reached the threshold. The scheduler starts resources on the
	// node only if one of them can run nowhere else.
	Standby Stage = "standby"
	// Released begins with the first such start. The node is no longer in standby.
	Released Stage = "released"
	// Held begins when a braked node is fenced again. The node stays in standby even if it is needed, because a start
	// could restart the loop.
	Held Stage = "held"
)

// Brake is the state of one node's brake. The zero value means that the node is not braked.
type Brake struct {
	Fencings int
	Stage    Stage
	// Unproven is true if the node returned from its latest fencing without a proof. Its resources may have survived.
	Unproven bool
}

// Engaged reports whether the node is braked.
func (b Brake) Engaged() bool { return b.Fencings > 0 }

// InStandby reports whether the brake keeps the node in standby.
func (b Brake) InStandby() bool { return b.Stage == Standby || b.Stage == Held }

// Stored returns the brake that is stored in an element of the nodes section. node may be nil.
func Stored(node *cib.Element) Brake {
	fencings, _ := strconv.Atoi(attribute(node, countAttribute))
	if fencings <= 0 {
		return Brake{}
	}
	b := Brake{fencings, Standby, attribute(node, unprovenAttribute) != ""}
	if stage := Stage(attribute(node, stageAttribute)); stage == Released || stage == Held {
		b.Stage = stage
	}
	return b
}

// Current is like Stored, but returns Released as soon as the node_state shows a start. state may be nil.
func Current(node, state *cib.Element) Brake {
	b := Stored(node)
	if b.Stage == Standby && hasStarted(state) {
		b.Stage = Released
	}
	return b
}

// hasStarted reports whether the cluster has started or promoted a resource on a node since the node joined. A resource
// that a probe has found does not count.
func hasStarted(state *cib.Element) bool {
	return slices.ContainsFunc(cib.Histories(state), func(history *cib.Element) bool {
		return slices.ContainsFunc(cib.Operations(history), func(e *cib.Element) bool {
			task := cib.Value(e, "operation")
			return task == ophistory.Start || task == ophistory.Promote || task == ophistory.MigrateFrom
		})
	})
}

func attribute(node *cib.Element, name string) string {
	if _, pair := find(node, name); pair != nil {
		return cib.PairValue(pair)
	}
	return ""
}

// find returns the named nvpair and its set. If there is no such nvpair, it returns the first set that can hold one, or
// nil.
func find(node *cib.Element, name string) (set, pair *cib.Element) {
	if node == nil {
		return nil, nil
	}
	for s := range node.SelectElementsSeq(cib.InstanceAttributes) {
		for p := range s.SelectElementsSeq("nvpair") {
			if cib.Name(p) == name {
				return s, p
			}
		}
		if set == nil && cib.ID(s) != "" && s.SelectElement("rule") == nil {
			set = s
		}
	}
	return set, nil
}

// StoreOps returns the operations that store b in an element of the nodes section.
func StoreOps(node *cib.Element, b Brake) []cib.Op {
	if !b.Engaged() {
		return []cib.Op{deleteOp(node, countAttribute), deleteOp(node, stageAttribute), deleteOp(node, unprovenAttribute)}
	}
	ops := []cib.Op{setOp(node, countAttribute, strconv.Itoa(b.Fencings)), setOp(node, stageAttribute, string(b.Stage))}
	if b.Unproven {
		return append(ops, setOp(node, unprovenAttribute, "true"))
	}
	return append(ops, deleteOp(node, unprovenAttribute))
}

func deleteOp(node *cib.Element, name string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: fmt.Sprintf("/cib/configuration/nodes/node[@id='%s']/instance_attributes/nvpair[@name='%s']",
		cib.ID(node), name)}
}

func setOp(node *cib.Element, name, value string) cib.Op {
	oldSet, oldPair := find(node, name)
	setID := "nodes-" + cib.ID(node)
	if oldSet != nil {
		setID = cib.ID(oldSet)
	}
	pairID := setID + "-" + name
	if oldPair != nil {
		pairID = cib.ID(oldPair)
	}
	set := cib.NewElement(cib.InstanceAttributes, "id", setID)
	set.AddChild(cib.NewElement("nvpair", "id", pairID, "name", name, "value", value))
	entry := cib.NewElement("node", "id", cib.ID(node), "uname", cib.NodeName(node))
	entry.AddChild(set)
	section := cib.NewElement("nodes")
	section.AddChild(entry)
	return cib.Op{Kind: cib.Modify, XML: string(cib.Print(section))}
}

// Reason returns the cause of the brake as a clause, such as "it was fenced 3 times".
func (b Brake) Reason() string {
	if b.Fencings == 1 {
		return "it was fenced"
	}
	return fmt.Sprintf("it was fenced %d times", b.Fencings)
}

// State returns a predicate that describes the node, such as "is in standby because it was fenced 3 times".
func (b Brake) State(online bool) string {
	switch {
	case b.Stage == Released:
		return "is not rebooted again because " + b.Reason()
	case b.Stage == Held && !online:
		return "is kept off because " + b.Reason()
	}
	return "is in standby because " + b.Reason()
}

// Effect returns the sentences that tell an administrator what the cluster will do with the node, without the last
// period.
func (b Brake) Effect(online bool) string {
	const failure = "the cluster powers it off or blocks the failed resource"
	switch {
	case b.Stage == Standby:
		return "It will run resources only if no other node can. If it fails again, " + failure
	case b.Stage == Released:
		return "It left standby because no other node could run a resource. If it fails again, " + failure
	case !online:
		return "You can start it for repair: it will stay in standby"
	}
	return "It will not run resources, even if no other node can"
}
