package runner

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// This file keeps an IPv4 virtual IP from being the source address of the node's own traffic. For IPv6, see
// address_label.go. It relies on these rules of the kernel:
//
//   - The oldest address of a network, with one prefix length, is its primary address, and the source in its route.
//   - A route without a source uses the first primary address in the gateway's network, or else the first of all.
//   - A dump lists the addresses of an interface in that order, followed by the secondary addresses.
//   - A route with a source is removed only when no interface has that address any more.

// addressRoles records what the cluster's resources use addresses for. It is safe for concurrent use, and never waits
// for the lock of a virtual IP.
type addressRoles struct {
	virtual sync.Map // the netip.Addr of each virtual IP that is up, by resource ID
	sources sync.Map // the netip.Addr of each IPsrcaddr resource that runs, by resource ID
}

// copy returns the current roles. It must precede the dump to which they are applied. Otherwise, a virtual IP that a
// concurrent stop has removed since the dump would count as an address of the node.
func (r *addressRoles) copy() *addressRoles {
	copied := new(addressRoles)
	for id, ip := range r.virtual.Range {
		copied.virtual.Store(id, ip)
	}
	for id, ip := range r.sources.Range {
		copied.sources.Store(id, ip)
	}
	return copied
}

func containsValue(m *sync.Map, ip net.IP) bool {
	for _, value := range m.Range {
		if sameIP(ip, value.(netip.Addr)) {
			return true
		}
	}
	return false
}

// isOwn reports whether an address is an IPv4 address of the node itself.
func (r *addressRoles) isOwn(addr netlink.Addr) bool {
	return addr.IP.To4() != nil && !containsValue(&r.virtual, addr.IP)
}

// trackSource follows the results of the IPsrcaddr resources that choose the source for all destinations.
func (r *addressRoles) trackSource(req Request, out ophistory.Outcome) {
	if !trait.IPsrcaddr.Is(req.Rsc.Class, req.Rsc.Provider, req.Rsc.Type) {
		return
	}
	params := req.params()
	ip, err := netip.ParseAddr(params["ipaddress"])
	isForAll := params["destination"] == "" || params["destination"] == "0.0.0.0/0"
	isRunning := (req.Action == ophistory.Start || req.Action == ophistory.Monitor) && out.RC == ophistory.RCOK
	if isRunning && isForAll && err == nil {
		r.sources.Store(req.Rsc.ID, ip)
	} else if req.Action == ophistory.Stop {
		r.sources.Delete(req.Rsc.ID)
	}
}

func isSecondary(addr netlink.Addr) bool {
	return addr.IP.To4() != nil && addr.Flags&unix.IFA_F_SECONDARY != 0
}

// sharesNetwork reports whether two different IPv4 addresses have the same interface, network and prefix length.
func sharesNetwork(a, b netlink.Addr) bool {
	return a.IP.To4() != nil && a.LinkIndex == b.LinkIndex && !a.IP.Equal(b.IP) &&
		slices.Equal(a.Mask, b.Mask) && a.Contains(b.IP)
}

// followsOwn reports whether the primary address of addr's network is one of the node's own.
func (r *addressRoles) followsOwn(addr netlink.Addr, all []netlink.Addr) bool {
	return slices.ContainsFunc(all, func(other netlink.Addr) bool {
		return sharesNetwork(addr, other) && !isSecondary(other) && r.isOwn(other)
	})
}

// mayTakeOthers reports whether the kernel could remove other addresses together with addr. A secondary address can
// become the primary one at any time if the present one is a virtual IP too.
func (r *addressRoles) mayTakeOthers(addr netlink.Addr, all []netlink.Addr) bool {
	hasOthers := slices.ContainsFunc(all, func(other netlink.Addr) bool { return sharesNetwork(addr, other) })
	return hasOthers && !r.followsOwn(addr, all)
}

