package machine

import (
	"context"
	"net"
	"net/netip"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Local is the machine on which this process runs.
var Local Machine = local{}

type local struct{}

func (local) HasKernel() bool { return true }

func (local) SinceBoot() time.Duration {
	var now unix.Timespec
	// The call fails only on kernels before 2.6.39. RawSyscall does not wake the runtime's monitor thread.
	_, _, _ = unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&now)), 0)
	return time.Duration(now.Nano())
}

func (local) Nanosleep(d time.Duration) {
	left := unix.NsecToTimespec(int64(d))
	for unix.Nanosleep(&left, &left) == unix.EINTR {
	}
}

func (local) Listen(network, address string) (net.Listener, error) {
	return net.Listen(network, address)
}

func (local) Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	return dialer.DialContext(ctx, network, address)
}

func (local) LookupIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, network, host)
}

func (local) Addresses() (list []netip.Addr, err error) {
	assigned, err := net.InterfaceAddrs()
	for _, a := range assigned {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			list = append(list, prefix.Addr())
		}
	}
	return list, err
}

func (local) HasAddress(a netip.Addr) bool {
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, 0)))
	return err == nil && conn.Close() == nil
}

// Peer is the process at the other end of a local socket.
type Peer struct {
	UID uint32
	// Process returns the process. It returns false if the process has exited, or is in a namespace that hides it.
	Process func() (Process, bool)
}

// PeerOf returns the peer of a local socket. It returns false for any other connection.
func PeerOf(c net.Conn) (peer Peer, ok bool) {
	switch c := c.(type) {
	case *net.UnixConn:
		err := Control(c, func(fd int) error {
			cred, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
			if err == nil {
				peer = Peer{UID: cred.Uid, Process: func() (Process, bool) { return Local.Process(int(cred.Pid)) }}
			}
			return err
		})
		return peer, err == nil
	case interface{ SimulatedPeer() (Peer, bool) }:
		return c.SimulatedPeer()
	}
	return Peer{}, false
}
