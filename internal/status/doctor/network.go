package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/status/finding"
)

// CheckNetwork returns the findings from the nodes' probes. It ignores nodes without a result.
func CheckNetwork(nodes []Node) []finding.Finding {
	probed := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Probe == nil })
	var found []finding.Finding
	for _, n := range probed {
		for _, reason := range n.Probe.Skipped {
			found = append(found, Incomplete(n.Name+": "+reason, n.Name))
		}
		for _, name := range n.Probe.Names {
			if f, bad := checkName(n, name, probed); bad && len(nodes) > 1 {
				found = append(found, f.OnNodes(n.Name))
			}
		}
		for _, path := range n.Probe.Paths {
			if i := slices.IndexFunc(probed, func(peer Node) bool { return peer.Name == path.Peer }); i >= 0 {
				found = append(found, checkPath(n, probed[i], path)...)
			}
		}
	}
	return append(found, checkVirtualIPs(probed)...)
}

// resolved returns how n resolves the address of a node on a link.
func (n Node) resolved(node string, link int) api.NameFact {
	for _, name := range n.Probe.Names {
		if name.Node == node && name.Link == link {
			return name
		}
	}
	return api.NameFact{}
}

// checkName returns a finding and true if node n resolves a host name incorrectly.
func checkName(n Node, name api.NameFact, nodes []Node) (finding.Finding, bool) {
	const fix = "correct /etc/hosts or DNS, so that %s resolves to the address of %s on link %d"
	switch {
	case len(name.Addresses) == 0 && name.Loopback != "":
		return finding.NameLoopback.Errorf("The name %s resolves to a loopback address, which other nodes cannot reach", name.Host).
			WithEvidence("on %s, it resolves to %s", n.Name, name.Loopback).WithFix(fix, name.Host, name.Node, name.Link), true
	case len(name.Addresses) == 0:
		return finding.NameUnresolved.Errorf("The name %s does not resolve", name.Host).
			WithEvidence("the lookup on %s returned no address", n.Name).WithFix(fix, name.Host, name.Node, name.Link), true
	case name.Node == n.Name && len(name.Local) == 0:
		return finding.AddressNotLocal.Errorf("%s does not have its address on link %d", n.Name, name.Link).
			WithEvidence("no interface has %s", joinNames(name.Addresses)).
			WithFix("configure the address, or stop the cluster and run: pcs cluster link update %d %s=ADDRESS", name.Link, n.Name), true
	}
	for _, owner := range nodes {
		if owner.Name != name.Node {
			continue
		}
		if own := owner.resolved(name.Node, name.Link); own.Host == name.Host && len(own.Local) > 0 && !overlap(own.Local, name.Addresses) {
			return finding.NameMismatch.Errorf("The nodes resolve the name %s differently", name.Host).
				WithEvidence("on %s, it resolves to %s, but %s uses %s", n.Name, joinNames(name.Addresses), owner.Name, joinNames(own.Local)).
				WithFix(fix, name.Host, name.Node, name.Link), true
		}
	}
	return finding.Finding{}, false
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(item string) bool { return slices.Contains(b, item) })
}

// checkPath returns the findings about one link between n and peer, as n has measured it.
func checkPath(n, peer Node, path api.PathFact) []finding.Finding {
	i := slices.IndexFunc(peer.Probe.Paths, func(p api.PathFact) bool { return p.Peer == n.Name && p.Link == path.Link })
	addressed := func(from, to Node) bool {
		return overlap(from.resolved(to.Name, path.Link).Addresses, to.resolved(to.Name, path.Link).Local)
	}
	if i < 0 || !addressed(n, peer) || !addressed(peer, n) {
		return nil // the peer sent no probes, or checkName reports the cause
	}
	reverse, address := peer.Probe.Paths[i], joinNames(n.resolved(peer.Name, path.Link).Addresses)
	if path.MTU == 0 {
		return []finding.Finding{finding.NoRoute.Errorf("There is no route to another node on link %d", path.Link).OnNodes(n.Name).
			WithEvidence("%s cannot send to %s (%s)", n.Name, peer.Name, address).WithFix("on the node, check 'ip route' and ip_version")}
	}
	if reverse.MTU == 0 {
		return nil
	}
	if path.UDPPort != reverse.UDPPort {
		return []finding.Finding{finding.CorosyncConfDiffers.Errorf("The nodes use different UDP ports for link %d", path.Link).OnNodes(n.Name).
			WithEvidence("%s uses port %d, and %s uses port %d", n.Name, path.UDPPort, peer.Name, reverse.UDPPort).
			WithFix("on a node whose corosync.conf is correct, run: pcs cluster sync")}
	}
	var found []finding.Finding
	switch {
	case !path.Small:
		f := finding.UDPBlocked.Errorf("Heartbeats do not arrive on UDP port %d (link %d)", path.UDPPort, path.Link).
			WithEvidence("%s receives nothing from %s", n.Name, peer.Name)
		found = append(found, withFirewallFix(f, n, path, "UDP", path.UDPPort))
	case !path.Large:
		found = append(found, finding.MTUTooLarge.Errorf("Link %d drops MTU-sized packets", path.Link).OnNodes(n.Name).
			WithEvidence("%s (MTU %d) receives small packets from %s, but none of %d bytes", n.Name, path.MTU, peer.Name, reverse.MTU).
			WithFix("set an MTU that all interfaces, switches and tunnels of the link support: ip link set INTERFACE mtu BYTES"))
	}
	if !path.TCPOpen {
		f := finding.TCPBlocked.Warningf("TCP port %d is blocked (link %d)", path.TCPPort, path.Link).
			WithEvidence("%s cannot connect to %s (%s)", n.Name, peer.Name, address)
		found = append(found, withFirewallFix(f, peer, reverse, "TCP", path.TCPPort))
	}
	return found
}

