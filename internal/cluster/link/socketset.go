package link

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// socketSet holds this node's sockets on one link: one for each IP version in which its name has an address, with
// the preferred one first. Listening on both lets a node reach peers that have, or prefer, the other version.
// A set is nil if the link is not configured or its name does not resolve. A set is never modified.
type socketSet []*socket

// forPeer returns the socket of the same IP version as a peer's address, or nil.
func (set socketSet) forPeer(a netip.Addr) *socket {
	for _, s := range set {
		if s.own.Is4() == a.Is4() {
			return s
		}
	}
	return nil
}

// receive returns a datagram from any socket of the set, and the socket on which it arrived; see machine.Datagrams.
func (set socketSet) receive(buf []byte) (n int, ago time.Duration, on *socket, err error) {
	for _, s := range set {
		if n, ago, err = s.Receive(buf); !errors.Is(err, syscall.EAGAIN) {
			return n, ago, s, err
		}
	}
	return 0, 0, nil, syscall.EAGAIN
}

func (set socketSet) send(b []byte, to netip.AddrPort) error {
	if s := set.forPeer(to.Addr()); s != nil {
		return s.Send(b, to)
	}
	return syscall.EAFNOSUPPORT
}

// closeExcept closes the sockets that are not in keep.
func (set socketSet) closeExcept(keep socketSet) {
	for _, s := range set {
		if !slices.Contains(keep, s) {
			_ = s.Close()
		}
	}
}

// listen returns sockets for this node's addresses on a link. It reuses those in old that are bound to the right
// address and port. An address of an IP version that the kernel lacks is skipped if another address is left.
func (m *Mesh) listen(addresses []netip.Addr, link, port int, old socketSet) (socketSet, error) {
	var set socketSet
	for i, a := range addresses {
		if s := old.forPeer(a); s != nil && s.own == a && s.port == port {
			set = append(set, s)
			continue
		}
		address := netip.AddrPortFrom(a, uint16(port))
		datagrams, err := m.opt.Machine.ListenDatagrams(m.stopped, address)
		switch {
		case err == nil:
			s := &socket{Datagrams: datagrams, own: a, port: port}
			if err := s.openTunnelSocket(m.stopped); err != nil {
				m.opt.Log.Warn("cannot open the socket for QUIC; streams on this link need TCP", "link", link, "err", err)
			}
			if group, ok := groupFor(m.opt.CorosyncGroups, a); ok && link == 0 {
				if s.group, err = s.JoinGroup(group); err != nil {
					m.opt.Log.Warn("cannot listen for the multicasts of Corosync; a node that runs it will not be noticed", "group", group, "err", err)
				}
			}
			set = append(set, s)
		case errors.Is(err, syscall.EAFNOSUPPORT) && (set != nil || i+1 < len(addresses)):
		default:
			set.closeExcept(old)
			return nil, fmt.Errorf("link %d cannot use UDP address %s of this node: %w%s", link, address, err, bindHint(err, port))
		}
	}
	return set, nil
}

// installSockets replaces the sockets of all links and closes those that are no longer used. hosts is nil if the
// configured names stay as they are. The caller must hold m.binding.
func (m *Mesh) installSockets(hosts []string, sockets []socketSet, problems []error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.sockets
	m.sockets, m.bindProblems = sockets, problems
	if hosts != nil {
		m.hosts = hosts
	}
	for link := range max(len(old), len(sockets)) {
		was, is := socketsOf(old, link), socketsOf(sockets, link)
		if slices.Equal(was, is) {
			continue
		}
		was.closeExcept(is)
		for _, p := range m.peers {
			p.invalidateStream(link)
			poke(p.resolveWake)
		}
	}
	m.updateTunnelLocked()
	if m.stopped.Err() != nil {
		m.closeSockets()
	}
}

func socketsOf(sockets []socketSet, link int) socketSet {
	if link < len(sockets) {
		return sockets[link]
	}
	return nil
}
