package sched

import (
	"slices"
)

// OmittedAction is an action that the scheduler considered and left out of the graph.
type OmittedAction struct {
	Key, Node string // Node is empty if the action has no node
	Optional  bool   // the action is not needed; otherwise it is needed but cannot run
	Pseudo    bool
}

// OmittedActions returns the actions that are not in the graph, the newest first.
func (t *Result) OmittedActions() []OmittedAction {
	var omitted []OmittedAction
	for _, a := range slices.Backward(t.actions) {
		if a.inGraph {
			continue
		}
		o := OmittedAction{Key: a.key, Optional: a.is(optional), Pseudo: a.is(pseudo)}
		if node := a.node.modelNode(); node != nil {
			o.Node = node.Name
		}
		omitted = append(omitted, o)
	}
	return omitted
}
