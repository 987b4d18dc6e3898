package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
)

// statedNames holds the names that nodes without a name in corosync.conf stated when they were last members. The key is
// Node.key, so that a name stays with its host if the nodes are renumbered.
type statedNames map[string]string

func (n Node) key() string { return strings.Join(n.Addresses, " ") }

// resolve returns the name of each node by id. The name is taken from corosync.conf, from the node's own statement or from
// the CIB, in that order. The last resort is the id. A name that several nodes claim is returned in duplicates, and stays
// with the node that has it in corosync.conf or the CIB. v may be nil.
func (s statedNames) resolve(nodes []Node, v *membership.View, doc *cib.Document) (names map[uint32]string, duplicates []string) {
	names = map[uint32]string{}
	claims, taken, entries := map[string]int{}, map[string]bool{"": true}, map[string]string{}
	for _, n := range nodes {
		claims[strings.ToLower(cmp.Or(n.Name, s[n.key()]))]++
		names[n.ID], taken[strings.ToLower(n.Name)] = n.Name, true
	}
	for _, e := range cib.Nodes(doc) {
		entries[cib.ID(e)] = cib.NodeName(e)
	}
	// A node writes its name to its node_state with each result.
	written := func(n Node) string {
		if state := cib.NodeState(doc, fmt.Sprint(n.ID)); state != nil {
			return cib.NodeName(state)
		}
		return ""
	}
	stated := func(n Node) string {
		switch name := s[n.key()]; {
		case v != nil && !v.Has(n.ID) && !slices.Contains(cib.ClusterNodeNames(doc), name):
			return "" // the node may have stated another name since
		case name != "" && claims[strings.ToLower(name)] > 1:
			duplicates = append(duplicates, strings.ToLower(name))
			return ""
		default:
			return name
		}
	}
	// A lost node whose entry was deleted still needs a name, so that it is fenced.
	stored := func(n Node) string { return cmp.Or(entries[fmt.Sprint(n.ID)], written(n)) }
	for _, source := range []func(Node) string{stated, stored} {
		for _, n := range nodes {
			if names[n.ID] != "" {
				continue
			}
			if name := source(n); !taken[strings.ToLower(name)] && (claims[strings.ToLower(name)] < 2 || entries[fmt.Sprint(n.ID)] == name) {
				names[n.ID], taken[strings.ToLower(name)] = name, true
			}
		}
	}
	for id, name := range names {
		names[id] = cmp.Or(name, fmt.Sprint(id))
	}
	return names, slices.Compact(duplicates)
}

// updateNames resolves the names of the nodes again, and reports whether a name has changed. Only the loop may call it.
func (c *Cluster) updateNames(doc *cib.Document) bool {
	self, _ := c.config.node(c.self.ID)
	c.stated[self.key()] = c.opt.Host
	names, duplicates := c.stated.resolve(c.config.Nodes, c.previous, doc)
	if c.setWarning("names", ""); len(duplicates) > 0 {
		c.setWarning("names", fmt.Sprintf("Several nodes have the host name %s. Give each host its own name, and restart "+
			"cluster services on the renamed hosts", strings.Join(duplicates, ", ")))
	}
	changed := !maps.Equal(names, c.names)
	c.names = names
	return changed
}

// name returns a node's name, or its id if the node is not configured. Only the loop may call it.
func (c *Cluster) name(id uint32) string { return cmp.Or(c.names[id], fmt.Sprint(id)) }
