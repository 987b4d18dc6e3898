package machine

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// Interfaces reads and changes the network interfaces in the namespace of the calling thread.
type Interfaces interface {
	// These methods are like those of netlink.Handle.
	LinkByName(name string) (netlink.Link, error)
	LinkByIndex(index int) (netlink.Link, error)
	LinkList() ([]netlink.Link, error)
	LinkSetUp(netlink.Link) error
	AddrList(link netlink.Link, family int) ([]netlink.Addr, error)
	AddrAdd(netlink.Link, *netlink.Addr) error
	AddrDel(netlink.Link, *netlink.Addr) error
	RouteListFiltered(family int, filter *netlink.Route, mask uint64) ([]netlink.Route, error)
	RouteReplace(*netlink.Route) error

	// AddrDelAlone is like AddrDel for an IPv4 address, but keeps its secondary addresses. It may lose them if
	// another call runs at the same time.
	AddrDelAlone(netlink.Link, *netlink.Addr) error
	// Execute sends a routing request for which netlink.Handle has no method.
	Execute(*nl.NetlinkRequest) error
	// FlushRoutes empties the IPv4 route cache.
	FlushRoutes() error
	// Subscribe opens a socket that receives a datagram for each change of an interface or an address.
	Subscribe() (io.ReadCloser, error)
	// OpenFrameSender opens a packet socket that receives nothing.
	OpenFrameSender() (FrameSender, error)
	// OpenARPSocket returns a non-blocking packet socket that receives ARP packets. It fails on a simulated machine.
	OpenARPSocket() (fd int, err error)
}

// FrameSender is a send-only packet socket.
type FrameSender interface {
	// Send sends a frame with its link-layer header. protocol is an EtherType in host byte order.
	Send(linkIndex int, protocol uint16, frame []byte) error
	Close() error
}

// localInterfaces implements Interfaces. An empty netlink.Handle opens a socket for each request.
type localInterfaces struct{ netlink.Handle }

func (local) Interfaces() Interfaces { return &localInterfaces{} }

func (*localInterfaces) Execute(request *nl.NetlinkRequest) error {
	_, err := request.Execute(unix.NETLINK_ROUTE, 0)
	return err
}

func (*localInterfaces) FlushRoutes() error {
	return os.WriteFile("/proc/sys/net/ipv4/route/flush", []byte("1"), 0)
}

func (*localInterfaces) Subscribe() (io.ReadCloser, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("open netlink socket: %w", err)
	}
	const groups = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
		_ = unix.Close(fd)
		return nil, fmt.Errorf("bind netlink socket: %w", err)
	}
	return os.NewFile(uintptr(fd), "netlink"), nil
}

func (*localInterfaces) OpenARPSocket() (int, error) {
	return unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, int(NetworkOrder(unix.ETH_P_ARP)))
}

func (*localInterfaces) OpenFrameSender() (FrameSender, error) {
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	return frameSocket(fd), nil
}

// frameSocket implements FrameSender. It receives nothing because it is not bound to a protocol.
type frameSocket int

func (s frameSocket) Send(linkIndex int, protocol uint16, frame []byte) error {
	return unix.Sendto(int(s), frame, 0, &unix.SockaddrLinklayer{Protocol: NetworkOrder(protocol), Ifindex: linkIndex})
}

func (s frameSocket) Close() error { return unix.Close(int(s)) }

// NetworkOrder converts n to network byte order, like htons(3). packet(7) expects protocol numbers in that order.
func NetworkOrder(n uint16) uint16 {
	var b [2]byte
	binary.BigEndian.PutUint16(b[:], n)
	return binary.NativeEndian.Uint16(b[:])
}
