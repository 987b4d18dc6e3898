package runner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/machine"
)

// network finds and changes the interfaces and addresses of a machine.
type network struct{ machine.Interfaces }

// placement describes the interface that has or will get an address, and the settings derived from its routes.
type placement struct {
	network   network
	link      netlink.Link
	prefix    int
	broadcast net.IP // broadcast of the interface's own address in the network; may be nil
	metric    int    // IPv6: metric of the covering route, or 0 for the kernel's default
}

func family(a builtin.Address) int {
	if a.IPv6() {
		return netlink.FAMILY_V6
	}
	return netlink.FAMILY_V4
}

// listAddrs returns the addresses of link, or of all interfaces if link is nil.
func (n network) listAddrs(link netlink.Link, family int) ([]netlink.Addr, error) {
	return retryInterruptedDump(func() ([]netlink.Addr, error) { return n.AddrList(link, family) })
}

// retryInterruptedDump repeats a netlink dump that a concurrent change has interrupted. An incomplete dump could miss
// the address that a monitor is checking.
func retryInterruptedDump[T any](read func() ([]T, error)) ([]T, error) {
	for try := 0; ; try++ {
		list, err := read()
		if err == nil || try == 20 || !errors.Is(err, netlink.ErrDumpInterrupted) {
			return list, err
		}
	}
}

// locate selects the interface as findif in resource-agents does. It uses the nic parameter if set. Otherwise it uses
// the most specific link-scope route that covers the address, or its whole network if a netmask is given. The default
// route is never used.
func (n network) locate(cfg builtin.Address) (*placement, error) {
	route, link, err := n.coveringRoute(cfg)
	if err != nil {
		return nil, err
	}
	p := &placement{network: n, link: link, prefix: cfg.Prefix}
	if cfg.NIC != "" {
		if p.link, err = n.linkByName(cfg.NIC); err != nil {
			return nil, err
		}
	}
	switch {
	case p.link == nil:
		return nil, n.noInterfaceError(cfg)
	case p.prefix < 0 && route == nil:
		return nil, networkErrorf(errNoRoute, "cannot derive the netmask of %s from the routes on %s. Set the cidr_netmask parameter", cfg.IP, cfg.NIC)
	case p.prefix < 0:
		p.prefix, _ = route.Dst.Mask.Size()
	}
	if route != nil && !cfg.IPv6() {
		p.broadcast = n.broadcastOf(p.link, route.Src)
	} else if route != nil {
		p.metric = route.Priority
	}
	if label := p.label(cfg); len(label) > 15 {
		return nil, fmt.Errorf("interface label [%s] exceeds maximum character limit of 15", label)
	}
	return p, nil
}

// noInterfaceError explains why no route covers the address. If a route would match without the configured netmask, the
// error names the netmask as the cause.
func (n network) noInterfaceError(cfg builtin.Address) error {
	unmasked := cfg
	unmasked.Prefix = -1
	if route, link, err := n.coveringRoute(unmasked); err == nil && route != nil {
		length, _ := route.Dst.Mask.Size()
		return networkErrorf(errNoRoute, "the netmask /%d of %s is wider than the network %s on %s. Set cidr_netmask=%d",
			cfg.Prefix, cfg.IP, route.Dst, link.Attrs().Name, length)
	}
	return networkErrorf(errNoRoute, "no interface of this node is in the network of %s. Set the nic parameter, or give an "+
		"interface an address in that network", cfg.IP)
}

