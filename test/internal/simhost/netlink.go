package simhost

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
)

const (
	nicName      = "eth0"
	nicIndex     = 2
	prefixLength = 24
)

// interfaces implements machine.Interfaces. It supports only IPv4, and has no ARP.
type interfaces struct{ p *Process }

// Interfaces implements machine.Machine.
func (p *Process) Interfaces() machine.Interfaces { return interfaces{p} }

func (i interfaces) link() netlink.Link {
	h := i.p.Host
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	attributes := netlink.LinkAttrs{Index: nicIndex, Name: nicName, MTU: 1500, Flags: net.FlagUp | net.FlagBroadcast,
		RawFlags: unix.IFF_UP, HardwareAddr: append(net.HardwareAddr{2, 0}, h.Address.AsSlice()...)}
	if !h.nic.isUnplugged {
		attributes.RawFlags |= unix.IFF_LOWER_UP
	}
	return &netlink.Device{LinkAttrs: attributes}
}

func (i interfaces) LinkByName(name string) (netlink.Link, error) {
	if name != nicName {
		return nil, linkNotFound{}
	}
	return i.link(), nil
}

func (i interfaces) LinkByIndex(index int) (netlink.Link, error) {
	if index != nicIndex {
		return nil, linkNotFound{}
	}
	return i.link(), nil
}

// linkNotFound wraps a netlink.LinkNotFoundError, whose message only package netlink can set.
type linkNotFound struct{}

func (linkNotFound) Error() string { return "Link not found" }
func (linkNotFound) Unwrap() error { return netlink.LinkNotFoundError{} }

func (i interfaces) LinkList() ([]netlink.Link, error) { return []netlink.Link{i.link()}, nil }
func (interfaces) LinkSetUp(netlink.Link) error        { return nil }
func (interfaces) Execute(*nl.NetlinkRequest) error    { return errors.ErrUnsupported }
func (interfaces) RouteReplace(*netlink.Route) error   { return errors.ErrUnsupported }
func (interfaces) FlushRoutes() error                  { return nil }
func (interfaces) OpenARPSocket() (int, error)         { return -1, errors.ErrUnsupported }

func ipNet(p netip.Prefix) *net.IPNet {
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}
}

func prefixOf(a *netlink.Addr) netip.Prefix {
	ip, _ := netip.AddrFromSlice(a.IP)
	bits, _ := a.Mask.Size()
	return netip.PrefixFrom(ip.Unmap(), bits)
}

func (i interfaces) AddrList(_ netlink.Link, family int) ([]netlink.Addr, error) {
	if family == netlink.FAMILY_V6 {
		return nil, nil
	}
	h := i.p.Host
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	own := netip.PrefixFrom(h.Address, prefixLength)
	list := []netlink.Addr{{IPNet: ipNet(own), LinkIndex: nicIndex}}
	for _, prefix := range h.nic.added {
		a := netlink.Addr{IPNet: ipNet(prefix), LinkIndex: nicIndex}
		if prefix.Masked() == own.Masked() {
			a.Flags = unix.IFA_F_SECONDARY
		}
		list = append(list, a)
	}
	return list, nil
}

func (i interfaces) AddrAdd(_ netlink.Link, a *netlink.Addr) error {
	return i.change(func() bool { return i.p.Host.addAddressLocked(prefixOf(a)) }, unix.EEXIST)
}

func (i interfaces) AddrDel(_ netlink.Link, a *netlink.Addr) error {
	return i.change(func() bool { return i.p.Host.removeAddressLocked(prefixOf(a).Addr()) }, unix.EADDRNOTAVAIL)
}

func (i interfaces) AddrDelAlone(link netlink.Link, a *netlink.Addr) error { return i.AddrDel(link, a) }

// change calls apply unless the process has ended. It returns failure if apply returns false.
func (i interfaces) change(apply func() bool, failure error) error {
	i.p.w.mu.Lock()
	defer i.p.w.mu.Unlock()
	switch {
	case i.p.info.Exited:
		return unix.ESRCH
	case !apply():
		return failure
	}
	return nil
}

func (i interfaces) RouteListFiltered(family int, filter *netlink.Route, _ uint64) ([]netlink.Route, error) {
	if family != netlink.FAMILY_V4 || filter.Table != unix.RT_TABLE_MAIN {
		return nil, nil
	}
	own := i.p.Host.Address
	return []netlink.Route{{LinkIndex: nicIndex, Dst: ipNet(netip.PrefixFrom(own, prefixLength).Masked()), Src: own.AsSlice(),
		Scope: netlink.SCOPE_LINK, Type: unix.RTN_UNICAST, Table: unix.RT_TABLE_MAIN}}, nil
}

func (interfaces) OpenFrameSender() (machine.FrameSender, error) { return discardedFrames{}, nil }

type discardedFrames struct{}

func (discardedFrames) Send(int, uint16, []byte) error { return nil }
func (discardedFrames) Close() error                   { return nil }

func (i interfaces) Subscribe() (io.ReadCloser, error) {
	i.p.w.mu.Lock()
	defer i.p.w.mu.Unlock()
	if i.p.info.Exited {
		return nil, unix.ESRCH
	}
	s := &subscription{owner: i.p, seen: i.p.Host.nic.changes}
	i.p.open[s] = true
	return s, nil
}

// subscription is a netlink socket that receives an event without content for each change.
type subscription struct {
	owner  *Process
	seen   int // the value of nic.changes after the last event
	closed bool
}

func (s *subscription) Read(buf []byte) (int, error) {
	w, n := s.owner.w, &s.owner.Host.nic
	w.mu.Lock()
	defer w.mu.Unlock()
	for !s.closed {
		if s.seen < n.changes {
			s.seen++
			return len(buf), nil
		}
		w.wait(&n.changed, time.Time{})
	}
	return 0, net.ErrClosed
}

func (s *subscription) Close() error {
	s.owner.w.mu.Lock()
	defer s.owner.w.mu.Unlock()
	s.closeLocked()
	return nil
}

func (s *subscription) closeLocked() {
	s.closed = true
	delete(s.owner.open, s)
	s.owner.Host.nic.changed.raise()
}
