package sched

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// A resource with the meta attribute follow-check runs where its check passes. A location rule cannot express that. A
// ban stops the resource if the check fails everywhere, and a score competes with stickiness and other preferences. The
// verdicts are therefore applied last, and only choose among the nodes that all other rules allow. Pacemaker ignores the
// meta attribute.

// configuredChecks returns the IDs of the checks. A disabled check counts too, because a restart disables it briefly.
func configuredChecks(ws *workspace) (ids []string) {
	for _, r := range ws.All {
		if ws.nativeRules() && r.IsCheck() && !slices.Contains(ids, r.ConfiguredID()) {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}

// followChecks bans the primitive r from the nodes that its checks rule out, and always leaves a usable node. It
// returns the node on which r is running if r may stay there, so that this node wins a tie. It returns nil if r follows
// no check.
//
// A running resource moves only to a node on which its checks pass. If it must move or start and there is no such node,
// it takes a node without a verdict before one on which a check fails.
func (p *placer) followChecks(r *resource) *node {
	if len(p.checks) == 0 || r.PartialTarget != nil {
		return nil
	}
	if r.checks = p.addChecks(nil, r, map[*resource]bool{}); r.checks == nil {
		return nil
	}
	if decidesPromotion(r, map[*resource]bool{}) {
		r.checks = nil
		return nil
	}
	verdict := func(n *node) model.Verdict { v, _ := n.Node.WorstVerdict(r.checks); return v }
	var usable []*node
	best := model.VerdictFailed
	for _, n := range p.Nodes {
		if cell := r.Allowed[n.Index]; cell.In && cell.Score >= 0 && n.Available() && (connected(n) || n == r.current()) {
			usable, best = append(usable, n), max(best, verdict(n))
		}
	}
	stay := r.current()
	if !slices.Contains(usable, stay) || verdict(stay) == model.VerdictFailed && best == model.VerdictPassed {
		stay = nil
	}
	for _, n := range usable {
		if n != stay && (verdict(n) < best || stay != nil && verdict(n) != model.VerdictPassed) {
			p.banFrom(r, n)
			r.checkBans = append(r.checkBans, n)
		}
	}
	return stay
}

// addChecks adds to list the checks that r follows, and the checks of the resources that must run on its node and may
// influence its placement. These include the later members of its group. Clones and bundles follow no checks.
func (p *placer) addChecks(list []string, r *resource, seen map[*resource]bool) []string {
	if r.Kind == model.Group && len(r.Children) > 0 {
		r = r.Children[0]
	}
	if seen[r] || r.top.Kind >= model.Clone || !r.Managed || r.NextRole == model.RoleStopped {
		return list
	}
	seen[r] = true
	if id := r.Meta.Get(option.FollowCheck); slices.Contains(p.checks, id) && !slices.Contains(list, id) {
		list = append(list, id)
	}
	for _, c := range withThis(r) {
		if c.score >= model.Infinity && (c.attr == "" || c.attr == "#uname") && c.hasInfluence(nil) {
			list = p.addChecks(list, c.dependent, seen)
		}
	}
	return list
}

// decidesPromotion reports whether mandatory colocations make a promoted role depend on the node of r. A check must not
// move such a resource, because the primary would be demoted even if no replica is fit to replace it.
func decidesPromotion(r *resource, seen map[*resource]bool) bool {
	if r.Kind == model.Group && len(r.Children) > 0 {
		r = r.Children[0]
	}
	if seen[r] {
		return false
	}
	seen[r] = true
	return slices.ContainsFunc(withThis(r), func(c *colocation) bool {
		return c.mandatory() && (c.depRole == model.RolePromoted || decidesPromotion(c.dependent, seen))
	})
}

// FollowedChecks returns the IDs of the checks that affected the placement of the primitive r.
func (t *Result) FollowedChecks(r *model.Resource) []string { return t.ws.resource(r).checks }

// BannedByCheck reports whether only the verdict of a check keeps the primitive r from running on n.
func (t *Result) BannedByCheck(r *model.Resource, n *model.Node) bool {
	return slices.Contains(t.ws.resource(r).checkBans, t.ws.node(n))
}
