package machine

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// JoinGroup implements Datagrams. The standard library cannot do that, because it binds the wildcard address, which
// conflicts with s.
func (s *socket) JoinGroup(group netip.Addr) (DatagramReader, error) {
	index, err := interfaceOf(s.own)
	if err != nil {
		return nil, err
	}
	family := unix.AF_INET6
	var address unix.Sockaddr = &unix.SockaddrInet6{Addr: group.As16(), Port: s.port, ZoneId: uint32(index)}
	if group.Is4() {
		family, address = unix.AF_INET, &unix.SockaddrInet4{Addr: group.As4(), Port: s.port}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), "multicast")
	defer file.Close()
	switch {
	case !group.IsMulticast():
	case group.Is4():
		err = unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP, &unix.IPMreqn{Multiaddr: group.As4(), Ifindex: int32(index)})
	default:
		err = unix.SetsockoptIPv6Mreq(fd, unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP, &unix.IPv6Mreq{Multiaddr: group.As16(), Interface: uint32(index)})
	}
	if err := errors.Join(err, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1), unix.Bind(fd, address)); err != nil {
		return nil, err
	}
	conn, err := net.FilePacketConn(file)
	if err != nil {
		return nil, err
	}
	return conn.(*net.UDPConn), nil
}

// interfaceOf returns the index of the interface that has an address.
func interfaceOf(own netip.Addr) (int, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return 0, err
	}
	isOwn := func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err == nil && prefix.Addr() == own.WithZone("")
	}
	for _, i := range interfaces {
		if addresses, _ := i.Addrs(); slices.ContainsFunc(addresses, isOwn) {
			return i.Index, nil
		}
	}
	return 0, fmt.Errorf("no interface has the address %s", own)
}
