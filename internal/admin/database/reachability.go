package database

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
)

// This file finds what would keep clients or standbys from connecting to a server once it is the primary.

// assessReachability adds to the plan the problems of the inspected nodes that can be promoted. virtualIPs has the
// addresses that follow the primary.
func (p *Plan) assessReachability(findings []Finding, virtualIPs []netip.Prefix, reporting []string) {
	var source *postgresql.Reachability
	if at := slices.IndexFunc(findings, func(f Finding) bool { return f.Node == p.Node }); at >= 0 {
		source = findings[at].Reachability
	}
	// Such a server is not set up yet, or its clients use a connection pool on the node.
	isLocalOnly := source != nil && !source.HasClientRule
	if isLocalOnly {
		p.IsClosed = true
		p.warn("No client on another host can connect, because %s on %s has no rule for one. Add a line such as "+
			"'host all all samenet scram-sha-256' on every node, and reload PostgreSQL", source.RulesFile, p.Node)
	}
	for _, f := range findings {
		r := f.Reachability
		if r == nil || slices.Contains(reporting, f.Node) {
			continue
		}
		problems := &p.Unready // clients can use the database until a failover
		isSource := p.Node == "" || f.Node == p.Node
		if isSource {
			problems = &p.Obstacles
		}
		if len(findings) > 1 && r.MissesLink() {
			*problems = append(*problems, f.notListening(fmt.Sprintf("its cluster address %s, so no standby could follow it", r.Link[0])))
		}
		for _, ip := range virtualIPs {
			if r.MissesNetwork(ip) {
				text := fmt.Sprintf("No interface of %s is in the network of the virtual IP %s. Check the address and its prefix length",
					f.Node, ip.Addr())
				if isSource {
					p.Obstacles = append(p.Obstacles, text)
				} else { // the standby becomes ready
					p.Warnings = append(p.Warnings, text)
				}
			}
			if !r.MissesVirtualIP(ip.Addr()) {
				continue
			}
			p.IsClosed = p.IsClosed || isSource
			if text := f.notListening("the virtual IP " + ip.Addr().String()); isLocalOnly {
				p.Warnings = append(p.Warnings, text)
			} else {
				*problems = append(*problems, text)
			}
		}
		if source != nil && p.keepsRules(f) {
			p.compareWithSource(f, source, len(virtualIPs) > 0)
		}
	}
}

func (f Finding) notListening(address string) string {
	return printable.Line(fmt.Sprintf("PostgreSQL on %s would not listen on %s. It has listen_addresses = '%s'. "+
		"Set that to '*' in %s/postgresql.conf, and remove any other value from the included files and from ALTER SYSTEM",
		f.Node, address, f.Reachability.ListenAddresses, f.ConfigDir))
}

// keepsRules reports whether a node keeps its pg_hba.conf and its port. A first copy replaces those in the data directory.
func (p *Plan) keepsRules(f Finding) bool {
	keepsData := f.Kind == postgresql.OfStandby && !slices.Contains(p.Replaced, f.Node)
	return keepsData || !strings.HasPrefix(f.Reachability.RulesFile, f.DataDir+"/")
}

// compareWithSource finds out whether a standby would not serve the source's clients after a failover.
func (p *Plan) compareWithSource(f Finding, source *postgresql.Reachability, hasVirtualIP bool) {
	if r := f.Reachability; source.HasClientRule && !r.HasClientRule {
		p.Unready = append(p.Unready, fmt.Sprintf("After a failover to %s, no client on another host can connect, "+
			"because its %s has no rule for one. Copy the rules from %s", f.Node, r.RulesFile, p.Node))
	}
	if r := f.Reachability; hasVirtualIP && r.Port != source.Port {
		p.Unready = append(p.Unready, fmt.Sprintf("After a failover to %s, clients cannot connect, because it has "+
			"port %d, and %s has port %d. Set the same port on both", f.Node, r.Port, p.Node, source.Port))
	}
}

// virtualIPs returns the new database's virtual IP, if it has one.
func (n New) virtualIPs() []netip.Prefix {
	if prefix, err := netip.ParsePrefix(n.IP); err == nil {
		return []netip.Prefix{prefix}
	}
	if address, err := netip.ParseAddr(n.IP); err == nil {
		return []netip.Prefix{netip.PrefixFrom(address, address.BitLen())}
	}
	return nil
}

// ClientProblem says why clients cannot write through the virtual IP of the running primary, or returns "". isNotListening
// is true if the server does not listen on that address.
func (d *Database) ClientProblem() (problem string, isNotListening bool) {
	switch s := d.Node(d.Primary()).Status; {
	case s.IsOpen || len(postgresql.VirtualIPs(d.model, d.Primitive)) == 0:
		return "", false
	case s.NoteKind == postgresql.MissesVirtualIP:
		return s.Note, true
	}
	return "check pg_hba.conf, listen_addresses and default_transaction_read_only on " + d.Primary(), false
}
