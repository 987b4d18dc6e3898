package doctor

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
)

// checkSwitches finds configuration that has no effect, because the cluster property that enables it is not set.
func checkSwitches(in Cluster, l layout) []finding.Finding {
	var found []finding.Finding
	c := l.c
	report := func(severity finding.Severity, property, what, evidence, fix string) {
		found = append(found, finding.New(severity, finding.OptionIgnored, "The cluster ignores %s", what).About(property).
			WithEvidence("%s", evidence).WithFix("%s", fix))
	}
	if c.Config.Placement == "default" && slices.ContainsFunc(l.resources, func(r *model.Resource) bool { return len(r.Utilization) > 0 }) {
		report(finding.Warning, "placement-strategy", "the utilization of resources", "placement-strategy is default",
			"give each node its capacity, then set placement-strategy to utilization, balanced or minimal")
	}
	agents := l.filter(func(r *model.Resource) bool { return r.Has(trait.ReportsHealth) })
	hasHealth := len(agents) > 0
	for _, n := range c.Nodes {
		for _, a := range n.Attributes {
			hasHealth = hasHealth || strings.HasPrefix(a.Name, "#health")
		}
	}
	if hasHealth && c.Config.HealthStrategy == "none" {
		report(finding.Note, "node-health-strategy", "the health of nodes", "node-health-strategy is none",
			"set node-health-strategy, for example to migrate-on-red")
	}
	for _, r := range agents {
		if id := r.ConfiguredID(); c.Config.HealthStrategy != "none" && !r.ToleratesUnhealthyNodes() && !r.AllowUnhealthy {
			found = append(found, finding.RecoveryLimited.Notef("%s cannot report that a node is healthy again", id).ForResource(id).About("health").
				WithEvidence("the cluster stops it on an unhealthy node").WithFix("set the meta attribute allow-unhealthy-nodes of %s to true", r.Top().ID))
		}
	}
	if len(cibacl.Targets(in.CIB)) > 0 && !c.Config.Flag("enable-acl") {
		report(finding.Note, "enable-acl", "its ACLs", "enable-acl is false", "to enforce them, set enable-acl to true")
	}
	if c.Config.PriorityFencingDelay > 0 && !slices.ContainsFunc(c.All, func(r *model.Resource) bool { return r.Priority != 0 }) {
		report(finding.Note, "priority-fencing-delay", "priority-fencing-delay", "no resource has a priority",
			"set the meta attribute priority of the important resources")
	}
	if name := fencingProperty(in.CIB, "watchdog-timeout"); in.State != nil && c.Config.Fencing && !c.Config.Flag("have-watchdog") &&
		strings.Trim(c.Config.Get("fencing-watchdog-timeout"), "0ms") != "" {
		report(finding.Warning, name, name, "SBD is not running, so have-watchdog is false", "enable SBD on all nodes, or remove "+name)
	}
	return found
}

// checkFailback finds services that the cluster interrupts a second time, to move them back to a node that returns.
func checkFailback(l layout) []finding.Finding {
	var found []finding.Finding
	c, locations := l.c, indexLocations(l.c)
	stickiness := map[int]int{}
	for _, r := range l.resources {
		stickiness[l.stackOf(r)] = min(stickiness[l.stackOf(r)]+r.Stickiness, model.Infinity)
	}
	unanchored := map[int]string{} // the stacks that only the balancing of the load places
	for _, r := range l.resources {
		if _, isSet := r.Meta.Lookup("resource-stickiness"); !isSet && !isCloned(r) && len(r.RunningOn) > 0 && stickiness[l.stackOf(r)] == 0 {
			unanchored[l.stackOf(r)] = r.Top().ID
		}
	}
	for _, r := range l.resources {
		if len(locations.byTop[r.Top()]) > 0 {
			delete(unanchored, l.stackOf(r))
		}
	}
	if ids := slices.Sorted(maps.Values(unanchored)); len(ids) > 1 && len(c.Nodes) > 1 {
		found = append(found, finding.Failback.Notef("Resources are interrupted to balance the load whenever a node returns").
			WithEvidence("%s and %s have no resource-stickiness", ids[0], ids[1]).
			WithFix("if they should stay where they run, set the resource default resource-stickiness to 1 or more"))
	}
	for _, top := range c.Resources {
		members := sideOf([]*model.Resource{top}, false)
		if top.Kind >= model.Clone || len(members) == 0 || top.IsFenceDevice || top.IsRemoteConnection || top.TargetRole == model.RoleStopped {
			continue
		}
		scores, best := map[*model.Node]int{}, (*model.Location)(nil)
		for _, location := range locations.byTop[top] {
			if location.Rule == nil && len(location.Nodes) == 1 && !strings.HasPrefix(location.ID, "cli-") {
				scores[location.Nodes[0].Node] += location.Nodes[0].Score
				if best == nil || location.Nodes[0].Score > best.Nodes[0].Score {
					best = location
				}
			}
		}
		if best == nil || best.Nodes[0].Score <= 0 {
			continue
		}
		preferred, total := best.Nodes[0].Node, stickiness[l.stackOf(members[0].on)]
		if total < model.Infinity && locations.allows(top, preferred) && slices.ContainsFunc(c.Nodes, func(n *model.Node) bool {
			return n != preferred && locations.allows(top, n) && scores[preferred]-scores[n] > total
		}) {
			found = append(found, finding.Failback.Notef("%s is interrupted to move back whenever %s returns", top.ID, preferred.Name).ForResource(top.ID).
				WithEvidence("%s has the score %d, and the total stickiness is %d", best.ID, best.Nodes[0].Score, total).
				WithFix("if it should stay after a failover, give the constraint a lower score than resource-stickiness"))
		}
	}
	return found
}
