package stateless

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// releasedAttr marks a resource's history on a lost node whose stop is a release. Its value is the node's incarnation,
// so the mark says nothing about a later membership. A join and a fencing erase it with the history.
const releasedAttr = "released"

// RecordRelease returns the operations that record the given primitives as stopped on the lost member with the given
// node_state. Like a fencing, they erase the earlier history, with its failures and pending operations.
func RecordRelease(doc *cib.Document, state *cib.Element, primitives []string, nowS int64) (ops []cib.Op) {
	node := ophistory.Node{ID: cib.ID(state), Name: cib.NodeName(state)}
	stop := ophistory.Result{
		Op: ophistory.Op{
			Operation:     ophistory.Stop,
			TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String(),
		},
		CallID: ophistory.LastCallID(doc, node.ID) + 1,
		RunAt:  nowS,
	}
	var histories []*cib.Element
	read := option.NewReader(doc)
	for _, p := range cib.AllPrimitives(doc) {
		if !slices.Contains(primitives, cib.ID(p)) {
			continue
		}
		merged, _ := read.Primitive(p)
		agent := cib.AgentOf(merged)
		for _, id := range historyIDs(state, cib.ID(p)) {
			stop.Op.Rsc = graph.Resource{ID: id, Class: agent.Standard, Provider: agent.Provider, Type: agent.Type}
			history := ophistory.NewHistory(node.Name, stop)
			history.CreateAttr(releasedAttr, cib.Incarnation(state))
			histories = append(histories, history)
			ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(node.ID, id)})
		}
	}
	change := cib.NewElement("node_state", "id", node.ID)
	change.AddChild(cib.NewHistories(node.ID, histories...))
	return append(ops, cib.ModifyStatus(change))
}

// historyIDs returns the IDs under which a node_state has the history of a primitive or of its instances. If there is
// none, it returns the ID of the primitive.
func historyIDs(state *cib.Element, primitive string) (ids []string) {
	for _, history := range cib.Histories(state) {
		if primitiveOf(history) == primitive {
			ids = append(ids, cib.ID(history))
		}
	}
	if ids == nil {
		return []string{primitive}
	}
	return ids
}

func primitiveOf(history *cib.Element) string {
	primitive, _, _ := strings.Cut(cib.ID(history), ":")
	return primitive
}

// Released returns the primitives whose release RecordRelease has recorded in a node_state.
func Released(state *cib.Element) (primitives []string) {
	for _, history := range cib.Histories(state) {
		if IsReleased(state, history) && !slices.Contains(primitives, primitiveOf(history)) {
			primitives = append(primitives, primitiveOf(history))
		}
	}
	return primitives
}

// IsReleased reports whether RecordRelease has written a resource's history in a node_state.
func IsReleased(state, history *cib.Element) bool {
	mark := history.SelectAttr(releasedAttr)
	return mark != nil && mark.Value == cib.Incarnation(state)
}
