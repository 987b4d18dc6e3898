package explain

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status"
)

// explainNode explains the state of a node, and why each resource does or does not run there. It returns nil if there
// is no such node.
func (e *explainer) explainNode(name string) *Chain {
	at := slices.IndexFunc(e.c.Nodes, func(n *model.Node) bool { return strings.EqualFold(n.Name, name) })
	if at < 0 {
		return nil
	}
	n := e.c.Nodes[at]
	chain := &Chain{Resource: n.Name, State: describeNode(n, e.activeOn(n))}
	chain.Details = e.failureDetails(func(f status.Failure) bool { return strings.EqualFold(f.Node, n.Name) })
	for _, d := range e.result.Summary {
		r := e.c.Resource(d.Resource)
		if !d.Node && r != nil && (onNode(r, n) || e.assignedTo(r, n)) {
			chain.Plans = append(chain.Plans, describePlan(d))
		}
	}
	if cause := e.unavailable(n); cause != nil {
		cause.Where = ""
		chain.Causes = []Cause{*cause}
		return chain
	}
	chain.Causes = e.absentResources(n)
	return chain
}

// activeOn returns the IDs of the primitives that are active on n.
func (e *explainer) activeOn(n *model.Node) (ids []string) {
	for _, r := range e.c.All {
		if r.Kind == model.Primitive && slices.Contains(r.RunningOn, n) && !slices.Contains(ids, r.ConfiguredID()) {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

func describeNode(n *model.Node, active []string) string {
	state, verb := "is online", " and runs "
	switch {
	case n.Unclean:
		state, verb = "is unclean", " and may still run "
	case !n.Online:
		state, verb = "is offline", " and last ran "
	}
	switch {
	case len(active) > 0:
		return state + verb + joinNames(active)
	case n.Online && !n.Unclean:
		return state + " and runs no resources"
	}
	return state
}

// absentResources returns the reasons why top-level resources are not active on the available node n. Resources with
// the same reason share one cause.
func (e *explainer) absentResources(n *model.Node) []Cause {
	type reason struct{ text, undo string }
	var order []reason
	ids := map[reason][]string{}
	for _, top := range e.c.Resources {
		list := e.primitives(top.ConfiguredID())
		if len(list) == 0 || top.Removed || onNode(top, n) || e.assignedTo(top, n) || incompatibleNode(list[0], n) {
			continue
		}
		key := reason{text: "it could run here, but the scheduler places it elsewhere"}
		if cause := e.whyAbsent(list, n); cause != nil {
			key = reason{cause.Text, cause.Undo}
		}
		if ids[key] == nil {
			order = append(order, key)
		}
		ids[key] = append(ids[key], top.ConfiguredID())
	}
	var out []Cause
	for _, key := range order {
		out = append(out, Cause{Text: joinNames(ids[key]) + ": " + key.text, Undo: key.undo})
	}
	return out
}

// whyAbsent returns the reason why a resource cannot run on n, or nil if it can. list holds the resource's primitives.
func (e *explainer) whyAbsent(list []*model.Resource, n *model.Node) *Cause {
	r := list[0]
	if stopped := slices.IndexFunc(list, func(k *model.Resource) bool { return !active(k) }); r.Number >= 0 && stopped > 0 {
		r = list[stopped]
	}
	if !active(r) {
		e.explained = map[string]bool{r.ConfiguredID(): true}
		if causes := e.clusterWideCauses(r); len(causes) > 0 {
			return &causes[0]
		}
	}
	return e.whyNotOn(r, n)
}
