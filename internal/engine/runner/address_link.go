package runner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/machine"
)

// Network errors that clear when the interface or its configuration is restored.
var (
	errLinkDown = errors.New("the interface is missing, down or without carrier")
	errNoRoute  = errors.New("no route covers the address")
)

// networkError gives errLinkDown or errNoRoute a specific message.
type networkError struct {
	kind error
	text string
}

func (e networkError) Error() string { return e.text }
func (e networkError) Unwrap() error { return e.kind }

func networkErrorf(kind error, format string, args ...any) error {
	return networkError{kind, fmt.Sprintf(format, args...)}
}

func (n network) linkByName(name string) (netlink.Link, error) {
	link, err := n.LinkByName(name)
	if errors.As(err, &netlink.LinkNotFoundError{}) {
		return nil, networkErrorf(errLinkDown, "interface %s does not exist", name)
	}
	if err != nil {
		return nil, fmt.Errorf("get interface %s: %w", name, err)
	}
	return link, nil
}

// checkLink returns an error that wraps errLinkDown if the interface cannot carry the address's traffic.
func (p *placement) checkLink(cfg builtin.Address) error {
	if !cfg.CheckLink {
		return nil
	}
	at := p.link.Attrs()
	if at.Flags&net.FlagUp == 0 {
		return networkErrorf(errLinkDown, "interface %s is down", at.Name)
	}
	if !p.network.hasCarrier(p.link, maxLinkDepth) {
		return networkErrorf(errLinkDown, "interface %s has no carrier", at.Name)
	}
	return nil
}

// Disconnected reports whether none of the given addresses of this host is on an interface that is up and has a
// carrier. A missing address counts as disconnected, because network managers remove the addresses of such an
// interface. Entries that are not IP addresses are ignored. The result is false if the state cannot be determined.
func Disconnected(m machine.Network, addresses []string) bool {
	var own []netip.Addr
	for _, text := range addresses {
		if ip, err := netip.ParseAddr(text); err == nil {
			own = append(own, ip.WithZone("").Unmap())
		}
	}
	if len(own) == 0 || slices.ContainsFunc(own, netip.Addr.IsLoopback) {
		return false
	}
	n := network{m.Interfaces()}
	present, err := n.listAddrs(nil, netlink.FAMILY_ALL)
	return err == nil && !slices.ContainsFunc(present, func(a netlink.Addr) bool {
		if !slices.ContainsFunc(own, func(ip netip.Addr) bool { return sameIP(a.IP, ip) }) {
			return false
		}
		link, err := n.LinkByIndex(a.LinkIndex)
		return err != nil || n.hasCarrier(link, maxLinkDepth)
	})
}

// maxLinkDepth limits how many stacked interfaces are followed.
const maxLinkDepth = 8

// hasCarrier reports whether an interface is connected to a network. The kernel derives the carrier of a bond from its
// members, and that of a VLAN from its parent. The parent is checked as well, because it may be a bridge.
func (n network) hasCarrier(link netlink.Link, depth int) bool {
	at := link.Attrs()
	carrier := at.RawFlags&unix.IFF_LOWER_UP != 0
	if depth == 0 || at.Flags&net.FlagUp == 0 {
		return carrier
	}
	switch link.Type() {
	case "bridge":
		return n.bridgeHasCarrier(link, carrier, depth)
	case "vlan", "macvlan", "ipvlan":
		if at.NetNsID >= 0 { // the parent is in another namespace
			break
		}
		if parent, err := n.LinkByIndex(at.ParentIndex); err == nil {
			return n.hasCarrier(parent, depth-1)
		}
	}
	return carrier
}

// bridgeHasCarrier reports whether a bridge is connected to a network. The kernel's carrier flag is unreliable for a
// bridge, because it is set if any port forwards. The ports of virtual machines keep it set when all uplinks have
// failed. A bridge that exists only for virtual machines has no carrier until the first machine starts.
func (n network) bridgeHasCarrier(bridge netlink.Link, carrier bool, depth int) bool {
	links, err := retryInterruptedDump(n.LinkList)
	if err != nil {
		return carrier
	}
	var uplinks []netlink.Link
	hasVeth := false // on a host, a veth leads to a container; inside a container, it is the uplink
	for _, port := range links {
		if port.Attrs().MasterIndex != bridge.Attrs().Index {
			continue
		}
		switch port.Type() {
		case "tuntap", "dummy":
		case "veth":
			hasVeth = true
		default:
			uplinks = append(uplinks, port)
		}
	}
	if len(uplinks) == 0 {
		return carrier || !hasVeth
	}
	return carrier && slices.ContainsFunc(uplinks, func(port netlink.Link) bool { return n.hasCarrier(port, depth-1) })
}

// activate brings the interface up and returns the result of checkLink. If the interface was down, activate waits for
// the carrier until the timeout.
func (p *placement) activate(ctx context.Context, cfg builtin.Address, timeout time.Duration) error {
	name := p.link.Attrs().Name
	if p.link.Attrs().Flags&net.FlagUp != 0 {
		return p.checkLink(cfg)
	}
	if err := p.network.LinkSetUp(p.link); err != nil {
		return networkErrorf(errLinkDown, "bring up interface %s: %v", name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		link, err := p.network.linkByName(name)
		if err != nil {
			return err
		}
		p.link = link
		if err := p.checkLink(cfg); err == nil || ctx.Err() != nil {
			return err
		}
		ctxtime.Sleep(ctx, 25*time.Millisecond)
	}
}
