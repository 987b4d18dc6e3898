package loadconf

import (
	"fmt"
	"slices"

	"gpcs/internal/cluster"
	"gpcs/internal/cluster/quorum"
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

// CheckRenumbering returns an error if new node IDs would cost the cluster the quorum that q describes. A member with a
// new ID counts as a new voter, so the others need quorum without it. In a pair, that takes the quorum device's vote.
func CheckRenumbering(running, next cluster.Config, online []uint32, q quorum.Outcome) error {
	lacksDeviceVote := running.Device != nil && !q.Device
	if !q.Quorate || !lacksDeviceVote {
		return nil
	}
	votes := q.Total
	for _, was := range running.Nodes {
		keepsName := slices.ContainsFunc(next.Nodes, func(n cluster.Node) bool { return n.Name != "" && n.Name == was.Name })
		keepsID := slices.ContainsFunc(next.Nodes, func(n cluster.Node) bool { return n.ID == was.ID })
		if !keepsName || keepsID || !slices.Contains(online, was.ID) {
			continue
		}
		if votes -= was.Votes; votes < q.Needed {
			return fmt.Errorf("with a new ID for %s, the cluster would lose quorum, because the quorum device does not vote. "+
				"Undo the change on all nodes, and repeat it when 'pcs quorum status' shows that vote", was.Name)
		}
	}
	return nil
}