// coveringRoute returns the longest route that covers the address, and its interface. The lowest metric breaks a tie.
// Both results are nil if there is no such route.
func (n network) coveringRoute(cfg builtin.Address) (*netlink.Route, netlink.Link, error) {
	filter, mask := &netlink.Route{Table: unix.RT_TABLE_MAIN}, uint64(netlink.RT_FILTER_TABLE)
	if cfg.IP.IsLoopback() {
		filter.Table = unix.RT_TABLE_LOCAL
	}
	if cfg.RouteProtocol != 0 {
		filter.Protocol, mask = netlink.RouteProtocol(cfg.RouteProtocol), mask|netlink.RT_FILTER_PROTOCOL
	}
	routes, err := retryInterruptedDump(func() ([]netlink.Route, error) { return n.RouteListFiltered(family(cfg), filter, mask) })
	if err != nil {
		return nil, nil, fmt.Errorf("list routes: %w", err)
	}
	best, bestLen := -1, 0
	var link netlink.Link
	for i, rt := range routes {
		length, ok := covers(rt, cfg)
		if !ok || length == 0 || length < bestLen || length == bestLen && rt.Priority >= routes[best].Priority {
			continue
		}
		l, err := n.LinkByIndex(rt.LinkIndex)
		if err != nil || (cfg.NIC != "" && l.Attrs().Name != cfg.NIC) {
			continue
		}
		best, bestLen, link = i, length, l
	}
	if best < 0 {
		return nil, nil, nil
	}
	return &routes[best], link, nil
}

// covers reports whether the route's network contains the address and is at least as large as the configured network. n
// is the route's prefix length.
func covers(rt netlink.Route, cfg builtin.Address) (n int, ok bool) {
	if rt.Dst == nil || rt.Type != unix.RTN_UNICAST && rt.Type != unix.RTN_LOCAL {
		return 0, false
	}
	if !cfg.IPv6() && !cfg.IP.IsLoopback() && rt.Scope != netlink.SCOPE_LINK {
		return 0, false
	}
	n, size := rt.Dst.Mask.Size()
	if cfg.Prefix >= 0 && n > cfg.Prefix || cfg.Prefix < 0 && n == size && cfg.IP.IsLoopback() && !cfg.IPv6() {
		return 0, false
	}
	return n, size == cfg.IP.BitLen() && rt.Dst.Contains(cfg.IP.AsSlice())
}

func (n network) broadcastOf(link netlink.Link, src net.IP) net.IP {
	addrs, err := n.listAddrs(link, netlink.FAMILY_V4)
	if err != nil {
		return nil
	}
	for _, a := range addrs {
		if a.IP.Equal(src) {
			return a.Broadcast
		}
	}
	return nil
}

func (p *placement) loopback() bool { return p.link.Attrs().Flags&net.FlagLoopback != 0 }

func (p *placement) label(cfg builtin.Address) string {
	if cfg.Label == "" {
		return ""
	}
	return p.link.Attrs().Name + ":" + cfg.Label
}

// find returns the address if it is on the interface with the configured netmask, and otherwise nil.
func (p *placement) find(cfg builtin.Address) (*netlink.Addr, error) {
	addrs, err := p.network.listAddrs(p.link, family(cfg))
	if err != nil {
		return nil, fmt.Errorf("list addresses of %s: %w", p.link.Attrs().Name, err)
	}
	return p.pick(addrs, cfg), nil
}

// pick is like find, but searches addrs instead of querying the kernel.
func (p *placement) pick(addrs []netlink.Addr, cfg builtin.Address) *netlink.Addr {
	for i := range addrs {
		n, _ := addrs[i].Mask.Size()
		if sameIP(addrs[i].IP, cfg.IP) && n == p.prefix {
			return &addrs[i]
		}
	}
	return nil
}

func sameIP(ip net.IP, want netip.Addr) bool {
	got, ok := netip.AddrFromSlice(ip)
	return ok && got.Unmap() == want
}

func (p *placement) add(cfg builtin.Address) error {
	addr := &netlink.Addr{IPNet: &net.IPNet{IP: cfg.IP.AsSlice(), Mask: net.CIDRMask(p.prefix, cfg.IP.BitLen())}}
	if cfg.NoPrefixRoute {
		addr.Flags |= unix.IFA_F_NOPREFIXROUTE
	}
	if cfg.IP.IsLoopback() {
		addr.Scope = unix.RT_SCOPE_HOST
	}
	var err error
	if cfg.IPv6() {
		err = p.addIPv6(cfg, uint32(addr.Flags))
	} else {
		addr.Label, addr.Broadcast = p.label(cfg), p.broadcastFor(cfg)
		err = p.network.AddrAdd(p.link, addr)
	}
	if err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("failed to add %s to %s: %w", cfg.IP, p.link.Attrs().Name, err)
	}
	return nil
}

