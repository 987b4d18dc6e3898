package status

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
)

// A failing check or a broken replica is not a failed operation, so the rest of the status looks healthy.

// weakness is a running check or replica that cannot take part in a failover on some nodes.
type weakness struct {
	resource string
	nodes    []string
	isCheck  bool // otherwise the resource is promotable
	// isTotal is true if no node is left on which the check passes, or whose replica could be promoted.
	isTotal bool
}

func (w weakness) finding() (f finding.Finding) {
	nodes := strings.Join(w.nodes, ", ")
	switch {
	case w.isCheck && w.isTotal:
		f = finding.CheckFailing.Warningf("Check '%s' fails on all nodes that run it", w.resource).
			Continued(", so the resources that follow it cannot move to a better node.")
	case w.isCheck:
		f = finding.CheckFailing.Warningf("Check '%s' fails on %s", w.resource, nodes).Continued(", so the resources that follow it cannot move there.")
	case w.isTotal:
		f = finding.ReplicaUnpromotable.Warningf("No replica of '%s' can be promoted", w.resource).
			Continued(", because its agent has set a negative promotion score on %s.", nodes)
	default:
		f = finding.ReplicaUnpromotable.Warningf("'%s' cannot be promoted on %s", w.resource, nodes).
			Continued(", because its agent has set a negative promotion score.")
	}
	if f = f.ForResource(w.resource).OnNodes(w.nodes...); w.isCheck {
		return f.WithEvidence("the last verdict of %s is a failure on %s, so the resources that follow it cannot move there", w.resource, nodes).
			WithFix("Repair what the check tests. The log of gpcsd on %s says why it fails", w.nodes[0])
	}
	return f.WithEvidence("its agent has set a negative promotion score (master-%s) on %s", w.resource, nodes).
		WithFix("Check the replication on %s", w.nodes[0])
}

// Weaknesses returns the checks that fail and the replicas that cannot be promoted, sorted by resource.
func Weaknesses(c *model.Cluster) (list []finding.Finding) {
	found, hasGoodNode := map[string]*weakness{}, map[string]bool{}
	note := func(id string, n *model.Node, isCheck, isGood bool) {
		if hasGoodNode[id] = hasGoodNode[id] || isGood; isGood {
			return
		}
		if found[id] == nil {
			found[id] = &weakness{resource: id, isCheck: isCheck}
		}
		if !slices.Contains(found[id].nodes, n.Name) {
			found[id].nodes = append(found[id].nodes, n.Name)
		}
	}
	for _, n := range c.Nodes {
		if !n.Online || n.Unclean {
			continue
		}
		for _, r := range n.Active {
			id := r.ConfiguredID()
			if verdict := n.Attributes.Get(option.CheckAttributePrefix + id); verdict == option.CheckFailed || verdict == option.CheckPassed {
				note(id, n, true, verdict == option.CheckPassed)
			} else if score, isSet := r.PromotionScoreOn(n); isSet && r.Role != model.RolePromoted && r.Managed && !r.Has(trait.NegativeScores) {
				note(id, n, false, score >= 0)
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(found)) {
		found[id].isTotal = !hasGoodNode[id]
		list = append(list, found[id].finding())
	}
	return list
}
