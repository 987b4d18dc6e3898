package client

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// resolveTimeout is the timeout for one host name lookup.
const resolveTimeout = 2 * time.Second

// IsLocal reports whether one of the addresses or host names belongs to this host. A loopback address counts only
// for the sole node of a cluster, because every host has it.
func IsLocal(addresses []string, soleNode bool) bool {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range addresses {
		for _, ip := range resolve(a) {
			if soleNode && ip.IsLoopback() {
				return true
			}
			for _, o := range own {
				if n, ok := o.(*net.IPNet); ok && n.IP.Equal(ip) && !ip.IsLoopback() {
					return true
				}
			}
		}
	}
	return false
}

// SameHost reports whether two addresses or host names resolve to a common address.
func SameHost(a, b string) bool {
	others := resolve(b)
	return slices.ContainsFunc(resolve(a), func(ip net.IP) bool { return slices.ContainsFunc(others, ip.Equal) })
}

// Address resolves a host name or address from corosync.conf. It returns the zero Addr if the lookup fails.
func Address(host string) netip.Addr {
	for _, ip := range resolve(host) {
		if a, ok := netip.AddrFromSlice(ip); ok {
			return a.Unmap()
		}
	}
	return netip.Addr{}
}

func resolve(host string) []net.IP {
	if ip := net.ParseIP(host); ip != nil {
		return []net.IP{ip}
	}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil
	}
	var ips []net.IP
	for _, a := range addrs {
		ips = append(ips, a.IP)
	}
	return ips
}
