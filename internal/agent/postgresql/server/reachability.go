package server

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"gpcs/internal/agent/postgresql"
)

// PredictReachability reads from the files how other hosts could reach the server after Configure and Start. link is
// the node's name or address on the first cluster link. It returns nil if the node has no valid configuration.
func (a *Access) PredictReachability(ctx context.Context, link string) *postgresql.Reachability {
	addresses, addressErr := a.config.value(ctx, "listen_addresses")
	rulesFile, rulesErr := a.config.value(ctx, "hba_file")
	port, portErr := a.config.value(ctx, "port")
	if errors.Join(addressErr, rulesErr, portErr) != nil {
		return nil
	}
	r := &postgresql.Reachability{ListenAddresses: addresses, RulesFile: rulesFile, Routes: routeDestinations(),
		BindsAbsentIPv4: bindsAbsent("ipv4"), BindsAbsentIPv6: bindsAbsent("ipv6")}
	r.Port, _ = strconv.ParseInt(port, 10, 32) // PostgreSQL has printed it
	if addresses == "localhost" && !a.config.isAltered("listen_addresses") {
		addresses = "*" // as Configure sets it
	}
	for host := range strings.SplitSeq(addresses, ",") {
		host = strings.Trim(host, " \t\"")
		if host != "" {
			found := resolve(ctx, host)
			r.Listening, r.IsUnresolved = append(r.Listening, found...), r.IsUnresolved || len(found) == 0
		}
	}
	// Debian maps a host's own name to a loopback address, which is not the one that the other nodes use.
	r.Link = slices.DeleteFunc(resolve(ctx, link), netip.Addr.IsLoopback)
	for _, file := range withIncludes(rulesFile) {
		text, _ := os.ReadFile(file) // it may be a directory
		r.HasClientRule = r.HasClientRule || postgresql.AdmitsRemoteClient(string(text), Role)
	}
	return r
}

// resolve returns the addresses of an entry of listen_addresses, or none after an error.
func resolve(ctx context.Context, host string) (addresses []netip.Addr) {
	switch host {
	case "*":
		return []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()}
	case "0": // the C library accepts this short form
		return []netip.Addr{netip.IPv4Unspecified()}
	}
	if address, err := netip.ParseAddr(host); err == nil { // the resolver would add 0.0.0.0 to ::
		return []netip.Addr{address.Unmap().WithZone("")}
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for _, address := range found {
		addresses = append(addresses, address.Unmap().WithZone(""))
	}
	return addresses
}

func bindsAbsent(family string) bool {
	text, _ := os.ReadFile("/proc/sys/net/" + family + "/ip_nonlocal_bind") // IPv6 may be disabled
	return strings.TrimSpace(string(text)) == "1"
}

// routeDestinations returns the value of Reachability.Routes, which is empty after an error.
func routeDestinations() (destinations []netip.Prefix) {
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil
	}
	for _, route := range routes {
		if prefix, err := netip.ParsePrefix(route.Dst.String()); err == nil && prefix.Bits() > 0 {
			destinations = append(destinations, prefix)
		}
	}
	return destinations
}
