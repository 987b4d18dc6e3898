package explain

import (
	"fmt"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rule/syntax"
)

// whyHere explains why the active resource r runs on its current node and not on any other.
func (e *explainer) whyHere(r *model.Resource) []Cause {
	here := r.RunningOn[0]
	if !reachable(here) {
		return []Cause{e.unknownStateCause(here)}
	}
	if cause := e.disabled(r); cause != nil && e.notManaged(r) == nil {
		return []Cause{*cause}
	}
	if cause := e.unavailable(here); here.ShuttingDown && cause != nil {
		if e.c.Config.ShutdownLock {
			cause.Text += ", and the resource stays locked to it until it rejoins (shutdown-lock=true)"
		}
		return []Cause{*cause}
	}
	out := e.lacksTickets(r, false)
	for i := range out {
		out[i].Text += "; the cluster leaves it in its current state until the ticket is available"
	}
	if cause := e.notManaged(r); cause != nil && out == nil {
		out = append(out, *cause)
	}
	if out == nil {
		consequence := "stops all running resources"
		if e.c.Config.NoQuorumPolicy == model.QuorumFreeze {
			consequence = "leaves active resources running but does not start any others (no-quorum-policy=freeze)"
		}
		if cause := e.noQuorum(consequence); cause != nil {
			return []Cause{*cause}
		}
	}
	if cause := e.orderingCycle(r); cause != nil && out == nil {
		return []Cause{*cause}
	}
	if e.result.Assigned(r) == here {
		out = append(out, e.preferenceCauses(r, here)...)
		if r.Number < 0 && !r.IsRemoteConnection && bundleOf(r) == nil && r.Managed {
			out = append(out, e.alternativeNodes(r, here, out == nil)...)
		}
	}
	others := e.nodeCauses(r, true)
	if r.Number < 0 { // r is running and is not a clone, so omit the underlying causes
		for i := range others {
			others[i].From = nil
		}
	}
	return append(out, others...)
}

// preferenceCauses returns the constraints and the stickiness that favour the node on which r is running.
func (e *explainer) preferenceCauses(r *model.Resource, here *model.Node) []Cause {
	var out []Cause
	for _, p := range e.preferences(r, here) {
		if p.score > 0 {
			out = append(out, Cause{Where: here.Name, Text: fmt.Sprintf("constraint '%s' prefers this node with score %s%s", p.constraint, model.ScoreText(p.score), e.describeRule(p, r, here)),
				Undo: undoLocation(r, p.constraint)})
		}
	}
	for _, p := range e.partners(r) {
		if p.Score > 0 && onNode(p.Primary, here) {
			out = append(out, Cause{Where: here.Name, Text: byConstraint(p.ID, fmt.Sprintf("puts it beside %s, which is there (score %s)",
				p.Primary.ID, model.ScoreText(p.Score)))})
		}
	}
	if r.Stickiness > 0 && (r.Number < 0 || r.Top().CloneMax < len(e.c.Nodes)) {
		out = append(out, Cause{Where: here.Name, Text: fmt.Sprintf("it stays where it is with resource-stickiness %s", model.ScoreText(r.Stickiness))})
	}
	return out
}

// alternativeNodes describes other nodes on which r could run. It lists the nodes with a higher location score than the
// current node. If there are none and free is true, meaning that nothing favours the current node, it lists the nodes
// with an equal score.
func (e *explainer) alternativeNodes(r *model.Resource, here *model.Node, free bool) []Cause {
	sum := func(n *model.Node) (score int, by string) {
		for _, p := range e.preferences(r, n) {
			if score = model.AddScores(score, p.score); p.score > 0 {
				by = p.constraint
			}
		}
		return score, by
	}
	currentScore, _ := sum(here)
	var out []Cause
	var equal []string
	for _, n := range e.c.Nodes {
		if n == here || incompatibleNode(r, n) || e.whyNotOn(r, n) != nil {
			continue
		}
		switch score, by := sum(n); {
		case score > currentScore && by != "":
			out = append(out, Cause{Where: n.Name, Text: fmt.Sprintf("constraint '%s' prefers this node with score %s, which is not enough to move it from %s", by, model.ScoreText(score), here.Name),
				Undo: "pcs resource relocate run " + r.Top().ConfiguredID()})
		case score == currentScore:
			equal = append(equal, n.Name)
		}
	}
	if free && equal != nil && out == nil {
		out = append(out, Cause{Text: fmt.Sprintf("it could also run on %s, because no node is preferred", strings.Join(equal, " or ")),
			Undo: fmt.Sprintf("pcs constraint location %s prefers %s", r.Top().ConfiguredID(), equal[0])})
	}
	return out
}

// preference is the score that one location constraint gives a resource on a node.
type preference struct {
	constraint string
	rule       *cib.Element // nil if the constraint has no rule
	score      int
}

// preferences returns the location constraints that apply to r or its ancestors on n. It omits constraints that apply
// only to the promoted role.
func (e *explainer) preferences(r *model.Resource, n *model.Node) []preference {
	return e.preferencesAs(r, n, model.RoleUnknown)
}

