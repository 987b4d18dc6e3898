package migration

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

// unknownStates returns a problem for each place where a resource may be running without the cluster's knowledge. The
// plan assumes that it is stopped there, so the administrator has to decide.
func (g *guide) unknownStates(f *decisions.Forecast) (problems []Problem) {
	var remote []string
	for _, n := range g.model.Nodes {
		if n.Kind != model.Member && !n.Online && n.Connection != nil && !isDisabled(n.Connection) {
			remote = append(remote, n.Name)
		}
	}
	if remote != nil {
		problems = append(problems, Problem{Text: "the resources on " + shortList(remote) + " are unknown, because remote and guest nodes " +
			"are not connected in maintenance mode. A node that cannot be connected afterwards is fenced",
			Advice: "check the conditions under 'Remote nodes' in docs/migrate/from-pacemaker.md of the gpcs manual. Then run: " + endCommand})
	}
	for _, a := range f.Actions {
		if a.Operation != "start" && a.Operation != "promote" {
			continue
		}
		r := cmp.Or(g.model.Resource(a.Rsc.ID), g.model.Resource(a.Rsc.ID+":0")) // an anonymous instance has no number in an action
		if r == nil || r.IsFenceDevice || r.ContainedBy != nil || a.Operation == "start" && !r.Unique {
			continue
		}
		for _, n := range g.model.Nodes {
			if n.Kind != model.Member || !n.Online || !g.mayRunOn(r, n) {
				continue
			}
			planned := fmt.Sprintf("%s would %s on %s", r.ConfiguredID(), strings.Replace(a.Operation, "promote", "be promoted", 1), a.Node)
			switch last := g.lastResult(r, n); {
			case last == nil:
				problems = append(problems, Problem{Text: fmt.Sprintf("%s, but is not probed on %s, where it may be running", planned, n.Name),
					Advice: "remove resource-discovery from its constraints, or make sure that it is stopped there and run: " + endCommand})
			case model.MaskedProbe(last):
				problems = append(problems, Problem{
					Text:   fmt.Sprintf("%s, but may be running on %s, where its probe lacked the agent, a program or a valid parameter", planned, n.Name),
					Advice: fmt.Sprintf("repair that and run 'pcs resource refresh %s', or make sure that it is stopped there and run: %s", r.ConfiguredID(), endCommand),
				})
			}
		}
	}
	return problems
}

// lastResult returns the newest operation of a primitive on n, or nil. The instances of an anonymous clone share their history.
func (g *guide) lastResult(r *model.Resource, n *model.Node) *cib.HistoryEntry {
	if n.State == nil {
		return nil
	}
	for _, history := range cib.Histories(n.State) {
		id := cib.ID(history)
		if entries := g.model.OldestFirst(history); len(entries) > 0 && (id == r.ID || !r.Unique && model.BaseName(id) == r.ConfiguredID()) {
			return entries[len(entries)-1]
		}
	}
	return nil
}

// isDisabled reports whether a remote connection, or the resource that contains its node, is configured to be stopped.
func isDisabled(connection *model.Resource) bool {
	for _, r := range []*model.Resource{connection, connection.ContainedBy} {
		if r != nil && r.TargetRole == model.RoleStopped {
			return true
		}
	}
	return false
}

// mayRunOn reports whether the location constraints allow r on n, or may have allowed it before n lost its transient attributes.
func (g *guide) mayRunOn(r *model.Resource, n *model.Node) bool {
	isAllowed, isExclusive, isSelected := r.Considered(n), false, false
	for _, l := range g.model.Locations() {
		if !r.Within(l.Resource) {
			continue
		}
		isExclusive = isExclusive || l.Discovery == model.DiscoverExclusive
		if l.Rule != nil && g.testsLostAttribute(l.Rule, n) {
			isAllowed, isSelected = true, isSelected || l.Discovery == model.DiscoverExclusive
			continue
		}
		for _, s := range l.Nodes {
			if s.Node != n {
				continue
			}
			if s.Score <= -model.Infinity && l.Role != model.RolePromoted {
				return false
			}
			isAllowed, isSelected = true, isSelected || l.Discovery == model.DiscoverExclusive
		}
	}
	return isAllowed && (isSelected || !isExclusive)
}

// testsLostAttribute reports whether a rule tests an attribute that may be transient, and that n does not have.
func (g *guide) testsLostAttribute(rule *cib.Element, n *model.Node) bool {
	if g.attributeUsers == nil {
		g.attributeUsers = transientAttributeUsers(g.Live)
	}
	return slices.ContainsFunc(cib.TestedAttributes(rule), func(name string) bool {
		_, isSet := n.Attributes.Lookup(name)
		return !isSet && g.attributeUsers[name] != nil
	})
}
