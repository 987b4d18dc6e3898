package runner

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
)

// removeAddress removes the address from cfg.NIC or, if that is empty, from any interface that has it. In the latter
// case it skips the loopback interface, on which LVS keeps addresses.
func (a *addresses) removeAddress(cfg builtin.Address) error {
	roles := a.roles.copy()
	addrs, err := a.network.listAddrs(nil, family(cfg))
	if err != nil {
		return fmt.Errorf("list addresses: %w", err)
	}
	for _, addr := range addrs {
		if !sameIP(addr.IP, cfg.IP) {
			continue
		}
		link, err := a.network.LinkByIndex(addr.LinkIndex)
		if err != nil {
			continue // the interface was just deleted, together with the address
		}
		at := link.Attrs()
		named := at.Name == cfg.NIC || slices.Contains(at.AltNames, cfg.NIC)
		if cfg.NIC != "" && !named || cfg.NIC == "" && at.Flags&net.FlagLoopback != 0 && !cfg.IP.IsLoopback() {
			continue
		}
		err = a.deleteAddr(link, addr, roles.mayTakeOthers(addr, addrs))
		if err != nil && !errors.Is(err, unix.EADDRNOTAVAIL) && !errors.Is(err, unix.ENODEV) {
			return fmt.Errorf("unable to remove IP %s from interface %s: %w", cfg.IP, at.Name, err)
		}
	}
	if cfg.FlushRoutes {
		_ = a.network.FlushRoutes()
	}
	return nil
}

// deleteAddr removes an address, and keeps the others.
func (a *addresses) deleteAddr(link netlink.Link, addr netlink.Addr, mayTakeOthers bool) error {
	target := &netlink.Addr{IPNet: addr.IPNet}
	if mayTakeOthers && a.deleteAlone(link, target) == nil {
		return nil
	}
	return a.network.AddrDel(link, target) // the removal matters more than the other addresses
}

// deleteAlone serializes the calls of AddrDelAlone, except that a release at the end of the lease never waits.
func (a *addresses) deleteAlone(link netlink.Link, addr *netlink.Addr) error {
	if a.releases.Load() == 0 {
		a.deleteMu.Lock()
		defer a.deleteMu.Unlock()
	} else if a.deleteMu.TryLock() {
		defer a.deleteMu.Unlock()
	}
	return a.network.AddrDelAlone(link, addr)
}

// removeBeforeAgent removes an address that the installed agent is about to stop, if the agent's removal could take other
// addresses with it. The agent then finds nothing to do.
func (a *addresses) removeBeforeAgent(h *virtualIP) {
	h.mu.Lock()
	defer a.unlock(h)
	if !h.up {
		return
	}
	roles := a.roles.copy()
	var addrs []netlink.Addr
	_ = inNetworkNamespace(h.cfg.Namespace, func() (err error) { // after an error, the agent removes the address
		addrs, err = a.network.listAddrs(nil, netlink.FAMILY_V4)
		return err
	})
	takesOthers := func(addr netlink.Addr) bool { return sameIP(addr.IP, h.cfg.IP) && roles.mayTakeOthers(addr, addrs) }
	if slices.ContainsFunc(addrs, takesOthers) {
		_ = a.removeLocked(h, h.cfg) // it is repeated after the agent's stop
	}
}
