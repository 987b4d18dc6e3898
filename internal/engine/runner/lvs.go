package runner

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
)

// With LVS direct routing, each real server has the virtual IP on its loopback interface. The loopback address is
// removed while the resource runs on the node. A marker file records that it must be restored. The file has the same
// name and format as in resource-agents' IPaddr2.

func (a *addresses) lvsFile(cfg builtin.Address) string {
	return filepath.Join(a.state, cfg.IP.String())
}

// hideLoopback removes the address from the loopback interface before a start.
func (a *addresses) hideLoopback(cfg builtin.Address) error {
	lo, addr, err := a.network.loopbackAddr(cfg)
	if err != nil {
		return err
	}
	switch err := a.network.AddrDel(lo, addr); {
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return nil
	case err != nil:
		return fmt.Errorf("remove %s from %s: %w", cfg.IP, lo.Attrs().Name, err)
	}
	text := fmt.Sprintf("%s 32 255.255.255.255 %s\n", cfg.IP, lo.Attrs().Name)
	if err := os.WriteFile(a.lvsFile(cfg), []byte(text), 0o644); err != nil {
		a.log.Warn("failed to write LVS marker file; the loopback address will not be restored after the stop", "address", cfg.IP.String(), "err", err)
	}
	return nil
}

// restoreLoopback undoes hideLoopback after a stop.
func (a *addresses) restoreLoopback(cfg builtin.Address) error {
	if st, err := os.Stat(a.lvsFile(cfg)); err != nil || st.Size() == 0 {
		return nil
	}
	lo, addr, err := a.network.loopbackAddr(cfg)
	if err != nil {
		return err
	}
	addr.Broadcast = net.IPv4bcast.To4()
	if err := a.network.AddrAdd(lo, addr); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("restore %s on %s: %w", cfg.IP, lo.Attrs().Name, err)
	}
	return os.Remove(a.lvsFile(cfg))
}

func (n network) loopbackAddr(cfg builtin.Address) (netlink.Link, *netlink.Addr, error) {
	lo, err := n.LinkByName("lo")
	if err != nil {
		return nil, nil, fmt.Errorf("get loopback interface: %w", err)
	}
	return lo, &netlink.Addr{IPNet: &net.IPNet{IP: cfg.IP.AsSlice(), Mask: net.CIDRMask(32, 32)}}, nil
}
