package link

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/base/machine"
)

// LookupFunc resolves a host name, like net.Resolver.LookupNetIP.
type LookupFunc func(ctx context.Context, network, host string) ([]netip.Addr, error)

const (
	lookupTimeout = 5 * time.Second
	// maxResolveDelay is the maximum delay between two lookups of a name whose link is down.
	maxResolveDelay = 4 * time.Second
)

// lookup returns the addresses of a ringX_addr value, in the order of preference that totem.ip_version gives.
// A literal address is used as it is. A name never yields a loopback address, which no other node could reach.
func (m *Mesh) lookup(ctx context.Context, host, ipVersion string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a.Unmap()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	network, family := "ip", "an address"
	switch ipVersion {
	case "ipv4":
		network, family = "ip4", "an IPv4 address, which ip_version requires"
	case "ipv6":
		network, family = "ip6", "an IPv6 address, which ip_version requires"
	}
	found, err := m.opt.Lookup(ctx, network, host)
	if err != nil || len(found) == 0 {
		m.opt.Log.Debug("failed to resolve a node's name", "name", host, "err", err)
		return nil, &problem{ReasonName, fmt.Sprintf("the name %s does not resolve to %s. Check DNS and /etc/hosts", host, family)}
	}
	var four, six []netip.Addr
	for _, a := range found {
		switch a = a.Unmap(); {
		case a.IsLoopback():
		case a.Is4():
			four = append(four, a)
		default:
			six = append(six, a)
		}
	}
	switch {
	case len(four)+len(six) == 0:
		advice := "Put the node's real address into /etc/hosts"
		if strings.HasPrefix(host, "localhost") { // other programs rely on the address of that name
			advice = "Use the node's real name or address in corosync.conf"
		}
		return nil, &problem{ReasonName, fmt.Sprintf("the name %s resolves to the loopback address %s, "+
			"which is not usable between nodes. %s", host, found[0].Unmap(), advice)}
	case ipVersion == "ipv4-6":
		return append(four, six...), nil
	}
	return append(six, four...), nil
}

// ownAddresses picks one address of each family from the addresses of this node's name. Addresses that are assigned to
// this host come first. Among those, an address that is already bound stays in use if DNS rotates its answers.
func (m *Mesh) ownAddresses(found []netip.Addr, bound socketSet) []netip.Addr {
	isLocal := m.opt.Machine.HasAddress
	if local := slices.DeleteFunc(slices.Clone(found), func(a netip.Addr) bool { return !isLocal(a) }); len(local) > 0 {
		found = slices.Concat(local, found)
	}
	var own []netip.Addr
	for _, a := range found {
		if slices.ContainsFunc(own, func(b netip.Addr) bool { return a.Is4() == b.Is4() }) {
			continue
		}
		if s := bound.forPeer(a); s != nil && slices.Contains(found, s.own) && isLocal(s.own) {
			a = s.own
		}
		own = append(own, a)
	}
	return own
}

// scheduleResolveLocked wakes the goroutines that resolve the names of links that are down.
// The heartbeat thread calls it at each beat, so a healthy cluster needs no timer. It does not block or allocate.
func (m *Mesh) scheduleResolveLocked(now time.Duration) {
	for _, p := range m.peers {
		down := false
		for link := range p.links() {
			down = down || !p.paths[link].works(now, m.linkTimeout())
		}
		if !down {
			p.resolveDelay = 0
		} else if m.detector.lease.Terms().View == nil && len(m.peers) >= manyMissingStreams && now-m.runningSince < maxResolveDelay {
			continue // in a large cluster, a silent peer is probably still starting
		} else if now >= p.nextResolve {
			p.resolveDelay = min(max(2*p.resolveDelay, m.linkTimeout()), maxResolveDelay)
			p.nextResolve = now + p.resolveDelay
			poke(p.resolveWake)
		}
	}
	for link, host := range m.hosts {
		if host != "" && now >= m.nextOwnResolve && m.isLinkDownLocked(link, now) {
			m.nextOwnResolve = now + maxResolveDelay/2
			poke(m.resolveWake)
		}
	}
}

// isLinkDownLocked reports whether a link has no socket, or has peers and reaches none of them.
func (m *Mesh) isLinkDownLocked(link int, now time.Duration) bool {
	for _, p := range m.peers {
		if link < len(p.paths) && p.paths[link].works(now, m.linkDownAfter()) {
			return false
		}
	}
	return len(m.peers) > 0 || m.sockets[link] == nil
}

// maintainOwnAddresses resolves this node's names again whenever a link is down, and moves the sockets if an
// address has changed.
func (m *Mesh) maintainOwnAddresses(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.resolveWake:
		}
		m.mu.Lock()
		hosts, change := m.hosts, m.opt.Change
		m.mu.Unlock()
		for link, host := range hosts {
			if _, err := netip.ParseAddr(host); host != "" && err != nil {
				m.refreshOwnAddress(ctx, link, host, change)
			}
		}
	}
}

func (m *Mesh) refreshOwnAddress(ctx context.Context, link int, host string, change Change) {
	// current reports whether the link is still down and its configuration is unchanged.
	current := func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return link < len(m.hosts) && m.hosts[link] == host && m.opt.IPVersion == change.IPVersion && m.isLinkDownLocked(link, m.now())
	}
	if !current() {
		return
	}
	found, err := m.lookup(ctx, host, change.IPVersion)
	m.binding.Lock()
	defer m.binding.Unlock()
	if !current() {
		return
	}
	m.mu.Lock()
	sockets, problems, port := slices.Clone(m.sockets), slices.Clone(m.bindProblems), portOf(m.opt.Ports, link)
	m.mu.Unlock()
	var opened socketSet
	if err == nil {
		opened, err = m.listen(m.ownAddresses(found, sockets[link]), link, port, sockets[link])
	}
	if err == nil {
		sockets[link], problems[link] = opened, nil
	} else if sockets[link] == nil { // otherwise the last known address stays in use
		problems[link] = err
	}
	m.installSockets(nil, sockets, problems)
}

