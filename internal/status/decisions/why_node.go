package decisions

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/fence"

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
	chain.Details = append(chain.Details, e.fencingDetails(n)...)
	if len(n.Released) > 0 {
		chain.Details = append(chain.Details, "its lease has ended, so it has given up "+joinNames(n.Released))
	}
	for _, d := range e.result.Summary {
		r := e.c.Resource(d.Resource)
		if !d.IsAboutNode() && r != nil && (onNode(r, n) || e.assignedTo(r, n)) {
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

// fencingDetails gives the recorded cause of the fencing of n that is in progress, or else of its last one.
func (e *explainer) fencingDetails(n *model.Node) []string {
	if why := fence.PendingCause(e.doc, n.Name); why != nil {
		return []string{"it is being fenced because " + why.String()}
	}
	for _, r := range slices.Backward(fence.Records(e.doc)) {
		if r.Target == n.Name && r.IsCompletedFencing() {
			at := time.UnixMilli(r.CompletedMS).In(e.now.Location()).Format(time.DateTime)
			return []string{"it was last fenced at " + at + " because " + r.Cause.String()}
		}
	}
	return nil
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
	var out []Cause
	ids := map[[2]string][]string{}
	key := func(c Cause) [2]string { return [2]string{c.Text, c.Undo.Key()} }
	for _, top := range e.c.Resources {
		list := e.primitives(top.ConfiguredID())
		if len(list) == 0 || top.Removed || onNode(top, n) || e.assignedTo(top, n) || incompatibleNode(list[0], n) {
			continue
		}
		cause := e.whyAbsent(list, n)
		if cause == nil {
			cause = e.whyElsewhere(list[0], n)
		}
		if ids[key(*cause)] == nil {
			out = append(out, Cause{Kind: cause.Kind, Subject: cause.Subject, Text: cause.Text, Undo: cause.Undo})
		}
		ids[key(*cause)] = append(ids[key(*cause)], top.ConfiguredID())
	}
	for i, cause := range out {
		out[i].Text = joinNames(ids[key(cause)]) + ": " + cause.Text
	}
	return out
}

// whyElsewhere returns the reason why r is placed on another node than n, although it could run on n.
func (e *explainer) whyElsewhere(r *model.Resource, n *model.Node) *Cause {
	const intro = "it could run here, but "
	there := e.result.Assigned(r)
	if there == nil {
		return &Cause{Kind: Score, Text: intro + "the scheduler places it elsewhere"}
	}
	own, _ := e.result.Score(r, there)
	other, _ := e.result.Score(r, n)
	if own == other {
		return &Cause{Kind: Tie, Text: intro + "it is placed on " + there.Name + ", and no node is preferred"}
	}
	causes := append(e.preferenceCauses(r, there), e.lowerScoreCause(r, n, other, own))
	causes[0].Text = intro + causes[0].Sentence()
	return &causes[0]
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
