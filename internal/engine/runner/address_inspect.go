package runner

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
)

// site records the interface and netmask with which an address was added. It is stored because the routes from which it
// was derived disappear when the interface goes down or is reconfigured, and because a recreated interface keeps only
// its name.
type site struct {
	NIC       string
	Prefix    int
	Broadcast netip.Addr `json:",omitzero"`
	Metric    int        `json:",omitempty"`
	// Secondary is true if the primary IPv4 address of the network was one of the node's own.
	Secondary bool `json:",omitempty"`
	// IsLink is true if this node uses the address for a cluster link. markUp sets it.
	IsLink bool `json:",omitempty"`
}

// site returns the site of an address on this interface.
func (p *placement) site() site {
	s := site{NIC: p.link.Attrs().Name, Prefix: p.prefix, Metric: p.metric}
	s.Broadcast, _ = netip.AddrFromSlice(p.broadcast.To4())
	return s
}

// siteAmong is like site, for the address of cfg among the addresses of the interface.
func (a *addresses) siteAmong(iface *placement, cfg builtin.Address, addrs []netlink.Addr) site {
	s, found := iface.site(), iface.pick(addrs, cfg)
	s.Secondary = found != nil && a.roles.followsOwn(*found, addrs)
	return s
}

var errMissing = errors.New("the address is missing")

// inspection is the state of an address in the kernel.
type inspection struct {
	iface *placement     // nil if the interface was not found
	addrs []netlink.Addr // all addresses of the interface
	found *netlink.Addr  // nil if the address is missing
	// err is the reason why the interface was not found or cannot serve the address.
	err error
	// unreadable is true if the interface exists, but it is not known whether it has the address.
	unreadable bool
}

// fault returns why the address is not working, or nil if it works.
func (s inspection) fault() error {
	if s.err == nil && s.found == nil {
		return errMissing
	}
	return s.err
}

// addrLister lists the addresses of an interface.
type addrLister func(link netlink.Link) ([]netlink.Addr, error)

func (n network) listLinkAddrs(link netlink.Link) ([]netlink.Addr, error) {
	return n.listAddrs(link, netlink.FAMILY_ALL)
}

// cachedAddrs returns an addrLister that reads each interface only once.
func (n network) cachedAddrs() addrLister {
	byIndex := map[int][]netlink.Addr{}
	return func(link netlink.Link) ([]netlink.Addr, error) {
		if addrs, ok := byIndex[link.Attrs().Index]; ok {
			return addrs, nil
		}
		addrs, err := n.listLinkAddrs(link)
		if err == nil {
			byIndex[link.Attrs().Index] = addrs
		}
		return addrs, err
	}
}

// inspect reads the state of the address that cfg describes. The caller must hold h.mu.
func (n network) inspect(h *virtualIP, cfg builtin.Address, list addrLister) (s inspection) {
	if s.iface, s.err = h.locate(n, cfg); s.err != nil {
		return s
	}
	name := s.iface.link.Attrs().Name
	addrs, err := list(s.iface.link)
	if err != nil {
		s.err, s.unreadable = fmt.Errorf("list addresses of %s: %w", name, err), true
		return s
	}
	s.addrs, s.found, s.err = addrs, s.iface.pick(addrs, cfg), s.iface.checkLink(cfg)
	if s.err != nil || s.found == nil {
		return s
	}
	if s.err = s.iface.checkLabel(s.found, cfg); cfg.IPv6() && s.found.Flags&unix.IFA_F_DADFAILED != 0 {
		s.err = collisionError(cfg, name)
	}
	return s
}

// locate returns the current placement of the address if it is up, and otherwise the placement that a start would use.
func (h *virtualIP) locate(n network, cfg builtin.Address) (*placement, error) {
	if !h.up || h.site.NIC == "" || h.cfg.IP != cfg.IP || h.cfg.NIC != cfg.NIC || h.cfg.Prefix != cfg.Prefix {
		return n.locate(cfg)
	}
	link, err := n.linkByName(h.site.NIC)
	if err != nil {
		return nil, err
	}
	return &placement{network: n, link: link, prefix: h.site.Prefix, metric: h.site.Metric,
		broadcast: h.site.Broadcast.AsSlice()}, nil
}

// hasPrimary reports whether the interface has an address in the network of ip, with the same prefix length.
func (s inspection) hasPrimary(ip netip.Addr) bool {
	return slices.ContainsFunc(s.addrs, func(a netlink.Addr) bool {
		length, _ := a.Mask.Size()
		return length == s.iface.prefix && a.Contains(ip.AsSlice())
	})
}
