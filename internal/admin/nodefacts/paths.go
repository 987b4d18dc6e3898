package nodefacts

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/api"
)

// Probes are UDP datagrams between the heartbeat ports, so that firewalls treat them like heartbeats. They are sent and
// received on raw sockets, which get a copy of each datagram that has passed the firewall. The port is never bound, so
// a test cannot intercept cluster traffic or keep cluster services from starting. Those services drop a
// probe, because its first byte is not a protocol version.
//
//	UDP header | magic u32 | round u32 | sender u32 | receiver u32 | link u8 | flags u8 | padding
const (
	probeMagic    = 0x00677064
	udpHeaderSize = 8
	probeSize     = udpHeaderSize + 18
	maxProbeMTU   = 9216
	probeInterval = 40 * time.Millisecond

	flagLarge    = 1 // this probe has the size of the sender's MTU
	flagHasSmall = 2 // the sender has received a small probe
	flagHasLarge = 4 // the sender has received a large probe
)

type route struct{ from, to netip.Addr }

// path holds the state of the connectivity test for one link to one peer.
type path struct {
	api.PathFact
	ownID, peerID uint32
	routes        []route
	peerFlags     byte
}

// isComplete reports whether both ends have received a small and a large probe.
func (p *path) isComplete() bool {
	return p.Small && p.Large && p.peerFlags&flagHasSmall != 0 && p.peerFlags&flagHasLarge != 0
}

// probePaths tests each path and stores the result in it. It returns as soon as all tests have passed, or after probeWindow.
func probePaths(ctx context.Context, round uint32, paths []*path) error {
	ctx, cancel := context.WithTimeout(ctx, probeWindow)
	var readers, dialers sync.WaitGroup
	defer func() { cancel(); readers.Wait() }()
	sockets, received := map[netip.Addr]*net.IPConn{}, make(chan []byte)
	for _, p := range paths {
		for _, r := range p.routes {
			if sockets[r.from] != nil {
				continue
			}
			conn, err := openRawUDP(r.from)
			if err != nil {
				return fmt.Errorf("open raw socket on %s: %w", r.from, err)
			}
			sockets[r.from] = conn
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			readers.Go(func() { readProbes(ctx, conn, received) })
		}
	}
	defer dialers.Wait()
	for _, p := range paths {
		dialers.Go(func() { p.TCPOpen = p.connects(ctx) })
		p.send(sockets, round)
	}
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()
	for slices.ContainsFunc(paths, func(p *path) bool { return !p.isComplete() }) {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			for _, p := range paths {
				p.send(sockets, round)
			}
		case probe := <-received:
			for _, p := range paths {
				if p.record(probe, round) {
					p.send(sockets, round)
				}
			}
		}
	}
	return nil
}

// record marks a probe as received if it belongs to the path. It reports whether this is the first probe of that size.
func (p *path) record(probe []byte, round uint32) bool {
	word := func(i int) uint32 { return binary.BigEndian.Uint32(probe[udpHeaderSize+4*i:]) }
	link, flags := probe[probeSize-2], probe[probeSize-1]
	if int(binary.BigEndian.Uint16(probe[2:])) != p.UDPPort || word(0) != probeMagic || word(1) != round ||
		word(2) != p.peerID || word(3) != p.ownID || int(link) != p.Link {
		return false
	}
	p.peerFlags |= flags
	arrived := &p.Small
	if flags&flagLarge != 0 {
		arrived = &p.Large
	}
	first := !*arrived
	*arrived = true
	return first
}

