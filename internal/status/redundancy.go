package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// A failing check or a broken replica is not a failed operation, so the rest of the status looks healthy.

// Weakness is a running check or replica that cannot take part in a failover on some nodes.
type Weakness struct {
	Resource string
	Nodes    []string
	IsCheck  bool // otherwise the resource is promotable
	// IsTotal is true if no node is left on which the check passes, or whose replica could be promoted.
	IsTotal bool
}

// Text describes the weakness, without a final period.
func (w Weakness) Text() string {
	nodes := strings.Join(w.Nodes, ", ")
	switch {
	case w.IsCheck && w.IsTotal:
		return fmt.Sprintf("Check '%s' fails on all nodes that run it, so the resources that follow it cannot move to a better node", w.Resource)
	case w.IsCheck:
		return fmt.Sprintf("Check '%s' fails on %s, so the resources that follow it cannot move there", w.Resource, nodes)
	case w.IsTotal:
		return fmt.Sprintf("No replica of '%s' can be promoted, because its agent has set a negative promotion score on %s", w.Resource, nodes)
	}
	return fmt.Sprintf("'%s' cannot be promoted on %s, because its agent has set a negative promotion score", w.Resource, nodes)
}

// Advice says how to find the cause.
func (w Weakness) Advice() string {
	if w.IsCheck {
		return "Repair what the check tests. The log of gpcsd on " + w.Nodes[0] + " says why it fails"
	}
	return "Check the replication on " + w.Nodes[0]
}

// Weaknesses returns the checks that fail and the replicas that cannot be promoted, sorted by resource.
func Weaknesses(c *model.Cluster) (list []Weakness) {
	found, hasGoodNode := map[string]*Weakness{}, map[string]bool{}
	note := func(id string, n *model.Node, isCheck, isGood bool) {
		if hasGoodNode[id] = hasGoodNode[id] || isGood; isGood {
			return
		}
		if found[id] == nil {
			found[id] = &Weakness{Resource: id, IsCheck: isCheck}
		}
		if !slices.Contains(found[id].Nodes, n.Name) {
			found[id].Nodes = append(found[id].Nodes, n.Name)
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
		found[id].IsTotal = !hasGoodNode[id]
		list = append(list, *found[id])
	}
	return list
}
