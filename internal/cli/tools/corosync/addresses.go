package corosync

import (
	"cmp"
	"net"
	"slices"

	"gpcs/internal/api"
)

// addressesOf returns the IP addresses of a node, ordered by link number. It prefers the addresses that the links use,
// because the corosync.conf entry can be a host name.
func addressesOf(state api.State, m api.Member) []string {
	var found []string
	if m.ID == state.NodeID {
		found = slices.DeleteFunc(slices.Clone(state.Addresses), func(a string) bool { return a == "" })
	}
	links := slices.Clone(state.Links)
	slices.SortFunc(links, func(a, b api.Link) int { return cmp.Compare(a.Number, b.Number) })
	for _, l := range links {
		if l.Peer == m.ID && net.ParseIP(l.Address) != nil {
			found = append(found, l.Address)
		}
	}
	if len(found) == 0 {
		return []string{m.Address}
	}
	return found
}
