package postgresql

import (
	"net/netip"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// VirtualIPs returns the addresses that a plain colocation ties to the primary of a database, alone or in a group.
func VirtualIPs(c *model.Cluster, primitive string) (addresses []netip.Addr) {
	var dependents []string
	for _, db := range Resources(c) {
		for _, e := range cib.SectionEntries(c.Document(), "constraints", "rsc_colocation") {
			if role := cib.Value(e, "with-rsc-role"); db.ConfiguredID() == primitive && cib.Value(e, "with-rsc") == db.Top().ID &&
				(role == "Promoted" || role == "Master") && model.ParseScore(cib.Value(e, "score")) == model.Infinity {
				dependents = append(dependents, cib.Value(e, "rsc"))
			}
		}
	}
	for _, r := range c.All {
		if r.Type == "IPaddr2" && (slices.Contains(dependents, r.ID) || slices.Contains(dependents, r.Top().ID)) {
			if address, err := netip.ParseAddr(c.Params(r, nil).Get("ip")); err == nil {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}
