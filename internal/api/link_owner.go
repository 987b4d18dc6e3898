package api

import (
	"net/netip"
	"slices"
)

// LinkOwner returns the name of the node that uses an address for a cluster link, or "".
func (s State) LinkOwner(address netip.Addr) string {
	matches := func(text string) bool {
		link, err := netip.ParseAddr(text) // a name that does not resolve matches nothing
		return err == nil && link.WithZone("").Unmap() == address.WithZone("").Unmap()
	}
	if slices.ContainsFunc(s.Addresses, matches) {
		return s.Node
	}
	for _, m := range s.View.Members {
		if slices.ContainsFunc(s.Links, func(l Link) bool { return l.Peer == m.ID && matches(l.Address) }) {
			return m.Name
		}
	}
	return ""
}
