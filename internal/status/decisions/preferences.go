package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
)

// This file explains the choice among the nodes on which a resource is allowed to run.

// preferenceCauses returns the constraints and the stickiness that favour the node here.
func (e *explainer) preferenceCauses(r *model.Resource, here *model.Node) []Cause {
	var out []Cause
	for _, p := range e.preferences(r, here) {
		if p.score > 0 {
			out = append(out, Cause{Kind: Preference, Subject: p.ID, Where: here.Name, Undo: removeMove(p.Location),
				Text: fmt.Sprintf("constraint '%s' prefers this node with score %s%s", p.ID, model.ScoreText(p.score), e.describeRule(p, r, here))})
		}
	}
	for _, p := range e.partners(r) {
		lacksPartner := func(n *model.Node) bool {
			there, _ := e.placementOf(p, n)
			return !there && n.Available() && !incompatibleNode(r, n)
		}
		if p.Score > 0 && p.DependentRole != model.RolePromoted && !lacksPartner(here) && slices.ContainsFunc(e.c.Nodes, lacksPartner) {
			_, state := e.placementOf(p, here)
			out = append(out, Cause{Kind: Colocation, Subject: p.ID, Where: here.Name,
				Text: byConstraint(p.ID, fmt.Sprintf("puts it beside %s, which %s (score %s)", p.Primary.ID, state, model.ScoreText(p.Score)))})
		}
	}
	if prev := e.memberBefore(r); prev != nil && r.Parent.Colocated() && len(out) > 0 {
		out = append(out, Cause{Kind: Container, Subject: r.Parent.ConfiguredID(), Where: here.Name,
			Text: fmt.Sprintf("it follows %s, which precedes it in group %s", prev.ConfiguredID(), r.Parent.ConfiguredID())})
	}
	out = append(out, e.dependentPreferences(r, here)...)
	if r.Stickiness > 0 && slices.Equal(r.RunningOn, []*model.Node{here}) && (r.Number < 0 || r.Top().CloneMax < len(e.c.Nodes)) {
		out = append(out, Cause{Kind: Stickiness, Subject: r.ConfiguredID(), Where: here.Name,
			Text: fmt.Sprintf("it stays where it is with resource-stickiness %s", model.ScoreText(r.Stickiness))})
	}
	return out
}

// dependentPreferences returns the preferences for the node here of the resources that follow r. The scheduler adds
// them to the scores of r. It names their stickiness only if r has none of its own.
func (e *explainer) dependentPreferences(r *model.Resource, here *model.Node) []Cause {
	if r.Number >= 0 {
		return nil // an instance of a clone takes its dependents into account only in some cases
	}
	var out []Cause
	seen := e.preferences(r, here)
	for _, k := range e.followers(r, 1) {
		for _, p := range e.preferences(k, here) {
			if p.score > 0 && !slices.Contains(seen, p) {
				seen = append(seen, p)
				out = append(out, Cause{Kind: Preference, Subject: p.ID, Where: here.Name, Undo: removeMove(p.Location),
					Text: fmt.Sprintf("%s is colocated with it, and constraint '%s' prefers this node for %[1]s with score %[3]s",
						p.Resource.ConfiguredID(), p.ID, model.ScoreText(p.score))})
			}
		}
		if r.Stickiness == 0 && k.Stickiness > 0 && k.Number < 0 && onNode(k, here) {
			out = append(out, Cause{Kind: Stickiness, Subject: k.ID, Where: here.Name,
				Text: fmt.Sprintf("%s is colocated with it and stays where it is with resource-stickiness %s", k.ID, model.ScoreText(k.Stickiness))})
		}
	}
	return out
}

// alternativeNodes describes other nodes on which r could run. It lists the nodes with a higher location score than the
// current node. If there are none and free is true, meaning that nothing favours the current node, it compares the
// scheduler's final scores.
func (e *explainer) alternativeNodes(r *model.Resource, here *model.Node, free bool) []Cause {
	var preferred, lower []Cause
	var equal []string
	located, _ := e.locationScore(r, here)
	final, _ := e.result.Score(r, here)
	for _, n := range e.c.Nodes {
		if n == here || incompatibleNode(r, n) || e.whyNotOn(r, n) != nil {
			continue
		}
		score, by := e.locationScore(r, n)
		switch there, _ := e.result.Score(r, n); {
		case score > located && by != "":
			preferred = append(preferred, Cause{Kind: Preference, Subject: by, Where: n.Name,
				Text: fmt.Sprintf("constraint '%s' prefers this node with score %s, which is not enough to move it from %s", by, model.ScoreText(score), here.Name),
				Undo: remedy.Advise("preview a move with: pcs plan -- resource move %s %s", r.Top().ConfiguredID(), n.Name)})
		case there == final:
			equal = append(equal, n.Name)
		default:
			lower = append(lower, e.lowerScoreCause(r, n, there, final))
		}
	}
	switch {
	case !free || preferred != nil:
		return preferred
	case equal != nil:
		return append(lower, Cause{Kind: Tie,
			Text: fmt.Sprintf("it could also run on %s, because no node is preferred", strings.Join(equal, " or "))})
	}
	return lower
}

// locationScore returns the sum of the location scores of r on n, and the last constraint that prefers n.
func (e *explainer) locationScore(r *model.Resource, n *model.Node) (score int, by string) {
	for _, p := range e.preferences(r, n) {
		if score = model.AddScores(score, p.score); p.score > 0 {
			by = p.ID
		}
	}
	return score, by
}

// lowerScoreCause explains why r has another score on n than on its own node.
func (e *explainer) lowerScoreCause(r *model.Resource, n *model.Node, there, here int) Cause {
	cause := e.dependentCause(r, n)
	if cause == nil {
		cause = e.antiColocationCause(r, n)
	}
	if cause == nil {
		cause = &Cause{Kind: Score, Text: fmt.Sprintf("its score there is %s, and it is %s on its current node", model.ScoreText(there), model.ScoreText(here))}
	}
	cause.Where = n.Name
	return *cause
}
