package link

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// Change holds the settings of a Mesh that can be changed at run time.
type Change struct {
	Nodes []Node // all configured nodes, including this one
	Key   []byte // content of authkey
	// Grace is described in DetectorConfig.
	Grace time.Duration
	// Ports holds the UDP port of each link. A missing or zero entry means DefaultPort plus the link number.
	Ports []int
	// Active is true if totem.link_mode is active. All links then have the same priority, and a silent link is
	// abandoned sooner.
	Active bool
	// Priorities holds knet_link_priority by link number. The best link is the working link with the highest priority,
	// and the lower number breaks a tie. A missing entry means 1, as in corosync.conf(5).
	Priorities []int
	// IPVersion is totem.ip_version: "ipv4", "ipv6", "ipv4-6" or "ipv6-4". The default is "ipv6-4".
	IPVersion string
}

// Configure applies changes to the nodes, addresses, key or grace time. Peers that remain configured are not lost,
// even if they apply the change slightly later. No event reports a removed peer. On an error, nothing has changed.
func (m *Mesh) Configure(c Change) error {
	own := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == m.opt.Self.ID })
	if own < 0 || !hasAddress(c.Nodes[own]) {
		return errNoAddress
	}
	m.binding.Lock()
	defer m.binding.Unlock()
	if err := m.rebind(c.Nodes[own].Addresses, c); err != nil {
		return err
	}
	m.mu.Lock()
	m.apply(c)
	retired := slices.Collect(maps.Values(m.retired))
	m.mu.Unlock()
	for _, p := range retired {
		p.app.drop()
	}
	m.alarm.ring()
	return nil
}

// rebind opens the sockets of new and moved links, then closes the old ones. The caller must hold m.binding,
// unless the mesh is being created.
func (m *Mesh) rebind(hosts []string, c Change) error {
	m.mu.Lock()
	oldHosts, old, oldChange := m.hosts, m.sockets, m.opt.Change
	m.mu.Unlock()
	sockets, problems := make([]socketSet, len(hosts)), make([]error, len(hosts))
	for link, host := range hosts {
		if host == "" {
			continue
		}
		bound, port := socketsOf(old, link), portOf(c.Ports, link)
		if bound != nil && oldHosts[link] == host && bound[0].port == port && oldChange.IPVersion == c.IPVersion {
			sockets[link] = bound
			continue
		}
		found, err := m.lookup(m.stopped, host, c.IPVersion)
		if err != nil {
			if len(c.Nodes) > 1 {
				m.opt.Log.Warn("cannot resolve this node's name; retrying", "link", link, "err", err)
			}
			problems[link] = err
			continue
		}
		if sockets[link], err = m.listen(m.ownAddresses(found, bound), link, port, bound); err != nil {
			for i, set := range sockets {
				set.closeExcept(socketsOf(old, i))
			}
			return err
		}
	}
	m.installSockets(slices.Clone(hosts), sockets, problems)
	return nil
}

// background runs f in a goroutine that Run waits for, unless the mesh has stopped. The caller must hold m.mu.
func (m *Mesh) background(f func()) {
	if m.stopped.Err() == nil {
		m.group.Go(f)
	}
}

// apply applies all settings except for the sockets. The caller must hold m.mu.
func (m *Mesh) apply(c Change) {
	ports := m.opt.Ports
	m.opt.Change = c
	if !slices.Equal(m.keys.authkey, c.Key) {
		m.keys.authkey = c.Key
		m.ownCiphers = m.keys.ciphersFor(m.opt.Self)
		for _, p := range m.peers {
			p.inc, p.opener, p.keyMismatch = 0, nil, keyMismatch{} // the peer's next datagram uses the new key
		}
	}
	m.removePeers(c.Nodes)
	for _, n := range c.Nodes {
		if n.ID != m.opt.Self.ID {
			m.setPeer(n, slices.Equal(ports, c.Ports))
		}
	}
	m.updateTunnelLocked()
	m.publishLocked()
	m.detector.Reconfigured(c.Grace, m.now())
}

// removePeers removes the peers that are not in nodes. It moves them to m.retired to keep their sequence numbers,
// because a nonce must never be reused under the same key.
func (m *Mesh) removePeers(nodes []Node) {
	for id, p := range m.peers {
		if slices.ContainsFunc(nodes, func(n Node) bool { return n.ID == id }) {
			continue
		}
		if m.running {
			p.cancel()
		}
		if p.stream != nil {
			p.stream.close()
		}
		m.detector.Remove(id)
		m.retired[id] = p
		delete(m.peers, id)
	}
}

// setPeer adds a peer or updates its addresses. samePorts is true if the ports of the links are unchanged.
func (m *Mesh) setPeer(n Node, samePorts bool) {
	p, known := m.peers[n.ID]
	if known && samePorts && slices.Equal(p.Addresses, n.Addresses) {
		return
	}
	if !known {
		m.detector.Add(n.ID)
		if p = m.retired[n.ID]; p == nil {
			p = &peer{Node: Node{ID: n.ID, Name: n.Name}, wake: make(chan struct{}, 1), resolveWake: make(chan struct{}, 1)}
		}
		delete(m.retired, n.ID)
		m.peers[n.ID] = p
	}
	p.setAddresses(n.Addresses, samePorts)
	if m.running {
		m.startPeer(p, !known)
	}
}

// setAddresses sets a peer's configured addresses. It never removes a path, because each path holds a sequence number
// that must not restart.
func (p *peer) setAddresses(hosts []string, samePorts bool) {
	addrs := make([]netip.AddrPort, len(hosts))
	for i := range addrs {
		if samePorts && i < len(p.Addresses) && p.Addresses[i] == hosts[i] {
			addrs[i] = p.addrs[i]
		} else if i < len(p.paths) {
			p.paths[i].heard, p.paths[i].acked, p.paths[i].echo, p.paths[i].rtt = 0, 0, 0, 0
			p.paths[i].addressProblem, p.paths[i].mtu, p.paths[i].probe.misses = nil, 0, 0
			p.paths[i].otherVersion = netip.Addr{}
			p.invalidateStream(i)
		}
	}
	p.Addresses, p.addrs = hosts, addrs
	for len(p.paths) < len(addrs) {
		p.paths = append(p.paths, path{pieces: new(pieceControl)})
	}
}

// invalidateStream marks the peer's stream for redialling if it was dialled on the given link, which was removed or has
// new addresses.
func (p *peer) invalidateStream(link int) {
	if p.stream != nil && p.stream.link == link {
		p.stream.link = noLink
	}
}

// noLink is the link number of a stream whose link is no longer valid. It is above all real link numbers.
const noLink = 256

// startPeer starts the goroutines of a new peer. For an existing peer, it only triggers a new name lookup. The caller
// must hold m.mu.
func (m *Mesh) startPeer(p *peer, isNew bool) {
	if isNew {
		var ctx context.Context
		ctx, p.cancel = context.WithCancel(m.stopped)
		m.background(func() { _ = m.maintainStream(ctx, p) })
		m.background(func() { m.maintainPeerAddresses(ctx, p) })
	} else {
		poke(p.resolveWake)
	}
}
