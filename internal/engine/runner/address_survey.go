package runner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/machine"
)

// AddressUse describes which hosts hold a virtual IP.
type AddressUse struct {
	Held        bool     // this host has the address
	Responders  []string // hardware addresses of the hosts that responded to an ARP probe; IPv4 only
	Unplaceable error    // why a start on this host would find no interface
}

// LacksInterfaceFor reports whether a start of the address on this host would find no interface with a carrier. It returns
// false if that is unknown, and sends nothing.
func LacksInterfaceFor(m machine.Network, address builtin.Address) bool {
	p, err := network{m.Interfaces()}.locate(address)
	if err == nil && p.link.Attrs().Flags&net.FlagUp != 0 { // a start would bring the interface up
		err = p.checkLink(address)
	}
	return errors.Is(err, errNoRoute) || errors.Is(err, errLinkDown)
}

// SurveyAddresses sends ARP probes, waits for replies, and returns which hosts hold each address. It changes nothing:
// hosts do not update their caches from an ARP probe (RFC 5227).
func SurveyAddresses(ctx context.Context, m machine.Network, list []builtin.Address, wait time.Duration) ([]AddressUse, error) {
	if len(list) == 0 {
		return nil, nil
	}
	n := network{m.Interfaces()}
	own, err := n.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	fd, err := n.OpenARPSocket()
	if err != nil {
		return nil, fmt.Errorf("open ARP socket: %w", err)
	}
	defer unix.Close(fd)
	out, err := n.openSender()
	if err != nil {
		return nil, fmt.Errorf("open ARP socket: %w", err)
	}
	defer out.close()
	uses, probed, controls := make([]AddressUse, len(list)), make([]linkLayer, len(list)), make([][][4]byte, len(list))
	for i, cfg := range list {
		uses[i].Held = slices.ContainsFunc(own, func(a netlink.Addr) bool { return a.IP.Equal(cfg.IP.AsSlice()) })
		p, err := n.locate(cfg)
		if uses[i].Unplaceable = err; err != nil || cfg.IPv6() || p.loopback() {
			continue
		}
		// Skip a link that is down, because it can neither send the probe nor receive a reply.
		w, ok := linkLayerOf(p.link)
		probe := func(ip [4]byte) error {
			return out.send(w, unix.ETH_P_ARP, w.broadcast(), w.arp(1, [4]byte{}, make(net.HardwareAddr, len(w.hwAddr)), ip))
		}
		if ok && probe(cfg.IP.As4()) == nil {
			probed[i], controls[i] = w, controlAddresses(cfg.IP.As4(), own)
			for _, ip := range controls[i] {
				_ = probe(ip) // without it, each responder counts
			}
		}
	}
	type reply struct {
		index int
		ip    [4]byte
	}
	responders := map[reply][]string{}
	err = readPackets(ctx, fd, wait, func(index int, packet []byte) {
		if i := slices.IndexFunc(probed, func(w linkLayer) bool { return w.index == index }); i >= 0 {
			if owner, ip, ok := probed[i].senderOf(packet); ok && !slices.Contains(responders[reply{index, ip}], owner.String()) {
				responders[reply{index, ip}] = append(responders[reply{index, ip}], owner.String())
			}
		}
	})
	for i, w := range probed {
		if w.index == 0 {
			continue
		}
		for _, owner := range responders[reply{w.index, list[i].IP.As4()}] {
			others := slices.DeleteFunc(slices.Clone(controls[i]), func(ip [4]byte) bool { return !slices.Contains(responders[reply{w.index, ip}], owner) })
			if len(others) < max(2, len(controls[i])) {
				uses[i].Responders = append(uses[i].Responders, owner)
			}
		}
	}
	return uses, err
}

// controlAddresses returns scattered addresses in the subnet of ip. Some networks, such as Azure's, respond to every ARP request
// themselves. A responder that also claims all of these addresses is such a network, and not a host that uses ip.
func controlAddresses(ip [4]byte, own []netlink.Addr) (list [][4]byte) {
	i := slices.IndexFunc(own, func(a netlink.Addr) bool { return a.Contains(ip[:]) && !a.IP.Equal(ip[:]) })
	if i < 0 {
		return nil
	}
	hostBits := ^own[i].Mask[len(own[i].Mask)-1]
	for _, bits := range []byte{0x55, 0xaa, 0xe3} {
		other := ip
		if other[3] ^= bits & hostBits; other != ip && !slices.Contains(list, other) && !own[i].IP.Equal(other[:]) {
			list = append(list, other)
		}
	}
	return list
}

// readPackets calls handle with each packet that arrives on a packet socket within wait, and with its interface index.
func readPackets(ctx context.Context, fd int, wait time.Duration, handle func(index int, packet []byte)) error {
	buf := make([]byte, 128)
	for end := time.Now().Add(wait); ctx.Err() == nil && time.Now().Before(end); {
		n, from, err := unix.Recvfrom(fd, buf, 0)
		if link, ok := from.(*unix.SockaddrLinklayer); err == nil && ok {
			handle(link.Ifindex, buf[:n])
		} else if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
			_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(max(time.Until(end), 0).Milliseconds())+1)
		} else if err != nil {
			return fmt.Errorf("receive ARP packet: %w", err)
		}
	}
	return nil
}
