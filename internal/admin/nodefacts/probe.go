package nodefacts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/conf"
	"gpcs/internal/engine/runner"
)

const (
	probeWindow   = api.ProbeWindowMS * time.Millisecond
	lookupTimeout = 500 * time.Millisecond
	arpWindow     = 200 * time.Millisecond
)

// endpoint is the address of a node on a link, as this node resolves it.
type endpoint struct {
	api.NameFact
	id               uint32
	addresses, local []netip.Addr
	timedOut         bool
}

// Probe resolves the addresses in corosync.conf, and tests the links to the nodes that the request names.
func (n Node) Probe(ctx context.Context, r api.ProbeRequest) (api.ProbeResult, error) {
	result := api.ProbeResult{Firewalld: n.mayRunFirewalld()}
	c, err := n.clusterToProbe(r)
	if err != nil {
		return result, &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	if len(r.Planned) > 0 {
		n.Name = r.Self
	}
	for _, name := range r.Nodes {
		if !slices.Contains(c.NodeNames(), name) {
			result.Skipped = append(result.Skipped, fmt.Sprintf("%q is not in this node's corosync.conf", name))
		}
	}
	host := machine.Or(n.Machine)
	endpoints := resolveAll(ctx, host, c, r.Only)
	for _, e := range endpoints {
		if e.timedOut {
			result.Skipped = append(result.Skipped, fmt.Sprintf("resolving %s takes more than %v", e.Host, lookupTimeout))
		} else {
			result.Names = append(result.Names, e.NameFact)
		}
	}
	var arp sync.WaitGroup
	var arpErr error
	if r.VirtualIPs {
		arp.Go(func() { result.VirtualIPs, arpErr = n.probeVirtualIPs(ctx) })
	}
	paths := n.pathsTo(r.Nodes, c, endpoints)
	if r.FirewallZones {
		ctx, cancel := context.WithTimeout(ctx, api.ZoneLookupMS*time.Millisecond)
		defer cancel()
		err := n.findZones(ctx, paths)
		if result.Firewalld = !errors.Is(err, errNoFirewalld); err != nil && result.Firewalld {
			result.Skipped = append(result.Skipped, "the firewalld zones are unknown: "+err.Error())
		}
		n.markOpenZones(ctx, paths)
	} else if !host.HasKernel() {
		result.Skipped, paths = append(result.Skipped, "the links were not tested: this machine has no raw sockets"), nil
	} else if err := probePaths(ctx, r.Round, paths); err != nil {
		result.Skipped, paths = append(result.Skipped, "the links were not tested: "+err.Error()), nil
	}
	for _, p := range paths {
		result.Paths = append(result.Paths, p.PathFact)
	}
	if arp.Wait(); arpErr != nil {
		result.Skipped = append(result.Skipped, "the virtual IPs were not tested: "+arpErr.Error())
	}
	if r.VirtualIPs && host.HasKernel() {
		result.HardwareAddresses = hardwareAddresses(endpoints)
	}
	return result, nil
}

// clusterToProbe returns this node's corosync.conf, or, if the request describes a planned cluster, a corosync.conf
// generated for that cluster.
func (n Node) clusterToProbe(r api.ProbeRequest) (*conf.Corosync, error) {
	c, err := n.corosyncConf()
	switch {
	case len(r.Planned) == 0 && err != nil:
		return nil, fmt.Errorf("cannot read corosync.conf: %w", err)
	case len(r.Planned) == 0:
		return c, nil
	case !errors.Is(err, fs.ErrNotExist):
		return nil, errors.New("this node already has a corosync.conf, so it can test only the links that are configured in that file")
	case len(r.Planned) > api.MaxPlannedNodes:
		return nil, fmt.Errorf("a planned cluster has a maximum of %d nodes", api.MaxPlannedNodes)
	}
	var setup conf.Setup
	for _, node := range r.Planned {
		if len(node.Addrs) > conf.MaxLinks {
			return nil, fmt.Errorf("node %q has more than %d addresses", node.Name, conf.MaxLinks)
		}
		setup.Nodes = append(setup.Nodes, conf.NewNode(node))
	}
	return setup.Create(), nil
}

// resolveAll resolves node addresses. If the list only is not empty, other nodes are skipped.
func resolveAll(ctx context.Context, host machine.Network, c *conf.Corosync, only []string) []*endpoint {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	network := "ip"
	switch c.IPVersion() {
	case "ipv4":
		network = "ip4"
	case "ipv6":
		network = "ip6"
	}
	var endpoints []*endpoint
	var lookups sync.WaitGroup
	for _, node := range c.Nodes() {
		if len(only) > 0 && !slices.Contains(only, node.Name) {
			continue
		}
		for _, a := range node.Addrs {
			e := &endpoint{NameFact: api.NameFact{Node: node.Name, Link: a.Link, Host: a.Addr}, id: node.ID}
			endpoints = append(endpoints, e)
			lookups.Go(func() { e.resolve(ctx, host, network) })
		}
	}
	lookups.Wait()
	return endpoints
}

// resolve looks up the endpoint's address as package cluster/link does. A literal IP is used as is. A name never yields a
// loopback address.
func (e *endpoint) resolve(ctx context.Context, host machine.Network, network string) {
	literal, err := netip.ParseAddr(e.Host)
	found := []netip.Addr{literal}
	if err != nil {
		found, err = host.LookupIP(ctx, network, e.Host)
		var dns *net.DNSError
		e.timedOut = errors.As(err, &dns) && dns.IsTimeout
	}
	for _, a := range found {
		if a = a.Unmap(); a.IsLoopback() && !literal.IsValid() {
			e.Loopback = a.String()
			continue
		}
		e.addresses, e.Addresses = append(e.addresses, a), append(e.Addresses, a.String())
		if host.HasAddress(a) {
			e.local, e.Local = append(e.local, a), append(e.Local, a.String())
		}
	}
}

// pathsTo returns a path for each link to each of the named peers, if both ends have an address.
func (n Node) pathsTo(peers []string, c *conf.Corosync, endpoints []*endpoint) []*path {
	known, _ := auth.LoadKnownHosts(n.Root.KnownHosts()) // without the file, all nodes use the default port
	var paths []*path
	for _, own := range endpoints {
		if own.Node != n.Name || len(own.local) == 0 {
			continue
		}
		for _, peer := range endpoints {
			if peer.Link != own.Link || peer == own || len(peer.addresses) == 0 || !slices.Contains(peers, peer.Node) {
				continue
			}
			p := &path{PathFact: api.PathFact{Peer: peer.Node, Link: peer.Link, UDPPort: c.Port(peer.Link), TCPPort: auth.DefaultPort},
				ownID: own.id, peerID: peer.id}
			if dests := known.Hosts[peer.Node].Dests; len(dests) > 0 {
				p.TCPPort = dests[0].Port
			}
			for _, from := range own.local {
				for _, to := range peer.addresses {
					if from.Is4() == to.Is4() {
						p.routes = append(p.routes, route{from, to})
					}
				}
			}
			paths = append(paths, p)
		}
	}
	return paths
}

func (n Node) probeVirtualIPs(ctx context.Context) ([]api.VirtualIPFact, error) {
	ips := n.needs().VirtualIPs
	var addresses []builtin.Address
	for _, ip := range ips {
		addresses = append(addresses, ip.Address)
	}
	uses, err := runner.SurveyAddresses(ctx, machine.Or(n.Machine), addresses, arpWindow)
	var facts []api.VirtualIPFact
	for i, use := range uses {
		fact := api.VirtualIPFact{Resource: ips[i].Resource, Address: ips[i].IP.String(), Held: use.Held, Responders: use.Responders,
			ActiveOn: ips[i].ActiveOn}
		if use.Unplaceable != nil && !ips[i].AwaitsInterface {
			fact.Problem = use.Unplaceable.Error()
		}
		facts = append(facts, fact)
	}
	return facts, err
}

// hardwareAddresses returns the link-layer addresses of this node and of its neighbor entries for the other nodes. The
// neighbor entries help to recognize a node whose daemon is down, or a cloud network that responds to ARP for every
// address.
func hardwareAddresses(endpoints []*endpoint) []string {
	var list []string
	interfaces, _ := net.Interfaces() // best effort: on error, the local addresses are omitted
	for _, i := range interfaces {
		list = append(list, i.HardwareAddr.String())
	}
	neighbors, _ := netlink.NeighList(0, netlink.FAMILY_V4)
	for _, neighbor := range neighbors {
		if slices.ContainsFunc(endpoints, func(e *endpoint) bool { return slices.Contains(e.Addresses, neighbor.IP.String()) }) {
			list = append(list, neighbor.HardwareAddr.String())
		}
	}
	slices.Sort(list)
	return slices.DeleteFunc(slices.Compact(list), func(address string) bool { return address == "" })
}
