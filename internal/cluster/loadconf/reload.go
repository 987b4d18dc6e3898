package loadconf

import (
	"fmt"
	"slices"

	"gpcs/internal/cluster"
)

// CheckReload returns an error if a change from running to next could separate the online members. Corosync does not
// apply such changes at run time either. sameHost reports whether two different texts name the same address.
func CheckReload(running, next cluster.Config, online []uint32, sameHost func(a, b string) bool) error {
	const hint = "cannot change while other nodes are online. Undo the change, or run 'pcs cluster stop --all' and start the cluster again"
	if len(online) < 2 {
		return nil
	}
	if next.Name != running.Name {
		return fmt.Errorf("the name of the cluster %s", hint)
	}
	for _, was := range running.Nodes {
		at := slices.IndexFunc(next.Nodes, func(n cluster.Node) bool { return n.Name == was.Name && (n.Name != "" || n.ID == was.ID) })
		if at < 0 || !slices.Contains(online, was.ID) {
			continue
		}
		for link := range min(len(was.Addresses), len(next.Nodes[at].Addresses)) {
			switch from, to := was.Addresses[link], next.Nodes[at].Addresses[link]; {
			case from == "" || to == "": // the link is added or removed
			case from != to && !sameHost(from, to):
				return fmt.Errorf("the address %s on link %d %s", from, link, hint)
			case running.Ports[link] != next.Ports[link]:
				return fmt.Errorf("the port of link %d %s", link, hint)
			}
		}
	}
	return nil
}
