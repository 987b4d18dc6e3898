package simhost

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"gpcs/internal/base/machine"
)

// LookupIP implements machine.Machine.
func (p *Process) LookupIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if h := p.w.find(host); h != nil {
		return []netip.Addr{h.Address}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}

// Addresses implements machine.Machine.
func (p *Process) Addresses() ([]netip.Addr, error) {
	return append([]netip.Addr{p.Host.Address}, p.Host.VirtualIPs()...), nil
}

// HasAddress implements machine.Machine.
func (p *Process) HasAddress(a netip.Addr) bool {
	return a == p.Host.Address || slices.Contains(p.Host.VirtualIPs(), a)
}

// RouteMTU implements machine.Machine.
func (p *Process) RouteMTU(netip.Addr, netip.AddrPort) (int, error) { return 1500, nil }

// ListenDatagrams implements machine.Machine.
func (p *Process) ListenDatagrams(_ context.Context, address netip.AddrPort) (machine.Datagrams, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.info.Exited || p.Host.sockets[address.Port()] != nil {
		return nil, syscall.EADDRINUSE
	}
	s := &socket{owner: p, address: address}
	p.Host.sockets[address.Port()], p.open[s] = s, true
	return s, nil
}

type datagram struct {
	data    []byte
	from    netip.AddrPort
	arrival time.Time
}

// socket implements machine.Datagrams, and the results of its method Split.
type socket struct {
	owner      *Process
	address    netip.AddrPort
	queue      []datagram
	arrived    signal
	lastSource netip.AddrPort
	closed     bool
	// second receives the datagrams whose first byte is at least firstByte. It may be nil.
	second    *socket
	firstByte byte
}

func (s *socket) Send(b []byte, to netip.AddrPort) error {
	w := s.owner.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.closed {
		return net.ErrClosed
	}
	i := slices.IndexFunc(w.hosts, func(h *Host) bool { return h.Address == to.Addr() })
	if i < 0 || !w.reachable(s.owner.Host, w.hosts[i]) || w.hosts[i].sockets[to.Port()] == nil {
		return nil
	}
	target := w.hosts[i].sockets[to.Port()]
	if target.second != nil && b[0] >= target.firstByte {
		target = target.second
	}
	target.queue = append(target.queue, datagram{slices.Clone(b), s.address, time.Now().Add(latency)})
	target.arrived.raise()
	return nil
}

func (s *socket) Receive(buf []byte) (int, time.Duration, error) {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	return s.receiveLocked(buf)
}

func (s *socket) receiveLocked(buf []byte) (int, time.Duration, error) {
	if s.closed {
		return 0, 0, net.ErrClosed
	}
	if len(s.queue) == 0 || s.queue[0].arrival.After(time.Now()) {
		return 0, 0, syscall.EAGAIN
	}
	d := s.queue[0]
	s.queue, s.lastSource = s.queue[1:], d.from
	return copy(buf, d.data), time.Since(d.arrival), nil
}

func (s *socket) LastSource() netip.AddrPort { return s.lastSource }

func (s *socket) ReadFromUDPAddrPort(buf []byte) (int, netip.AddrPort, error) {
	w := s.owner.w
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		if n, _, err := s.receiveLocked(buf); !errors.Is(err, syscall.EAGAIN) {
			return n, s.lastSource, err
		}
		var next time.Time
		if len(s.queue) > 0 {
			next = s.queue[0].arrival
		}
		w.wait(&s.arrived, next)
	}
}

func (s *socket) Split(_ context.Context, firstByte byte) (machine.DatagramReader, machine.DatagramSender, error) {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	s.second, s.firstByte = &socket{owner: s.owner, address: s.address, closed: s.closed}, firstByte
	s.owner.open[s.second] = true
	return s.second, s.second, nil
}

func (s *socket) JoinGroup(netip.Addr) (machine.DatagramReader, error) {
	return nil, errors.ErrUnsupported
}

func (s *socket) Close() error {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	s.closeLocked()
	return nil
}

func (s *socket) closeLocked() {
	if sockets := s.owner.Host.sockets; sockets[s.address.Port()] == s {
		delete(sockets, s.address.Port())
	}
	s.closed = true
	delete(s.owner.open, s)
	s.arrived.raise()
}
