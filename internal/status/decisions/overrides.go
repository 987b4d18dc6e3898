package decisions

import (
	"slices"
	"strings"

	"gpcs/internal/cib/override"
	"gpcs/internal/status"
)

// expiries returns a cause for each expiring override that affects the subject of chain, or any resource or node that
// the chain's causes mention.
func (e *explainer) expiries(chain *Chain) []Cause {
	names := map[string]bool{}
	e.collectNames(chain, names)
	var out []Cause
	for _, r := range override.Current(e.doc, e.now) {
		if r.Kind == override.ClusterMaintenance || names[r.Target] || r.Node == chain.Resource {
			out = append(out, Cause{Kind: Expiry, Subject: r.Target, Text: "the " + status.OverrideText(r, e.now)})
		}
	}
	return out
}

// collectNames adds the resources and nodes that chain refers to, and the parents and members of those resources.
func (e *explainer) collectNames(chain *Chain, names map[string]bool) {
	names[chain.Resource] = true
	for _, r := range e.primitives(chain.Resource) {
		for ; r != nil; r = r.Parent {
			names[r.ConfiguredID()] = true
		}
	}
	for _, cause := range chain.Causes {
		for _, node := range slices.Concat(chain.On, strings.Split(cause.Where, ", ")) {
			names[node] = true
		}
		for _, from := range cause.From {
			e.collectNames(from, names)
		}
	}
}