// addIPv6 builds the request itself, because netlink.AddrAdd cannot set the metric of the address's prefix route.
// With the default metric, that route could take precedence over those that the administrator has configured.
func (p *placement) addIPv6(cfg builtin.Address, flags uint32) error {
	if cfg.NoDAD {
		flags |= unix.IFA_F_NODAD
	}
	header := nl.NewIfAddrmsg(unix.AF_INET6)
	header.Index, header.Prefixlen = uint32(p.link.Attrs().Index), uint8(p.prefix)
	lifetimes := nl.IfaCacheInfo{IfaCacheinfo: unix.IfaCacheinfo{Valid: builtin.Forever, Prefered: uint32(cfg.PreferredLft)}}
	req := nl.NewNetlinkRequest(unix.RTM_NEWADDR, unix.NLM_F_CREATE|unix.NLM_F_EXCL|unix.NLM_F_ACK)
	req.AddData(header)
	req.AddData(nl.NewRtAttr(unix.IFA_LOCAL, cfg.IP.AsSlice()))
	req.AddData(nl.NewRtAttr(unix.IFA_FLAGS, nl.Uint32Attr(flags)))
	req.AddData(nl.NewRtAttr(unix.IFA_CACHEINFO, lifetimes.Serialize()))
	req.AddData(nl.NewRtAttr(unix.IFA_RT_PRIORITY, nl.Uint32Attr(uint32(p.metric))))
	return p.network.Execute(req)
}

// checkLabel returns an error if an IPv4 address lacks the configured label, which other resources may rely on.
func (p *placement) checkLabel(found *netlink.Addr, cfg builtin.Address) error {
	if label := p.label(cfg); label != "" && !cfg.IPv6() && found.Label != label {
		return fmt.Errorf("%s is on %s, but without the label %s", cfg.IP, p.link.Attrs().Name, label)
	}
	return nil
}

// broadcastFor returns the broadcast address to set, or 0.0.0.0 for none.
func (p *placement) broadcastFor(cfg builtin.Address) net.IP {
	switch cfg.Broadcast {
	case "":
		if p.broadcast != nil {
			return p.broadcast
		}
	case "+", "-":
		ip, mask := cfg.IP.As4(), net.CIDRMask(p.prefix, 32)
		for i := range ip {
			ip[i] &= mask[i]
			if cfg.Broadcast == "+" {
				ip[i] |= ^mask[i]
			}
		}
		return net.IP(ip[:])
	default:
		return net.ParseIP(cfg.Broadcast).To4()
	}
	return net.IPv4zero
}

func collisionError(cfg builtin.Address, nic string) error {
	return fmt.Errorf("IPv6 address collision %s [DAD]: the address is already in use by another host on the network of interface %s", cfg.IP, nic)
}

// awaitUsable waits up to ten seconds for IPv6 duplicate address detection (RFC 4862) to complete. It returns an error
// if another host has the address.
func (p *placement) awaitUsable(ctx context.Context, cfg builtin.Address) error {
	tick := time.NewTicker(25 * time.Millisecond)
	defer tick.Stop()
	limit := time.NewTimer(10 * time.Second)
	defer limit.Stop()
	for {
		a, err := p.find(cfg)
		switch {
		case err != nil:
			return err
		case a == nil:
			return fmt.Errorf("%s was removed from %s while it was being started", cfg.IP, p.link.Attrs().Name)
		case a.Flags&unix.IFA_F_DADFAILED != 0:
			return collisionError(cfg, p.link.Attrs().Name)
		case a.Flags&unix.IFA_F_TENTATIVE == 0:
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-limit.C:
			return nil
		case <-tick.C:
		}
	}
}
