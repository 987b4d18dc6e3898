package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/status/remedy"
)

// promotion explains why an instance of a promotable clone is promoted, or why none is. list holds the instances.
func (e *explainer) promotion(list []*model.Resource) []Cause {
	r, clone := list[0], list[0].Top()
	due := func(k *model.Resource) bool { return e.result.Assigned(k) != nil && k.Role == model.RolePromoted }
	if !clone.Promotable || !slices.ContainsFunc(list, func(k *model.Resource) bool { return len(k.RunningOn) > 0 }) {
		return nil
	}
	if slices.ContainsFunc(list, due) {
		return append(e.promoted(list), e.replacedPrimaries(r)...)
	}
	if lacks := e.lacksTickets(r, true); lacks != nil {
		return lacks
	}
	switch {
	case clone.TargetRole == model.RoleUnpromoted || r.TargetRole == model.RoleUnpromoted:
		return []Cause{{Kind: Disabled, Subject: clone.ConfiguredID(), Text: "it cannot be promoted (target-role=Unpromoted)",
			Undo: remedy.Run(remedy.Meta(clone.ConfiguredID(), false, "target-role", "")).Or(remedy.Run(remedy.Meta(r.ConfiguredID(), false, "target-role", "")))}}
	case clone.PromotedMax == 0:
		return []Cause{{Kind: InstanceLimit, Subject: clone.ConfiguredID(), Text: "it cannot be promoted (promoted-max=0)",
			Undo: remedy.Run(remedy.Meta(clone.ConfiguredID(), false, "promoted-max", "1"))}}
	}
	var out []Cause
	for _, k := range list {
		for _, n := range k.RunningOn {
			if cause := e.unavailable(n); cause != nil {
				out = append(out, *cause)
			}
			for _, p := range e.preferencesAs(k, n, model.RolePromoted) {
				if p.score <= -model.Infinity {
					out = append(out, Cause{Kind: locationKind(p.Location, Location), Subject: p.ID, Where: n.Name, Undo: removeMove(p.Location),
						Text: fmt.Sprintf("constraint '%s' prevents its promotion there%s", p.ID, e.describeRule(p, k, n))})
				}
			}
		}
	}
	out = append(out, e.missingPrimaryCauses(list)...)
	if scores := e.promotionScores(list); out == nil && scores == nil {
		out = append(out, Cause{Kind: NoPromotion, Subject: r.ConfiguredID(),
			Text: "no instance is promoted because its agent has not set a promotion score on any node; the agent sets one when an instance is ready for promotion",
			Undo: agentOutput(r)})
	} else if out == nil && len(e.plans(list)) == 0 {
		out = append(out, Cause{Kind: PromotionScore, Subject: r.ConfiguredID(), Text: "no instance is promoted; promotion scores: " + strings.Join(scores, ", ")})
	}
	return append(out, e.replacedPrimaries(r)...)
}

// replacedPrimaries returns a cause for each node whose promotion score the cluster has removed.
func (e *explainer) replacedPrimaries(r *model.Resource) (out []Cause) {
	for _, n := range e.c.Nodes {
		if score, ok := promotionclaim.Replaced(n, model.BaseName(r.ID)); ok {
			out = append(out, Cause{Kind: PromotionScore, Subject: r.ConfiguredID(),
				Text: fmt.Sprintf("%s lost its promotion score of %s, because it was fenced and replaced as the promoted node; "+
					"its data may be outdated", n.Name, score),
				Undo: remedy.Advise("make %s a replica again, and the agent gives it a new score", n.Name)})
		}
	}
	return out
}

// promoted returns the constraints and promotion scores that explain where the clone is promoted.
func (e *explainer) promoted(list []*model.Resource) []Cause {
	var out []Cause
	for _, k := range list {
		if k.Role != model.RolePromoted {
			continue
		}
		for _, n := range k.RunningOn {
			for _, p := range e.preferencesAs(k, n, model.RolePromoted) {
				if p.score > 0 {
					out = append(out, Cause{Kind: Preference, Subject: p.ID, Where: n.Name,
						Text: fmt.Sprintf("constraint '%s' prefers this node for promotion with score %s%s", p.ID, model.ScoreText(p.score), e.describeRule(p, k, n)),
						Undo: removeMove(p.Location)})
				}
			}
			if k.Stickiness > 0 {
				out = append(out, Cause{Kind: Stickiness, Subject: k.ConfiguredID(), Where: n.Name,
					Text: fmt.Sprintf("its resource-stickiness of %s counts for its promotion there", model.ScoreText(k.Stickiness))})
			}
		}
	}
	if scores := e.promotionScores(list); len(scores) > 0 {
		out = append(out, Cause{Kind: PromotionScore, Subject: list[0].ConfiguredID(), Text: "promotion scores set by its agent: " + strings.Join(scores, ", ")})
	}
	return out
}

// promotionScores returns the promotion score that the agent has set on each node, formatted as "NODE SCORE".
func (e *explainer) promotionScores(list []*model.Resource) []string {
	var out []string
	for _, n := range e.c.Nodes {
		for _, k := range list {
			if v, ok := n.Attributes.Lookup("master-" + model.BaseName(k.ID)); ok && slices.Contains(k.RunningOn, n) {
				out = append(out, n.Name+" "+v)
			}
		}
	}
	return out
}

// agentOutput returns the advice on how to see what the agent of r reports.
func agentOutput(r *model.Resource) remedy.Remedy {
	if inContainer(r) {
		return remedy.Advise("the log of its container shows the agent's output")
	}
	return remedy.Advise("to see what the agent reports, run on one of its nodes: pcs resource debug-monitor %s --full", r.ConfiguredID())
}
