package decisions

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// ScoresOfSwitchover returns an edit that swaps the promotion scores of each newly promoted instance and the instance
// that was promoted before. Agents such as pgsqlms and Stateful give the promoted instance the highest score, so the role
// does not return by itself. The edit is only for simulations, and is wrong for an agent with a fixed score for each node.
func ScoresOfSwitchover(before, after *model.Cluster) func(*cib.Document) {
	was, is := promotions(before), promotions(after)
	return func(doc *cib.Document) {
		promoted := slices.DeleteFunc(slices.Clone(is), func(p promotion) bool { return slices.Contains(was, p) })
		for _, demoted := range was {
			k := slices.IndexFunc(promoted, func(p promotion) bool { return p.primitive == demoted.primitive })
			if k >= 0 && !slices.Contains(is, demoted) {
				cib.ExchangeNodeAttribute(doc, "master-"+demoted.primitive, demoted.host, promoted[k].host)
				promoted = slices.Delete(promoted, k, k+1)
			}
		}
	}
}

// promotion is a promoted instance. host is the node that has its score.
type promotion struct{ primitive, host string }

func promotions(c *model.Cluster) (list []promotion) {
	for _, r := range c.All {
		if r.Kind == model.Primitive && r.Role == model.RolePromoted {
			for _, n := range r.RunningOn {
				list = append(list, promotion{r.ConfiguredID(), n.BundleHost().Name})
			}
		}
	}
	return list
}
