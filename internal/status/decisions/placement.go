package decisions

import (
	"fmt"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/rule/syntax"
)

// whyHere explains why the active resource r runs on its current node and not on any other.
func (e *explainer) whyHere(r *model.Resource) []Cause {
	here := r.RunningOn[0]
	if !reachable(here) {
		return []Cause{e.unknownStateCause(here)}
	}
	if r.Blocked {
		return []Cause{*e.notManaged(r)}
	}
	if cause := e.heldByDependent(r); cause != nil {
		return []Cause{*cause}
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
		if cause := e.noQuorum(consequence); cause != nil && r.Requires != model.RequiresNothing {
			return []Cause{*cause}
		}
	}
	if cause := e.orderingCycle(r); cause != nil && out == nil {
		return []Cause{*cause}
	}
	if e.result.Assigned(r) == here {
		out = append(out, e.staysDespiteCheck(r, here)...)
		out = append(out, e.preferenceCauses(r, here)...)
		if r.Number < 0 && !r.IsRemoteConnection && bundleOf(r) == nil && r.Managed {
			out = append(out, e.alternativeNodes(r, here, out == nil)...)
		}
	} else if out == nil {
		out = e.whyLeaving(r, here)
	}
	others := e.nodeCauses(r, true)
	if r.Number < 0 { // r is running and is not a clone, so omit the underlying causes
		for i := range others {
			others[i].From = nil
		}
	}
	return append(out, others...)
}

// whyLeaving explains why r is about to stop on its current node.
func (e *explainer) whyLeaving(r *model.Resource, here *model.Node) []Cause {
	if cause := e.whyNotOn(r, here); cause != nil {
		return []Cause{*cause}
	}
	if next := e.result.Assigned(r); next != nil {
		return e.preferenceCauses(r, next)
	}
	return nil
}

// preference is the score that one location constraint gives a resource on a node.
type preference struct {
	*model.Location
	ID    string // of the constraint; see constraintOf
	score int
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
					out = append(out, preference{l, constraintOf(l), on.Score})
				}
			}
		}
	}
	return out
}

// describeRule returns a message suffix that describes the rule of p: when it expires, its condition, and the values on
// n of the node attributes that it tests. It returns "" if p has no rule.
func (e *explainer) describeRule(p preference, r *model.Resource, n *model.Node) string {
	if p.Rule == nil {
		return ""
	}
	text := ""
	if until := e.c.HoldsUntil(p.Rule, r, n); until > 0 {
		if until%60 == 1 {
			until-- // a date range includes its last second, so round down to the minute
		}
		text = " until " + e.formatTime(until)
	}
	if !isMoveConstraint(p.ID) { // the rule of a move or ban only repeats the node and the expiry time
		text += ": " + syntax.ConditionText(p.Rule)
	}
	var found []string
	for _, name := range cib.TestedAttributes(p.Rule) {
		if ophistory.IsInternalAttribute(name) {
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
			text := fmt.Sprintf("constraint '%s' bans it", p.ID) + e.describeRule(p, r, n)
			if isMoveConstraint(p.ID) {
				text += "; the constraint was created by 'pcs resource move' or 'pcs resource ban'"
			}
			cause := &Cause{Kind: locationKind(p.Location, Location), Subject: p.ID, Text: text, Undo: removeMove(p.Location)}
			e.addAttributeSource(cause, p.Rule, n)
			return cause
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
					return &Cause{Kind: Location, Subject: l.ID, Text: fmt.Sprintf("constraint '%s' bans it (resource-discovery=never)", l.ID), Undo: removeMove(l)}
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
			return &Cause{Kind: Location, Subject: ids[0],
				Text: fmt.Sprintf("constraint '%s' lets it run only on %s (resource-discovery=exclusive)", ids[0], strings.Join(only[ids[0]], ", "))}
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
			return &Cause{Kind: locationKind(p.Location, Location), Subject: p.ID, Undo: removeMove(p.Location),
				Text: fmt.Sprintf("constraint '%s' avoids the node with score %s%s", p.ID, model.ScoreText(p.score), e.describeRule(p, r, n))}
		}
	}
	return nil
}

// optedOut returns a cause if the cluster is opt-in and no constraint allows r on n.
func (e *explainer) optedOut(r *model.Resource, n *model.Node) *Cause {
	if _, in := e.result.Score(r, n); in {
		return nil
	}
	for _, l := range e.c.Locations() {
		if l.Resource != nil && l.Resource.Top() == r.Top() && len(l.Nodes) == 0 && locationKind(l, OptIn) == TimeWindow {
			return &Cause{Kind: TimeWindow, Subject: l.ID,
				Text: fmt.Sprintf("the cluster is opt-in (symmetric-cluster=false), and constraint '%s' does not apply now: %s", l.ID, syntax.ConditionText(l.Rule))}
		}
	}
	return &Cause{Kind: OptIn, Text: "the cluster is opt-in (symmetric-cluster=false) and no constraint allows it there"}
}
