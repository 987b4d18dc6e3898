package decisions

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
)

// describeClearedFailures returns a sentence for each resource that has failures on a node in before, and none there in
// after. It omits deleted resources and nodes that have left.
func describeClearedFailures(before, after *model.Cluster) []string {
	ids, was := failedNodes(before)
	_, is := failedNodes(after)
	configured := map[string]bool{}
	for _, r := range after.All {
		configured[r.ConfiguredID()] = configured[r.ConfiguredID()] || !r.Removed
	}
	var out []string
	for _, id := range ids {
		cleared := slices.DeleteFunc(was[id], func(name string) bool {
			n := after.Node(name)
			return n == nil || !n.Online || slices.Contains(is[id], name)
		})
		if slices.Sort(cleared); len(cleared) > 0 && configured[id] {
			out = append(out, fmt.Sprintf("The failures of %s on %s would be cleared.", id, strings.Join(cleared, ", ")))
		}
	}
	return out
}

// failedNodes returns the primitives that have a failed operation or a fail count, and for each of them the nodes.
func failedNodes(c *model.Cluster) (ids []string, nodes map[string][]string) {
	nodes = map[string][]string{}
	add := func(r *model.Resource, n *model.Node) {
		id := r.ConfiguredID()
		if nodes[id] == nil {
			ids = append(ids, id)
		}
		if !slices.Contains(nodes[id], n.Name) {
			nodes[id] = append(nodes[id], n.Name)
		}
	}
	for _, f := range c.FailedOps {
		add(f.Resource, f.Node)
	}
	for _, r := range c.All {
		for _, n := range c.Nodes {
			if count, _ := c.RawFailCount(r, n); count > 0 && r.Kind == model.Primitive {
				add(r, n)
			}
		}
	}
	return ids, nodes
}
