package switchover

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// simulate runs the switchover on a copy of doc. It fails unless the primary moves to the target and stays there, and
// the other resources come through unharmed.
func (p *Plan) simulate(doc *cib.Document, now time.Time) error {
	undisturbed, err := settle(doc.Copy(), p.Resource, now)
	if err != nil {
		return err
	}
	doc = doc.Copy()
	if err := p.Begin(doc); err != nil {
		return err
	}
	moved, err := settle(doc, p.Resource, now)
	if err == nil && p.Promoted {
		p.AssumeScores(doc, now)
		moved, err = settle(doc, p.Resource, now)
	}
	if err != nil {
		return err
	}
	if moved.primaryHost() != p.assumedTo {
		return fmt.Errorf("the cluster would not move it there%s. See 'pcs why %s'", p.preferences(moved, moved), p.Resource)
	}
	doc = doc.Copy()
	End(doc, p.Resource)
	released, err := settle(doc, p.Resource, now)
	if err != nil {
		return err
	}
	if host := released.primaryHost(); host != p.assumedTo {
		return p.movesAgainError(moved, released)
	}
	if ids := fewerInstances(undisturbed.cluster, released.cluster); len(ids) > 0 {
		return fmt.Errorf("%s %s would be left stopped or unpromoted", report.Plural(len(ids), "resource"), report.Quote(ids))
	}
	return p.checkOtherRoles(moved.cluster, released.cluster)
}

func (p *Plan) movesAgainError(moved, released *service) error {
	cause, remedy := p.preferences(moved, released), "Raise its resource-stickiness"
	switch {
	case released.primary() == nil:
		return fmt.Errorf("it would not be %s there without the temporary constraint", moved.roleText())
	case p.Promoted && cause != "":
		remedy = "Remove the preference or lower its score" // stickiness does not hold a promoted role
	case p.Promoted:
		cause, remedy = ", because of its promotion scores or colocations", "See 'pcs why "+p.Resource+"'"
	case cause != "":
		remedy += ", or remove the preference"
	}
	return fmt.Errorf("it would move to %s afterwards%s. %s", released.primaryHost(), cause, remedy)
}

// preferences returns a clause that names the location constraints which favor the primary's node in the state result
// over the target, or "". It considers the resource and those that share the primary's node in both states.
func (p *Plan) preferences(moved, result *service) string {
	winner := p.From
	if result.primary() != nil {
		winner = result.primaryHost()
	}
	scoreOn := func(l *model.Location, host string) (score int) {
		for _, ns := range l.Nodes {
			if i := result.on(host); ns.Node.Name == host || i != nil && ns.Node == i.node {
				score = model.AddScores(score, ns.Score)
			}
		}
		return score
	}
	follows := func(r *model.Resource) bool {
		was, _ := readService(moved.cluster, r.ID)
		is, _ := readService(result.cluster, r.ID)
		return was != nil && is != nil && was.primaryHost() == p.assumedTo && is.primaryHost() == winner
	}
	var ids []string
	for _, l := range result.cluster.Locations() {
		id := l.ID
		if l.Rule != nil {
			id = cib.ID(l.Rule.Parent())
		}
		if id != targetPrefix+p.Resource && id != sourcePrefix+p.Resource && !slices.Contains(ids, id) &&
			scoreOn(l, winner) > scoreOn(l, p.assumedTo) && (result.contains(l.Resource) || follows(l.Resource)) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return fmt.Sprintf(", because of the location %s %s", report.Plural(len(ids), "constraint"), report.Quote(ids))
}

// fewerInstances returns the primitives that have fewer running or promoted instances after than before.
func fewerInstances(before, after *model.Cluster) []string {
	surplus := map[string]int{}
	for sign, c := range map[int]*model.Cluster{1: before, -1: after} {
		for _, r := range c.All {
			if r.Kind != model.Primitive {
				continue
			}
			if surplus[r.ConfiguredID()] += sign * len(r.RunningOn); r.Role == model.RolePromoted {
				surplus[r.ConfiguredID()] += sign
			}
		}
	}
	maps.DeleteFunc(surplus, func(_ string, n int) bool { return n <= 0 })
	return slices.Sorted(maps.Keys(surplus))
}

// checkOtherRoles fails if the switchover would move the promoted role of another resource without the checks that a
// switchover of that resource makes. constrained is the state with the temporary constraints, and after that without.
func (p *Plan) checkOtherRoles(constrained, after *model.Cluster) error {
	for _, r := range p.before.cluster.Resources {
		was, _ := readService(p.before.cluster, r.ID)
		is, _ := readService(after, r.ID)
		if r.ID == p.Resource || was == nil || is == nil || was.clone == nil || was.primary() == nil || is.primary() == nil {
			continue
		}
		host := is.primaryHost()
		if old := was.on(host); old != nil && old.members[0].Role == model.RolePromoted {
			continue
		}
		if !p.Promoted {
			return fmt.Errorf("the promoted role of '%s' would move too. Switch over '%[1]s' instead", r.ID)
		}
		during, _ := readService(constrained, r.ID)
		if was.primary().has(isUntested) && during != nil && during.on(was.primaryHost()) != nil {
			return fmt.Errorf("the promoted role of '%s' would move too, and its demotion may not end the writes. "+
				"To stop it first, put %s in standby instead", r.ID, was.primaryHost())
		}
		if reason := was.obstacle(host); reason != "" {
			return fmt.Errorf("the promoted role of '%s' would move to %s, but %s", r.ID, host, reason)
		}
	}
	return nil
}
