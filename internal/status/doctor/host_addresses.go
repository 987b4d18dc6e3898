package doctor

import (
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// HostAddress is an IP address that a resource adds to its host.
type HostAddress struct {
	Resource string
	IP       netip.Addr
}

// HostAddresses returns the virtual IPs of a configuration, including bundle addresses. It returns nil for an invalid CIB.
func HostAddresses(doc *cib.Document, now time.Time) (list []HostAddress) {
	c, err := model.UnpackConfiguration(doc, now.Unix())
	if err != nil {
		return nil
	}
	for _, r := range primitives(c) {
		nodes := []*model.Node{nil}
		if c.ParamsVary(r) {
			nodes = c.Nodes
		}
		for _, n := range nodes {
			if ip, ok := addressOf(r, c.Params(r, n)); ok {
				list = append(list, HostAddress{r.ConfiguredID(), ip})
			}
		}
	}
	return slices.Compact(list)
}
