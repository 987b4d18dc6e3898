package crmnode

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
)

// nodeEntry is a node that is defined in the CIB.
type nodeEntry struct{ kind, Name, id string }

// NodesByKind returns the nodes in the CIB. kinds is a comma-separated list of "cluster", "guest" and "remote". If it
// is "" or "all", all nodes are returned.
func NodesByKind(doc *cib.Document, kinds string) []nodeEntry {
	var found []nodeEntry
	want := func(kind string) bool {
		return kinds == "" || kinds == "all" || slices.Contains(strings.Split(kinds, ","), kind)
	}
	add := func(kind, name, id string) {
		if want(kind) && name != "" {
			found = append(found, nodeEntry{kind, name, id})
		}
	}
	for _, n := range cib.Nodes(doc) {
		if cib.NodeType(n) == "member" {
			add("cluster", cib.NodeName(n), cib.ID(n))
		}
	}
	primitives := cib.AllPrimitives(doc)
	var guests []nodeEntry
	for _, p := range primitives {
		for _, pair := range cib.OwnPairs(p, cib.MetaAttributes) {
			if name := cib.PairValue(pair); cib.Name(pair) == "remote-node" {
				guests = append(guests, nodeEntry{"guest", name, name})
			}
		}
	}
	slices.SortStableFunc(guests, func(a, b nodeEntry) int { return strings.Compare(a.Name, b.Name) })
	for _, g := range guests {
		add(g.kind, g.Name, g.id)
	}
	for _, p := range primitives {
		if cib.AgentOf(p) == trait.Remote {
			id := cib.ID(p)
			add("remote", id, id)
		}
	}
	return found
}
