package postgresql

import (
	"net/netip"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// NetworkResources returns the addresses and routes that a plain colocation ties to the primary of a database, alone or
// in a group.
func NetworkResources(c *model.Cluster, primitive string) (found []*model.Resource) {
	var dependents []string
	for _, db := range Resources(c) {
		for _, e := range cib.SectionEntries(c.Document(), "constraints", "rsc_colocation") {
			k := cib.ReadConstraint(e)
			isWithDatabase := db.ConfiguredID() == primitive && k.With == db.Top().ID
			isWithPrimary := k.WithRole == "Promoted" || k.WithRole == "Master"
			if isWithDatabase && isWithPrimary && model.ParseScore(k.Score) == model.Infinity {
				dependents = append(dependents, k.Resource)
			}
		}
	}
	for _, r := range c.All {
		isDependent := slices.Contains(dependents, r.ID) || slices.Contains(dependents, r.Top().ID)
		if isDependent && (r.Type == trait.IPaddr2.Type || r.Has(trait.Network)) {
			found = append(found, r)
		}
	}
	return found
}

// VirtualIPs returns the addresses of the NetworkResources.
func VirtualIPs(c *model.Cluster, primitive string) []netip.Addr {
	return addressesOf(c, NetworkResources(c, primitive))
}

// AllVirtualIPs returns the virtual IPs of all services in the cluster.
func AllVirtualIPs(c *model.Cluster) []netip.Addr { return addressesOf(c, c.All) }

func addressesOf(c *model.Cluster, resources []*model.Resource) (addresses []netip.Addr) {
	for _, r := range resources {
		if r.Type == trait.IPaddr2.Type {
			if address, err := netip.ParseAddr(c.Params(r, nil).Get("ip")); err == nil {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

// HasNetworkOn reports whether all NetworkResources that are not disabled have completed their start on a node.
func HasNetworkOn(c *model.Cluster, primitive, node string) bool {
	return !slices.ContainsFunc(NetworkResources(c, primitive), func(r *model.Resource) bool {
		isThere := len(r.RunningOn) == 1 && r.RunningOn[0].Name == node
		isStarted := isThere && !r.StartPending && !r.Failed
		return !isStarted && r.TargetRole != model.RoleStopped
	})
}
