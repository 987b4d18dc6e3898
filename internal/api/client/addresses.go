package client

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/base/machine"
)

// resolveTimeout is the timeout for one host name lookup.
const resolveTimeout = 2 * time.Second

// IsLocal reports whether one of the addresses or host names belongs to this host. A loopback address counts only
// for the sole node of a cluster, because every host has it.
func IsLocal(network machine.Network, addresses []string, soleNode bool) bool {
	own, err := network.Addresses()
	isOwn := func(a netip.Addr) bool {
		if a.IsLoopback() {
			return soleNode
		}
		return slices.Contains(own, a)
	}
	return err == nil && slices.ContainsFunc(addresses, func(host string) bool { return slices.ContainsFunc(resolve(network, host), isOwn) })
}

// SameHost reports whether two addresses or host names resolve to a common address.
func SameHost(network machine.Network, a, b string) bool {
	others := resolve(network, b)
	return slices.ContainsFunc(resolve(network, a), func(ip netip.Addr) bool { return slices.Contains(others, ip) })
}

// Address resolves a host name or address from corosync.conf. It returns the zero Addr if the lookup fails.
func Address(host string) netip.Addr {
	if found := resolve(machine.Local, host); len(found) > 0 {
		return found[0]
	}
	return netip.Addr{}
}

// resolve returns the addresses of a host, without their zones. It returns nil if the lookup fails.
func resolve(network machine.Network, host string) []netip.Addr {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	found, _ := network.LookupIP(ctx, "ip", host) // an address needs no lookup
	for i, a := range found {
		found[i] = a.Unmap().WithZone("")
	}
	return found
}
