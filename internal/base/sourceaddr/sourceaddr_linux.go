// Package sourceaddr prevents outgoing TCP connections from using a virtual IP as their source address.
//
// The kernel prefers a virtual IP as the source address if a route names it (IPsrcaddr, Route) or, with IPv6,
// if it is the closest match for the destination. Such a connection hangs when the virtual IP moves to another node.
// This package is for destinations that have no configured source address: qnetd servers and remote nodes.
package sourceaddr

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// Bind is a net.Dialer.Control function. It binds the socket to the host's own address in the subnet from which the
// kernel would connect. That is the oldest address of the subnet on the interface, because the cluster adds virtual
// IPs to a network that is already configured. If there is no older address, Bind keeps the kernel's choice.
func Bind(_, destination string, c syscall.RawConn) error {
	route, err := net.Dial("udp", destination) // only looks up the route; nothing is sent
	if err != nil {
		return nil // the connection attempt reports the missing route
	}
	preferred := route.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
	_ = route.Close()
	if !preferred.IsGlobalUnicast() {
		return nil
	}
	addresses, err := hostAddresses()
	if err != nil {
		return nil // fall back to the source address that the kernel chooses
	}
	source := oldestInSubnet(preferred, addresses)
	if source == preferred {
		return nil
	}
	var local unix.Sockaddr = &unix.SockaddrInet6{Addr: source.As16()}
	if source.Is4() {
		local = &unix.SockaddrInet4{Addr: source.As4()}
	}
	if controlErr := c.Control(func(fd uintptr) { err = unix.Bind(int(fd), local) }); controlErr != nil {
		return controlErr
	}
	if err != nil {
		return fmt.Errorf("bind to source address %s: %w", source, err)
	}
	return nil
}

// hostAddress is one address of a network interface.
type hostAddress struct {
	prefix         netip.Prefix // the address with the length of its subnet
	interfaceIndex uint32
	flags          uint8  // IFA_F_*
	createdCentis  uint32 // time since boot, in hundredths of a second
}

// unsuitableFlags mark addresses that cannot be bound or will not last. IFA_F_SECONDARY means "temporary" in IPv6.
const unsuitableFlags = unix.IFA_F_SECONDARY | unix.IFA_F_TENTATIVE | unix.IFA_F_DADFAILED | unix.IFA_F_DEPRECATED

// oldestInSubnet returns the oldest suitable address whose subnet contains preferred and that is on the same
// interface. It returns preferred if no such address exists.
func oldestInSubnet(preferred netip.Addr, addresses []hostAddress) netip.Addr {
	var best hostAddress
	for _, a := range addresses {
		if a.prefix.Addr() == preferred {
			best = a
		}
	}
	if !best.prefix.IsValid() {
		return preferred
	}
	for _, a := range addresses {
		if a.interfaceIndex != best.interfaceIndex || !a.prefix.Contains(preferred) || a.flags&unsuitableFlags != 0 {
			continue
		}
		if best.flags&unsuitableFlags != 0 || a.createdCentis < best.createdCentis {
			best = a
		}
	}
	return best.prefix.Addr()
}

// hostAddresses lists the addresses of all interfaces. Neither package net nor the netlink library returns the
// creation time of an address.
func hostAddresses() ([]hostAddress, error) {
	dump, err := syscall.NetlinkRIB(unix.RTM_GETADDR, unix.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseNetlinkMessage(dump)
	if err != nil {
		return nil, err
	}
	var addresses []hostAddress
	for _, m := range messages {
		var header unix.IfAddrmsg
		if _, err := binary.Decode(m.Data, binary.NativeEndian, &header); err != nil || m.Header.Type != unix.RTM_NEWADDR {
			continue
		}
		attributes, err := syscall.ParseNetlinkRouteAttr(&m)
		if err != nil {
			return nil, err
		}
		addresses = append(addresses, parseAddress(header, attributes))
	}
	return addresses, nil
}

func parseAddress(header unix.IfAddrmsg, attributes []syscall.NetlinkRouteAttr) hostAddress {
	a := hostAddress{interfaceIndex: header.Index, flags: header.Flags}
	for _, attribute := range attributes {
		switch kind := attribute.Attr.Type; {
		// If both are present, IFA_ADDRESS is the other end of a point-to-point link.
		case kind == unix.IFA_LOCAL, kind == unix.IFA_ADDRESS && !a.prefix.IsValid():
			ip, _ := netip.AddrFromSlice(attribute.Value)
			a.prefix = netip.PrefixFrom(ip, int(header.Prefixlen))
		case kind == unix.IFA_CACHEINFO:
			var times unix.IfaCacheinfo
			if _, err := binary.Decode(attribute.Value, binary.NativeEndian, &times); err == nil {
				a.createdCentis = times.Cstamp
			}
		}
	}
	return a
}