// send sends a small probe on each route, and also a large probe unless the peer has already acknowledged one. It sets
// p.MTU.
func (p *path) send(sockets map[netip.Addr]*net.IPConn, round uint32) {
	var flags byte
	if p.Small {
		flags |= flagHasSmall
	}
	if p.Large {
		flags |= flagHasLarge
	}
	for _, r := range p.routes {
		mtu, err := r.mtu(p.UDPPort) // a router may lower it during the test
		if err != nil {
			continue
		}
		p.MTU = min(mtu, maxProbeMTU)
		to, ipHeaderSize := &net.IPAddr{IP: r.to.AsSlice(), Zone: r.to.Zone()}, 40
		if r.to.Is4() {
			ipHeaderSize = 20
		}
		// A probe that cannot be sent is reported by the peer as lost.
		_, _ = sockets[r.from].WriteToIP(p.encode(round, flags, probeSize), to)
		if p.peerFlags&flagHasLarge == 0 {
			_, _ = sockets[r.from].WriteToIP(p.encode(round, flags|flagLarge, max(p.MTU-ipHeaderSize, probeSize)), to)
		}
	}
}

func (p *path) encode(round uint32, flags byte, size int) []byte {
	b := make([]byte, 0, size)
	for _, field := range []int{p.UDPPort, p.UDPPort, size, 0} { // the checksum is optional in IPv4
		b = binary.BigEndian.AppendUint16(b, uint16(field))
	}
	for _, word := range []uint32{probeMagic, round, p.ownID, p.peerID} {
		b = binary.BigEndian.AppendUint32(b, word)
	}
	return append(b, byte(p.Link), flags)[:size]
}

// connects reports whether the peer accepts a TCP connection on any route.
func (p *path) connects(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan bool, len(p.routes))
	for _, r := range p.routes {
		go func() {
			dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(r.from, 0))}
			conn, err := dialer.DialContext(ctx, "tcp", netip.AddrPortFrom(r.to, uint16(p.TCPPort)).String())
			if err == nil {
				_ = conn.Close()
			}
			results <- err == nil
		}()
	}
	for range p.routes {
		if <-results {
			return true
		}
	}
	return false
}

// mtu returns the MTU of the route, or an error if there is no route. It sends nothing.
func (r route) mtu(port int) (mtu int, err error) {
	conn, err := net.DialUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(r.from, 0)),
		net.UDPAddrFromAddrPort(netip.AddrPortFrom(r.to, uint16(port))))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	level, option := unix.IPPROTO_IPV6, unix.IPV6_MTU
	if r.to.Is4() {
		level, option = unix.IPPROTO_IP, unix.IP_MTU
	}
	err = control(conn, func(fd int) (err error) {
		mtu, err = unix.GetsockoptInt(fd, level, option)
		return err
	})
	return mtu, err
}

// openRawUDP returns a socket that receives the probes for a local address, and no other traffic.
func openRawUDP(local netip.Addr) (*net.IPConn, error) {
	network, skipIPHeader := "ip6:17", unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_IMM} // an IPv6 filter sees no IP header
	if local.Is4() {
		network, skipIPHeader = "ip4:17", unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH}
	}
	filter := []unix.SockFilter{
		skipIPHeader,
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_IND, K: udpHeaderSize},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: probeMagic, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1 << 16},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},
	}
	conn, err := net.ListenIP(network, &net.IPAddr{IP: local.AsSlice(), Zone: local.Zone()})
	if err != nil {
		return nil, err
	}
	err = control(conn, func(fd int) error {
		if local.Is6() {
			const checksumOffset = 6
			if err := unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_CHECKSUM, checksumOffset); err != nil {
				return err
			}
		}
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	})
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	_ = conn.SetReadBuffer(1 << 20) // a smaller buffer only causes retransmissions
	return conn, nil
}

// readProbes sends the first bytes of each datagram to the channel received until conn is closed.
func readProbes(ctx context.Context, conn *net.IPConn, received chan<- []byte) {
	buffer := make([]byte, maxProbeMTU)
	for ctx.Err() == nil {
		if n, _, err := conn.ReadFromIP(buffer); err == nil && n >= probeSize {
			select {
			case received <- slices.Clone(buffer[:probeSize]):
			case <-ctx.Done():
			}
		}
	}
}

func control(conn syscall.Conn, f func(fd int) error) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return errors.Join(controlErr, err)
}
