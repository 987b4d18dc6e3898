package crmtools

import (
	"bytes"
	"fmt"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// DecisionXML returns a "Transition Summary" line in the XML format of crm_simulate.
func DecisionXML(d sched.Decision) *cib.Element {
	if d.IsAboutNode() {
		e := cib.NewElement("node_action", "task", d.Change, "node", d.Resource)
		if d.Reason != "" {
			e.CreateAttr("reason", d.Reason)
		}
		return e
	}
	e := cib.NewElement("rsc_action", "action", strings.ToLower(d.Change), "resource", d.Resource)
	for _, a := range movement(d) {
		e.CreateAttr(a[0], a[1])
	}
	if d.Reason != "" {
		e.CreateAttr("reason", d.Reason)
	}
	if d.Blocked {
		e.CreateAttr("blocked", "true")
	}
	return e
}

// movement returns the XML attributes for the source and destination nodes and roles of a decision.
func movement(d sched.Decision) [][2]string {
	role, next := [2]string{"role", d.Role.String()}, [2]string{"next-role", d.NextRole.String()}
	roles := d.Role > model.RoleStarted || d.NextRole > model.RoleUnpromoted
	only := func(node string) [][2]string {
		if roles {
			return [][2]string{role, {"node", node}}
		}
		return [][2]string{{"node", node}}
	}
	switch stays := d.From == d.To; {
	case d.Role <= model.RoleStopped && d.Change == "Start":
		return [][2]string{{"node", d.To}}
	case d.Role <= model.RoleStopped && roles:
		return [][2]string{role, next, {"dest", d.To}}
	case d.To == "" || d.Change == "Recover" && stays:
		return only(d.From)
	case d.Role == d.NextRole && stays && roles:
		return [][2]string{role, {"source", d.From}}
	case stays && roles:
		return [][2]string{role, next, {"source", d.From}}
	case stays:
		return [][2]string{{"source", d.From}}
	case roles && d.Role == d.NextRole:
		return [][2]string{{"source", d.From}, {"dest", d.To}, role}
	case roles:
		return [][2]string{role, {"source", d.From}, next, {"dest", d.To}}
	}
	return [][2]string{{"source", d.From}, {"dest", d.To}}
}

// ScoreXML returns a score or utilization line in the XML format of crm_simulate. It returns nil for lines that appear
// only in text output.
func ScoreXML(r sched.ScoreLine) *cib.Element {
	var e *cib.Element
	switch score := model.ScoreText(r.Score); r.Kind {
	case sched.AllocationScore:
		return cib.NewElement("node_weight", "function", r.Stage, "node", r.Node, "score", score, "id", r.Resource)
	case sched.PromotionScore:
		e = cib.NewElement("promotion_score", "id", r.Resource, "score", score)
		if r.Node != "" {
			e.CreateAttr("node", r.Node)
		}
		return e
	case sched.Capacity:
		e = cib.NewElement("capacity", "node", r.Node, "comment", r.Stage)
	case sched.SecretsDiffer:
		return nil
	default:
		e = cib.NewElement("utilization", "resource", r.Resource, "node", r.Node, "function", r.Stage)
	}
	for _, a := range r.Amounts {
		amount := cib.NewElement(a.Name)
		amount.SetText(a.Value)
		e.AddChild(amount)
	}
	return e
}

// DotWithOmitted returns the transition graph in the DOT format, with a dashed vertex for each action
// that is not part of the transition. Such a vertex is blue if the action is optional, and red if it is blocked.
func DotWithOmitted(result *sched.Result) []byte {
	dot := bytes.TrimSuffix(result.Graph.Dot(), []byte("}\n"))
	for _, a := range result.OmittedActions() {
		color, font := "red", "black"
		if a.Optional {
			color = "blue"
		}
		if a.Pseudo {
			font = "orange"
		}
		dot = fmt.Appendf(dot, "%q [ style=dashed color=%q fontcolor=%q]\n", strings.TrimSpace(a.Key+" "+a.Node), color, font)
	}
	return append(dot, "}\n"...)
}
