package runner

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/inet"
	"gpcs/internal/base/machine"
)

// announcer announces virtual IPs to the local network with gratuitous ARP (RFC 5227) and unsolicited neighbour
// advertisements (RFC 4861, section 7.2.6). It keeps its socket open between announcements.
type announcer struct {
	log    *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu     sync.Mutex
	socket *sender // nil if not open; guarded by mu
}

// announcement is a series of announcements for one address. done is closed when the series ends.
type announcement struct {
	stop context.CancelFunc
	done chan struct{}
}

func (n *announcement) wait(ctx context.Context) {
	select {
	case <-n.done:
	case <-ctx.Done():
	}
}

func newAnnouncer(log *slog.Logger) *announcer {
	a := &announcer{log: log}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	return a
}

func (a *announcer) close() {
	a.cancel()
	a.wg.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.socket != nil {
		a.socket.close()
		a.socket = nil
	}
}

// begin announces the address once before it returns, and count-1 more times in the background.
func (a *announcer) begin(p *placement, cfg builtin.Address, count int) *announcement {
	ctx, cancel := context.WithCancel(a.ctx)
	n := &announcement{stop: cancel, done: make(chan struct{})}
	if err := a.send(p, cfg); err != nil {
		a.log.Warn("failed to announce virtual IP; other hosts will reach it after their neighbour caches expire",
			"address", cfg.IP.String(), "interface", p.link.Attrs().Name, "err", err)
	}
	if count <= 1 || ctx.Err() != nil {
		cancel()
		close(n.done)
		return n
	}
	a.wg.Go(func() {
		defer close(n.done)
		defer cancel()
		tick := time.NewTicker(cfg.ARPInterval)
		defer tick.Stop()
		for range count - 1 {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				_ = a.send(p, cfg)
			}
		}
	})
	return n
}

// send sends one announcement: gratuitous ARP for IPv4, or a neighbour advertisement for IPv6.
func (a *announcer) send(p *placement, cfg builtin.Address) error {
	w, ok := linkLayerOf(p.link)
	if !ok {
		return nil // the link type has no neighbour discovery
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.socket == nil {
		s, err := p.network.openSender()
		if err != nil {
			return err
		}
		a.socket = s
	}
	if cfg.IPv6() {
		return a.socket.send(w, unix.ETH_P_IPV6, w.allNodes(), neighbourAdvertisement(cfg.IP.As16(), w.linkLayerOption()))
	}
	return a.socket.announce(w, cfg.IP.As4(), !cfg.ARPRequestsOnly)
}

// neighbourAdvertisement builds an IPv6 packet for the all-nodes group. The packet has ICMPv6 type 136, the override
// flag and the given link-layer address option.
func neighbourAdvertisement(ip [16]byte, option []byte) []byte {
	allNodes := [16]byte{0xff, 0x02, 15: 1}
	icmp := make([]byte, 0, 48)
	icmp = append(icmp, 136, 0, 0, 0, 0x20, 0, 0, 0)
	icmp = append(icmp, ip[:]...)
	icmp = append(icmp, option...)
	binary.BigEndian.PutUint16(icmp[2:], icmpChecksum(ip, allNodes, icmp))
	head := []byte{0x60, 0, 0, 0, 0, byte(len(icmp)), unix.IPPROTO_ICMPV6, 255}
	head = append(head, ip[:]...)
	head = append(head, allNodes[:]...)
	return append(head, icmp...)
}

func icmpChecksum(src, dst [16]byte, message []byte) uint16 {
	return inet.Checksum(netip.AddrFrom16(src), netip.AddrFrom16(dst), unix.IPPROTO_ICMPV6, message)
}

// Parameters of IPv4 address conflict detection (RFC 5227, section 2.1).
const (
	detectProbes = 2
	detectWait   = time.Second // how long to wait for a reply to each probe
)

// detectConflict sends ARP probes and returns an error if another host on the link has the address.
func (p *placement) detectConflict(ctx context.Context, cfg builtin.Address) error {
	at := p.link.Attrs()
	w, ok := linkLayerOf(p.link)
	if !ok {
		return nil // the link type does not use ARP
	}
	fd, err := p.network.OpenARPSocket()
	if err != nil {
		return fmt.Errorf("open ARP socket for the collision check of %s: %w", cfg.IP, err)
	}
	defer unix.Close(fd)
	if err := unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: machine.NetworkOrder(unix.ETH_P_ARP), Ifindex: at.Index}); err != nil {
		return fmt.Errorf("bind ARP socket for the collision check of %s: %w", cfg.IP, err)
	}
	probeSocket, err := p.network.openSender()
	if err != nil {
		return fmt.Errorf("open ARP socket for the collision check of %s: %w", cfg.IP, err)
	}
	defer probeSocket.close()
	// An ARP probe is a request whose sender IP address and target hardware address are all zeros.
	probe := w.arp(1, [4]byte{}, make(net.HardwareAddr, len(w.hwAddr)), cfg.IP.As4())
	for range detectProbes {
		if err := probeSocket.send(w, unix.ETH_P_ARP, w.broadcast(), probe); err != nil {
			return fmt.Errorf("send ARP probe on %s for %s: %w", at.Name, cfg.IP, err)
		}
		owner, err := awaitOwner(ctx, fd, cfg.IP.As4(), w)
		if err != nil {
			return err
		}
		if owner != nil {
			return fmt.Errorf("IPv4 address collision %s [DAD]: the address is already in use by %s on the network of interface %s", cfg.IP, owner, at.Name)
		}
	}
	return nil
}

// awaitOwner waits for an ARP packet in which another host claims ip, and returns that host's hardware address. It
// returns nil if none arrives within detectWait.
func awaitOwner(ctx context.Context, fd int, ip [4]byte, w linkLayer) (net.HardwareAddr, error) {
	end := time.Now().Add(detectWait)
	buf := make([]byte, 128)
	for {
		n, _, err := unix.Recvfrom(fd, buf, 0)
		if err == nil {
			if owner, has, ok := w.senderOf(buf[:n]); ok && has == ip && !bytes.Equal(owner, w.hwAddr) {
				return bytes.Clone(owner), nil
			}
			continue
		}
		if !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR) {
			return nil, fmt.Errorf("collision check: %w", err)
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		left := min(time.Until(end), 100*time.Millisecond) // wake up regularly to check ctx
		if left <= 0 {
			return nil, nil
		}
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(left.Milliseconds())+1)
	}
}
