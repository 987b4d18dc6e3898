package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
)

// checkSettings returns the findings about settings that the cluster accepts, but that cannot have the intended effect.
func checkSettings(in Cluster, c *model.Cluster) []finding.Finding {
	deps := readDependencies(c)
	found := slices.Concat(checkFenceTargets(in, c), checkOptions(in.CIB), checkAddresses(in, c), checkClonedFilesystems(c),
		checkPromotedRoles(c), checkStorageOrder(c, deps), checkNodeNames(in, c), checkVotes(in), checkFollowers(in.CIB))
	l := layoutOf(c, deps)
	found = slices.Concat(found, checkLinks(l), checkClones(l), checkDevices(l), checkRules(in, l), checkSwitches(in, l), checkFailback(l), checkUnits(l),
		checkFailureHandling(in, l), checkFencingSettings(in, l), checkQuorumSettings(in, l), checkDatabaseSettings(c))
	if in.State != nil {
		found = slices.Concat(found, checkRemoteProbes(in.CIB, c, deps), checkFencingHistory(in))
	}
	return found
}

// checkNodeNames finds location constraints that name a node that does not exist.
func checkNodeNames(in Cluster, c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	members := in.Corosync.NodeNames()
	for _, e := range c.Section("constraints") {
		def := cib.ReadConstraint(e)
		if e.Tag != "rsc_location" || def.Node == "" || c.Node(def.Node) != nil || slices.Contains(members, def.Node) {
			continue
		}
		found = append(found, finding.NodeUnknown.Warningf("The location constraint %s has no effect", def.ID).
			ForResource(def.Resource).About(def.ID).WithEvidence("the cluster has no node %s", def.Node).
			WithFix("delete the constraint, and create it again with one of the nodes %s", joinNames(members)))
	}
	for _, name := range cib.ClusterNodeNames(in.CIB) {
		if name != "" && len(members) == len(in.Corosync.Nodes()) && !slices.ContainsFunc(members, func(m string) bool { return strings.EqualFold(m, name) }) {
			found = append(found, finding.NodeUnknown.Warningf("The CIB has a node that is not in corosync.conf").OnNodes(name).
				WithEvidence("%s cannot join, but the cluster may try to fence it", name).
				WithFix("if the node was removed or renamed, delete it with 'pcs cluster node clear'"))
		}
	}
	return found
}

// checkUnits finds two resources that manage the same systemd unit or init script, and may run on the same node.
func checkUnits(l layout) []finding.Finding {
	var found []finding.Finding
	owners, locations := map[string]*model.Resource{}, indexLocations(l.c)
	for _, r := range l.resources {
		units := unitsOf(r)
		if len(units) != 1 || !units[0].Exact || r.TargetRole == model.RoleStopped {
			continue
		}
		unit, id := units[0].Unit, r.ConfiguredID()
		other := owners[unit]
		if other != nil && slices.ContainsFunc(l.c.Nodes, func(n *model.Node) bool { return locations.allows(r, n) && locations.allows(other, n) }) {
			found = append(found, finding.ServiceDuplicated.Warningf("Two resources manage %s", unit).ForResource(id).
				WithEvidence("if %s and %s meet on a node, stopping one also stops the other", other.ConfiguredID(), id).
				WithFix("use one resource, or a clone if the service should run on several nodes"))
		}
		owners[unit] = r
	}
	return found
}

// checkVotes finds quorum options in corosync.conf that contradict the node list. With too few expected votes, two
// partitions can both have quorum.
func checkVotes(in Cluster) []finding.Finding {
	votes := 0
	for _, v := range in.Corosync.Votes() {
		votes += v
	}
	if expected := in.Corosync.Quorum().ExpectedVotes; in.Corosync.Device() == nil && expected != votes && votes > 0 {
		return []finding.Finding{finding.VotesMismatch.Warningf("The expected votes do not match the node list").
			WithEvidence("expected_votes is %d, and the nodes have %d votes", expected, votes).
			WithFix("remove expected_votes from corosync.conf, then run: pcs cluster sync")}
	}
	return nil
}

// isCloned reports whether r is part of a clone.
func isCloned(r *model.Resource) bool { return r.Top().Kind == model.Clone }

// isBundled reports whether r is a bundle, its primitive or one of its implicit resources.
func isBundled(r *model.Resource) bool {
	return r != nil && (r.Kind == model.Bundle || isBundled(r.Parent))
}
