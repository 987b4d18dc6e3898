package cluster

import (
	"net/netip"

	"gpcs/internal/api"
)

// LinkOwner returns the name of the node that uses an address for a link, or "". It does not block.
func (c *Cluster) LinkOwner(address netip.Addr) string {
	var state api.State
	c.CachedState().Fill(&state)
	return state.LinkOwner(address)
}
