package postgresql

import (
	"net/netip"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/trait"
)

// VirtualIPs returns the addresses that a plain colocation ties to the primary of a database, alone or in a group.
func VirtualIPs(c *model.Cluster, primitive string) (addresses []netip.Addr) {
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
		if r.Type == trait.IPaddr2.Type && isDependent {
			if address, err := netip.ParseAddr(c.Params(r, nil).Get("ip")); err == nil {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}
