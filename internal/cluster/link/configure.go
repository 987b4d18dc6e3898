package link

import (
	"context"
	"net/netip"
	"slices"
	"time"
)

// Change is what can be changed of a mesh while it runs.
type Change struct {
	Nodes []Node // all configured nodes, this one too
	Key   []byte // content of authkey
	Token time.Duration
	// Grace is how long a process that ended on a living host may take to come back.
	Grace time.Duration
	// Ports are the links' UDP ports by number; where one is missing or 0 it is
	// DefaultPort plus the link's number.
	Ports []int
	// Active sends the roster's datagrams on all links and leaves a link that
	// falls silent sooner (totem.link_mode: active); otherwise the best is used.
	Active bool
	// Priorities are knet_link_priority of the links by number: of those that
	// work the one with the highest is the best, of equal ones the first. Where
	// one is missing it is 1, as in corosync.conf(5).
	Priorities []int
	// IPVersion is totem.ip_version: "ipv4", "ipv6", "ipv4-6" or "ipv6-4". The default is "ipv6-4".
	IPVersion string
}

// Configure takes other nodes, addresses, another key or token into use. Peers
// that stay are not lost by it, also where their own change comes a little
// later; peers that are left out are reported Down. On an error nothing has
// changed.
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
	news := m.apply(c)
	m.mu.Unlock()
	for _, e := range news {
		m.opt.Deliver(e)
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
			m.opt.Log.Warn("cannot resolve this node's name; retrying", "link", link, "err", err)
			problems[link] = err
			continue
		}
		if sockets[link], err = m.listen(ownAddresses(found, bound), link, port, bound); err != nil {
			for i, set := range sockets {
				set.closeExcept(socketsOf(old, i))
			}
			return err
		}
	}
	m.installSockets(slices.Clone(hosts), sockets, problems)
	return nil
}

// background runs something until the mesh is stopped. The lock is held.
func (m *Mesh) background(f func()) {
	if m.stopped.Err() == nil {
		m.group.Go(f)
	}
}

// apply makes the change. The lock is held.
func (m *Mesh) apply(c Change) []Event {
	old, ports := m.opt.Token, m.opt.Ports
	m.opt.Change, m.interval = c, intervalOf(c.Token, len(c.Nodes))
	if !slices.Equal(m.keys.authkey, c.Key) {
		m.keys.authkey = c.Key
		m.sealing = m.keys.seal(m.opt.Self)
		for _, p := range m.peers {
			p.inc, p.opener, p.foreign = 0, nil, foreign{} // its next datagram is under another key
		}
	}
	news := m.removePeers(c.Nodes)
	for _, n := range c.Nodes {
		if n.ID != m.opt.Self.ID {
			m.placePeer(n, slices.Equal(ports, c.Ports))
		}
	}
	m.updateTunnelLocked()
	m.judge.Retime(c.Token, m.interval, c.Grace, m.now(), max(old, c.Token))
	return news
}

// removePeers drops the peers that are not among nodes. What was counted of
// them is kept: a number must not be used twice under one key.
func (m *Mesh) removePeers(nodes []Node) []Event {
	var news []Event
	for id, p := range m.peers {
		if slices.ContainsFunc(nodes, func(n Node) bool { return n.ID == id }) {
			continue
		}
		p.cancel()
		p.app.drop()
		if p.stream != nil {
			p.stream.close()
		}
		news = append(news, m.judge.Remove(id)...)
		m.retired[id] = p
		delete(m.peers, id)
	}
	return news
}

// placePeer adds a peer, or gives one other addresses. samePorts tells whether
// the links have the ports that they had.
func (m *Mesh) placePeer(n Node, samePorts bool) {
	p, known := m.peers[n.ID]
	if known && samePorts && slices.Equal(p.Addresses, n.Addresses) {
		return
	}
	if !known {
		if p = m.retired[n.ID]; p == nil {
			p = &peer{Node: Node{ID: n.ID, Name: n.Name}, wake: make(chan struct{}, 1), resolveWake: make(chan struct{}, 1)}
		}
		delete(m.retired, n.ID)
		m.peers[n.ID] = p
		m.judge.Add(n.ID)
	}
	p.place(n.Addresses, samePorts)
	if m.running {
		m.launch(p, !known)
	}
}

// place sets a peer's addresses. Paths are never taken away: they count what
// was sent.
func (p *peer) place(hosts []string, samePorts bool) {
	addrs := make([]netip.AddrPort, len(hosts))
	for i := range addrs {
		if samePorts && i < len(p.Addresses) && p.Addresses[i] == hosts[i] {
			addrs[i] = p.addrs[i]
		} else if i < len(p.paths) {
			p.paths[i].heard, p.paths[i].back, p.paths[i].echo, p.paths[i].rtt = 0, 0, 0, 0
			p.paths[i].addressProblem, p.paths[i].mtu, p.paths[i].probe.misses = nil, 0, 0
			p.paths[i].otherVersion = netip.Addr{}
			p.leaves(i)
		}
	}
	p.Addresses, p.addrs = hosts, addrs
	for len(p.paths) < len(addrs) {
		p.paths = append(p.paths, path{pieces: new(pieceControl)})
	}
}

// leaves marks a stream that was dialled on a link which is gone, or has other
// addresses now: it is dialled anew.
func (p *peer) leaves(link int) {
	if p.stream != nil && p.stream.link == link {
		p.stream.link = noLink
	}
}

const noLink = 256

// launch starts what a peer needs. The lock is held.
func (m *Mesh) launch(p *peer, keeper bool) {
	if keeper {
		var ctx context.Context
		ctx, p.cancel = context.WithCancel(m.stopped)
		m.background(func() { _ = m.keep(ctx, p) })
		m.background(func() { m.maintainPeerAddresses(ctx, p) })
	} else {
		poke(p.resolveWake)
	}
}