// NeedsFirewallZones reports whether a node's firewalld may have blocked a probe. The advice then depends on its zones.
func NeedsFirewallZones(node string, results map[string]*api.ProbeResult) bool {
	if results[node] == nil || !results[node].Firewalld {
		return false
	}
	for name, result := range results {
		if result != nil && slices.ContainsFunc(result.Paths, func(p api.PathFact) bool {
			return name == node && !p.Small || p.Peer == node && !p.TCPOpen
		}) {
			return true
		}
	}
	return false
}

// withFirewallFix adds the receiving node and advice on opening the blocked port to f. incoming is the link as the
// receiver has reported it.
func withFirewallFix(f finding.Finding, receiver Node, incoming api.PathFact, protocol string, port int) finding.Finding {
	f = f.OnNodes(receiver.Name)
	inService := protocol == "TCP" && port == 2224 || protocol == "UDP" && port >= 5404 && port <= 5412
	const allow = "allow %s port %d in the firewalls of the nodes and of the network between them"
	if !receiver.Probe.Firewalld {
		return f.WithFix(allow+". With ufw, run on the node: ufw allow %[2]d/%[3]s", protocol, port, strings.ToLower(protocol))
	}
	if !inService || incoming.ZoneOpen {
		return f.WithFix(allow, protocol, port)
	}
	zone := incoming.Zone
	if zone == "" {
		return f.WithFix("on the node, allow the service high-availability in the firewalld zone that receives the cluster's traffic. " +
			"To list the zones, run: firewall-cmd --get-active-zones")
	}
	f.Repair = &api.Repair{Do: api.RepairOpenFirewall, Zone: zone}
	return f.WithFix("on the node: firewall-cmd --zone=%[1]s %[2]s && firewall-cmd --permanent --zone=%[1]s %[2]s", zone, api.AddFirewallService)
}

func checkVirtualIPs(nodes []Node) []finding.Finding {
	var found []finding.Finding
	var ours []string
	for _, n := range nodes {
		ours = append(ours, n.Probe.HardwareAddresses...)
	}
	holders := map[string][]string{}
	for _, n := range nodes {
		for _, ip := range n.Probe.VirtualIPs {
			if ip.Problem != "" {
				found = append(found, finding.VirtualIPNoInterface.Errorf("No interface is suitable for the virtual IP %s", ip.Address).
					OnNodes(n.Name).ForResource(ip.Resource).WithEvidence("%s: %s", n.Name, ip.Problem).
					WithFix("correct or set the parameters ip, nic and cidr_netmask of %s", ip.Resource))
			}
			if owner := linkOwner(n, ip.Address); owner != "" {
				found = append(found, ownAddress(ip.Resource, ip.Address, owner))
				continue
			}
			// The link-layer addresses of a remote node, or of a node that did not respond, are not known.
			isOnUnknownHost := slices.ContainsFunc(ip.ActiveOn, func(name string) bool {
				return !slices.ContainsFunc(nodes, func(probed Node) bool { return probed.Name == name })
			})
			for _, responder := range ip.Responders {
				if !slices.Contains(ours, responder) && !isOnUnknownHost {
					found = append(found, finding.VirtualIPConflict.Errorf("Another host already uses the virtual IP %s", ip.Address).
						OnNodes(n.Name).ForResource(ip.Resource).WithEvidence("ARP replies come from %s", responder).
						WithFix("remove the address from that host, or give %s another address", ip.Resource))
				}
			}
			if !ip.Held {
				continue
			}
			if holders[ip.Address] = appendNew(holders[ip.Address], n.Name); len(holders[ip.Address]) > 1 {
				found = append(found, finding.VirtualIPConflict.Errorf("Several nodes have the virtual IP %s", ip.Address).
					OnNodes(holders[ip.Address]...).ForResource(ip.Resource).WithEvidence("it is on %s and on %s", holders[ip.Address][0], n.Name).
					WithFix("if the cluster is split, repair that first; otherwise remove the address from the nodes' own network configuration"))
			}
		}
	}
	return found
}

// linkOwner returns the node whose link address, as n resolves it, is the given address, or "" if there is none.
func linkOwner(n Node, address string) string {
	for _, name := range n.Probe.Names {
		if slices.Contains(name.Addresses, address) {
			return name.Node
		}
	}
	return ""
}