// displacesOwn reports whether the kernel prefers the virtual IP to an address of the node as a source.
func (r *addressRoles) displacesOwn(s inspection) bool {
	if s.found == nil || s.found.IP.To4() == nil || isSecondary(*s.found) || s.iface.loopback() {
		return false
	}
	isPast, isPreceded := false, false
	for _, other := range s.addrs {
		switch {
		case other.IP.Equal(s.found.IP):
			isPast = true
		case other.Scope != s.found.Scope || !r.isOwn(other):
		case isSecondary(other) && !sharesNetwork(*s.found, other): // its own primary address has to yield
		case !isPast:
			isPreceded = true
		case !isPreceded || sharesNetwork(*s.found, other):
			return true
		}
	}
	return false
}

// isInsideOwnNetwork reports whether the route of one of the node's addresses covers the smaller network of a virtual
// IP. A route for that network would only make the virtual IP the source for a part of the node's neighbours.
func (r *addressRoles) isInsideOwnNetwork(iface *placement, cfg builtin.Address) bool {
	if cfg.IPv6() || iface.prefix == cfg.IP.BitLen() || iface.loopback() {
		return false
	}
	addrs, _ := iface.network.listAddrs(iface.link, netlink.FAMILY_V4) // the route is harmless otherwise
	return slices.ContainsFunc(addrs, func(own netlink.Addr) bool {
		length, _ := own.Mask.Size()
		return length < iface.prefix && own.Contains(cfg.IP.AsSlice()) && r.isOwn(own)
	})
}

// yieldToOwn moves a virtual IP behind the node's own addresses, by removing it and adding it again. A copy with another
// prefix length stands in meanwhile, so that no packet and no route is lost. A stop and a withdrawal remove that copy
// too. The caller must hold h.mu.
func (a *addresses) yieldToOwn(h *virtualIP, s inspection) {
	const hostPrefix = 32
	standIn := &netlink.Addr{IPNet: &net.IPNet{IP: s.found.IP, Mask: net.CIDRMask(hostPrefix, hostPrefix)},
		Flags: unix.IFA_F_NOPREFIXROUTE}
	if s.iface.prefix == hostPrefix {
		standIn.Mask = net.CIDRMask(hostPrefix-1, hostPrefix)
	}
	err := a.network.AddrAdd(s.iface.link, standIn)
	if err == nil || errors.Is(err, unix.EEXIST) {
		err = errors.Join(a.deleteAddr(s.iface.link, *s.found, a.roles.mayTakeOthers(*s.found, s.addrs)), a.add(s.iface, h.cfg),
			a.network.AddrDel(s.iface.link, standIn))
	}
	if err == nil && containsValue(&a.roles.sources, s.found.IP) {
		err = s.iface.setRouteSource(*s.found)
	}
	count := h.yields.count(time.Now())
	switch {
	case count == 0:
	case err != nil:
		a.log.Warn("failed to make the node's own address the source address again", "rsc", h.rsc,
			"interface", h.site.NIC, "err", err)
	default:
		a.log.Warn("made the node's own address the source address again, instead of a virtual IP", "rsc", h.rsc,
			"address", h.cfg.IP.String(), "interface", h.site.NIC, "times", count)
	}
}

// setRouteSource makes addr the source in the route of its network. IPsrcaddr edits that route, and the kernel replaces
// it when the primary address changes.
func (p *placement) setRouteSource(addr netlink.Addr) error {
	network := &net.IPNet{IP: addr.IP.Mask(addr.Mask), Mask: addr.Mask}
	filter := &netlink.Route{Table: unix.RT_TABLE_MAIN, LinkIndex: addr.LinkIndex, Dst: network}
	routes, err := retryInterruptedDump(func() ([]netlink.Route, error) {
		const mask = netlink.RT_FILTER_TABLE | netlink.RT_FILTER_OIF | netlink.RT_FILTER_DST
		return p.network.RouteListFiltered(netlink.FAMILY_V4, filter, mask)
	})
	if err == nil && len(routes) > 0 {
		routes[0].Src, routes[0].Flags = addr.IP, 0
		err = p.network.RouteReplace(&routes[0])
	}
	if err != nil {
		return fmt.Errorf("restore the route of IPsrcaddr to %s: %w", network, err)
	}
	return nil
}