// maintainPeerAddresses resolves a peer's names at once, and again whenever one of its links is down.
func (m *Mesh) maintainPeerAddresses(ctx context.Context, p *peer) {
	for {
		m.resolve(ctx, p)
		m.diagnose(ctx, p)
		select {
		case <-ctx.Done():
			return
		case <-p.resolveWake:
		}
	}
}

// resolve updates a peer's address on each link. The lookups run in parallel, so a slow name delays no other link.
func (m *Mesh) resolve(ctx context.Context, p *peer) {
	var lookups sync.WaitGroup
	m.mu.Lock()
	links := slices.Collect(p.links())
	m.mu.Unlock()
	for i, link := range links {
		if i == len(links)-1 {
			m.resolveLink(ctx, p, link)
		} else {
			lookups.Go(func() { m.resolveLink(ctx, p, link) })
		}
	}
	lookups.Wait()
}

func (m *Mesh) resolveLink(ctx context.Context, p *peer, link int) {
	m.mu.Lock()
	if link >= len(p.addrs) || link >= len(m.sockets) {
		m.mu.Unlock()
		return
	}
	now, path := m.now(), p.paths[link]
	host, current, sockets, ipVersion := p.Addresses[link], p.addrs[link].Addr(), m.sockets[link], m.opt.IPVersion
	oneWay := path.isOneWay(now, m.linkTimeout())
	keep := current.IsValid() && path.heard != 0 && now-path.heard < m.linkTimeout() && !oneWay
	m.mu.Unlock()

	found, err := []netip.Addr{current}, error(nil)
	if !keep {
		if found, err = m.lookup(ctx, host, ipVersion); err != nil && current.IsValid() {
			found, err = []netip.Addr{current}, nil // keep the last known address during a DNS outage
		}
	}
	var chosen netip.Addr
	var mtu int
	if err == nil {
		chosen, mtu, err = choosePeerAddress(m.opt.Machine, found, sockets, current, oneWay)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if link >= len(p.addrs) || p.Addresses[link] != host || p.addrs[link].Addr() != current {
		return // the address was changed meanwhile, and the next round is already due
	}
	p.paths[link].addressProblem, p.paths[link].mtu = err, min(mtu, maxProbeMTU)
	if chosen.IsValid() && chosen != p.addrs[link].Addr() {
		p.addrs[link] = netip.AddrPortFrom(chosen, uint16(portOf(m.opt.Ports, link)))
		p.invalidateStream(link)
	}
	if i := slices.IndexFunc(found, func(a netip.Addr) bool { return a.Is4() != chosen.Is4() }); i >= 0 {
		p.paths[link].otherVersion = found[i]
	}
	if m.tunnel.table.Load().targets[tunnelAddr{p.ID, link}].to != p.addrs[link] {
		m.updateTunnelLocked()
	}
}

// followIPVersionLocked switches a peer that is not up yet to the IP version of the heartbeat that has just arrived
// from it. The peer may listen only on that version, and would declare this node lost during the
// wait for a lookup. The heartbeat thread calls it.
func (m *Mesh) followIPVersionLocked(p *peer, link int) {
	current, other := p.addrs[link], p.paths[link].otherVersion
	if !other.IsValid() || other.Is4() != m.arrivedOn.Is4() || other.Is4() == current.Addr().Is4() {
		return
	}
	if incarnation, _ := m.detector.IsUp(p.ID); incarnation != p.inc {
		p.addrs[link], p.paths[link].otherVersion = netip.AddrPortFrom(other, current.Port()), current.Addr()
		poke(p.resolveWake)
	}
}

// choosePeerAddress returns the first of a peer's addresses to which this node has a route, and the route's MTU.
// If the link works only from the peer to this node, the peer listens on another of its addresses, so the address after
// current is tried. If no address has a route, the result is the first address together with an error.
func choosePeerAddress(network machine.Network, found []netip.Addr, sockets socketSet, current netip.Addr, oneWay bool) (netip.Addr, int, error) {
	var routable []netip.Addr
	var mtus []int
	var first netip.Addr
	var firstErr error
	for _, a := range found {
		s := sockets.forPeer(a)
		if s == nil {
			continue
		}
		if mtu, err := network.RouteMTU(s.own, netip.AddrPortFrom(a, DefaultPort)); err == nil {
			routable, mtus = append(routable, a), append(mtus, mtu)
		} else if firstErr == nil {
			first, firstErr = a, routeProblem(s.own, a, err)
		}
	}
	switch {
	case len(routable) > 0 && oneWay:
		next := (slices.Index(routable, current) + 1) % len(routable)
		return routable[next], mtus[next], nil
	case len(routable) > 0:
		return routable[0], mtus[0], nil
	case firstErr != nil || sockets == nil:
		return cmp.Or(first, found[0]), 0, firstErr
	}
	return found[0], 0, &problem{ReasonName, fmt.Sprintf("the node's address %s and this node's address %s use different IP versions. "+
		"Check the names and ip_version in corosync.conf", found[0], sockets[0].own)}
}

// isOneWay reports whether the peer has been heard for at least the given time without hearing this node.
func (p *path) isOneWay(now, within time.Duration) bool {
	return p.heard != 0 && now-p.heard < within && now-p.since >= within && (p.acked == 0 || p.heard-p.acked >= within)
}
