package machine

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socket implements Datagrams. Its descriptor is outside Go's network poller.
type socket struct {
	own  netip.Addr
	port int
	mu   sync.RWMutex // guards fd
	fd   int          // -1 after Close
	// These buffers let Receive avoid allocations.
	oob    [64]byte
	source unix.RawSockaddrInet6 // large enough for both IP versions
	into   unix.Iovec
	header unix.Msghdr
}

func (local) ListenDatagrams(ctx context.Context, address netip.AddrPort) (Datagrams, error) {
	lc := net.ListenConfig{Control: freebind}
	conn, err := lc.ListenPacket(ctx, "udp", address.String())
	if err != nil {
		return nil, err
	}
	defer conn.Close() // the duplicated descriptor stays open, outside Go's network poller
	raw, err := conn.(*net.UDPConn).SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &socket{own: address.Addr().Unmap(), port: int(address.Port())}
	ctl := raw.Control(func(fd uintptr) {
		s.fd, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
	})
	if err = errors.Join(ctl, err); err != nil {
		return nil, err
	}
	// Without timestamps, a datagram counts as having arrived when it is read. The large buffer holds the datagrams
	// that arrive during a brief stall of this node.
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1)
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 1<<20)
	return s, nil
}

func (s *socket) Receive(buf []byte) (n int, age time.Duration, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.fd < 0 {
		return 0, 0, net.ErrClosed
	}
	s.into.Base = &buf[0]
	s.into.SetLen(len(buf))
	s.header = unix.Msghdr{Iov: &s.into, Control: &s.oob[0], Name: (*byte)(unsafe.Pointer(&s.source)), Namelen: unix.SizeofSockaddrInet6}
	s.header.SetIovlen(1)
	s.header.SetControllen(len(s.oob))
	// Call recvmsg directly, because the library wrappers allocate. RawSyscall is safe, because the call
	// does not block.
	got, _, errno := unix.RawSyscall(unix.SYS_RECVMSG, uintptr(s.fd), uintptr(unsafe.Pointer(&s.header)), unix.MSG_DONTWAIT)
	if errno != 0 {
		return 0, 0, errno
	}
	return int(got), s.arrivalAge(), nil
}

func (s *socket) LastSource() netip.AddrPort {
	var port [2]byte
	binary.NativeEndian.PutUint16(port[:], s.source.Port)
	address := netip.AddrFrom16(s.source.Addr)
	if s.source.Family == unix.AF_INET {
		address = netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(&s.source)).Addr)
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(port[:]))
}

// arrivalAge returns the age of the last received datagram according to its kernel timestamp, or 0 if it has none.
func (s *socket) arrivalAge() time.Duration {
	const data = unix.SizeofCmsghdr
	if int(s.header.Controllen) < data+16 || int32(binary.NativeEndian.Uint32(s.oob[data-4:])) != unix.SCM_TIMESTAMPNS {
		return 0
	}
	sec, nsec := binary.NativeEndian.Uint64(s.oob[data:]), binary.NativeEndian.Uint64(s.oob[data+8:])
	return time.Since(time.Unix(int64(sec), int64(nsec)))
}

func (s *socket) Send(b []byte, to netip.AddrPort) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.fd < 0 {
		return net.ErrClosed
	}
	if !s.own.Is6() && !to.Addr().Is4() {
		return unix.EAFNOSUPPORT
	}
	var buffer sockaddr
	address, size, err := buffer.set(to, s.own.Is6())
	if err != nil {
		return err
	}
	// RawSyscall does not wake the runtime's monitor thread, which would cost more than the call.
	_, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(s.fd), uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)),
		unix.MSG_DONTWAIT, uintptr(address), size)
	if errno != 0 {
		return errno
	}
	return nil
}

// sockaddr is a buffer for a socket address in the kernel's format.
type sockaddr struct {
	four unix.RawSockaddrInet4
	six  unix.RawSockaddrInet6
}

// set stores an address, and returns the pointer and size for a system call.
func (s *sockaddr) set(a netip.AddrPort, six bool) (unsafe.Pointer, uintptr, error) {
	var port [2]byte
	binary.BigEndian.PutUint16(port[:], a.Port())
	if !six {
		s.four = unix.RawSockaddrInet4{Family: unix.AF_INET, Port: binary.NativeEndian.Uint16(port[:]), Addr: a.Addr().As4()}
		return unsafe.Pointer(&s.four), unix.SizeofSockaddrInet4, nil
	}
	s.six = unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: binary.NativeEndian.Uint16(port[:]), Addr: a.Addr().As16()}
	if zone := a.Addr().Zone(); zone != "" {
		i, err := net.InterfaceByName(zone)
		if err != nil {
			return nil, 0, err
		}
		s.six.Scope_id = uint32(i.Index)
	}
	return unsafe.Pointer(&s.six), unix.SizeofSockaddrInet6, nil
}

func (s *socket) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fd < 0 {
		return net.ErrClosed
	}
	fd := s.fd
	s.fd = -1
	return unix.Close(fd)
}

func (local) RouteMTU(own netip.Addr, remote netip.AddrPort) (mtu int, err error) {
	conn, err := net.DialUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(own, 0)), net.UDPAddrFromAddrPort(remote))
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	level, option := unix.IPPROTO_IPV6, unix.IPV6_MTU
	if remote.Addr().Is4() {
		level, option = unix.IPPROTO_IP, unix.IP_MTU
	}
	err = Control(conn, func(fd int) (err error) {
		mtu, err = unix.GetsockoptInt(fd, level, option)
		return err
	})
	return mtu, err
}

// Control calls f with the file descriptor of a connection.
func Control(conn syscall.Conn, f func(fd int) error) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return errors.Join(controlErr, err)
}

// freebind allows a socket to bind to an address that the host does not currently have, so that an interface can go
// down and come back.
func freebind(network, _ string, c syscall.RawConn) error {
	var err error
	ctl := c.Control(func(fd uintptr) {
		if network == "udp6" {
			err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_FREEBIND, 1)
		} else {
			err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_FREEBIND, 1)
		}
	})
	if ctl != nil {
		return ctl
	}
	return err
}