// preferencesAs is like preferences, but returns the constraints for the given role.
func (e *explainer) preferencesAs(r *model.Resource, n *model.Node, role model.Role) []preference {
	var out []preference
	for k := r; k != nil; k = k.Parent {
		for _, l := range e.c.Locations() {
			if l.Resource != k || l.Role != role {
				continue
			}
			for _, on := range l.Nodes {
				if on.Node == n {
					out = append(out, preference{l.ID, l.Rule, on.Score})
				}
			}
		}
	}
	return out
}

// describeRule returns a message suffix that describes the rule of p: when it expires, its condition, and the values on
// n of the node attributes that it tests. It returns "" if p has no rule.
func (e *explainer) describeRule(p preference, r *model.Resource, n *model.Node) string {
	if p.rule == nil {
		return ""
	}
	text := ""
	if until := e.c.HoldsUntil(p.rule, r, n); until > 0 {
		if until%60 == 1 {
			until-- // a date range includes its last second, so round down to the minute
		}
		text = " until " + e.formatTime(until)
	}
	if !strings.HasPrefix(p.constraint, "cli-") { // the rule of a move or ban only repeats the node and the expiry time
		text += ": " + syntax.ConditionText(p.rule)
	}
	var found []string
	for _, name := range cib.TestedAttributes(p.rule) {
		if strings.HasPrefix(name, "#") {
			continue
		}
		if v, ok := e.c.NodeAttribute(n, name); ok {
			found = append(found, name+" is "+v)
		} else {
			found = append(found, name+" is not set")
		}
	}
	if found != nil {
		text += " (on this node, " + strings.Join(found, ", ") + ")"
	}
	return text
}

func (e *explainer) banned(r *model.Resource, n *model.Node) *Cause {
	for _, p := range e.preferences(r, n) {
		if p.score <= -model.Infinity {
			text := fmt.Sprintf("constraint '%s' bans it", p.constraint) + e.describeRule(p, r, n)
			if strings.HasPrefix(p.constraint, "cli-") {
				text += "; the constraint was created by 'pcs resource move' or 'pcs resource ban'"
			}
			return &Cause{Text: text, Undo: undoLocation(r, p.constraint)}
		}
	}
	return e.discoveryCause(r, n)
}

// discoveryCause returns a cause if the resource-discovery option of a constraint prevents r from being probed, and
// therefore from running, on n.
func (e *explainer) discoveryCause(r *model.Resource, n *model.Node) *Cause {
	for k := r; k != nil; k = k.Parent {
		only := map[string][]string{}
		for _, l := range e.c.Locations() {
			for _, on := range l.Nodes {
				switch {
				case l.Resource != k:
				case l.Discovery == model.DiscoverNever && on.Node == n:
					return &Cause{Text: fmt.Sprintf("constraint '%s' bans it (resource-discovery=never)", l.ID), Undo: undoLocation(r, l.ID)}
				case l.Discovery == model.DiscoverExclusive:
					only[l.ID] = append(only[l.ID], on.Node.Name)
				}
			}
		}
		ids, allowed := []string{}, false
		for _, l := range e.c.Locations() {
			for _, name := range only[l.ID] {
				allowed = allowed || name == n.Name
			}
			if only[l.ID] != nil {
				ids = append(ids, l.ID)
			}
		}
		if len(ids) > 0 && !allowed {
			return &Cause{Text: fmt.Sprintf("constraint '%s' lets it run only on %s (resource-discovery=exclusive)", ids[0], strings.Join(only[ids[0]], ", ")), Undo: undoLocation(r, ids[0])}
		}
	}
	return nil
}

// avoided returns a cause if a location constraint with a negative score makes the total score of r on n negative. A
// resource never runs on a node with a negative score.
func (e *explainer) avoided(r *model.Resource, n *model.Node) *Cause {
	if score, in := e.result.Score(r, n); !in || score >= 0 {
		return nil
	}
	for _, p := range e.preferences(r, n) {
		if p.score < 0 {
			return &Cause{Text: fmt.Sprintf("constraint '%s' avoids the node with score %s%s", p.constraint, model.ScoreText(p.score), e.describeRule(p, r, n)), Undo: undoLocation(r, p.constraint)}
		}
	}
	return nil
}

// undoLocation returns the command that removes a location constraint. A constraint whose ID starts with "cli-" was
// created by a move or ban, and is removed with "pcs resource clear".
func undoLocation(r *model.Resource, constraint string) string {
	if strings.HasPrefix(constraint, "cli-") {
		for k := r; k != nil; k = k.Parent {
			if strings.Contains(constraint, "-"+k.ConfiguredID()) {
				return "pcs resource clear " + k.ConfiguredID()
			}
		}
		return "pcs resource clear " + r.Top().ConfiguredID()
	}
	return "pcs constraint delete " + constraint
}

// optedOut returns a cause if the cluster is opt-in and no constraint allows r on n.
func (e *explainer) optedOut(r *model.Resource, n *model.Node) *Cause {
	if _, in := e.result.Score(r, n); in {
		return nil
	}
	return &Cause{Text: "the cluster is opt-in (symmetric-cluster=false) and no constraint allows it there",
		Undo: fmt.Sprintf("pcs constraint location %s prefers %s", r.Top().ConfiguredID(), n.Name)}
}
