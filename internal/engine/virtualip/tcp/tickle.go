package tcp

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/inet"
	"gpcs/internal/engine/virtualip/tcplist"
)

// A client ignores a reset unless it has the right sequence number, which only the lost server knew. A tickle is a segment
// with a wrong one. The client responds with an ACK that has the right numbers (RFC 9293, section 3.10.7.4). The new
// holder of the address has no such connection, so its kernel sends a valid reset. A tickle does not affect a connection
// that the sender's kernel has.

// Flags are the TCP flags of a tickle.
type Flags uint8

const (
	// ACK is the usual tickle, but connection tracking on the client can drop it as invalid.
	ACK Flags = 0x10
	// SYNACK passes the connection tracking of Linux, and causes a challenge ACK (RFC 5961, section 4.2).
	SYNACK Flags = 0x12
)

// Tickles are sent at 50,000 per second, so that they and their responses displace no heartbeat from a queue.
const (
	burstSize     = 250
	burstInterval = 5 * time.Millisecond
)

// sendBufferBytes lets tickles pass while others wait for the link-layer address of a client that is gone.
const sendBufferBytes = 4 << 20

// Tickle sends one tickle for each connection, until ctx ends. This node must have the address.
func Tickle(ctx context.Context, address netip.Addr, connections tcplist.Set, flags Flags) error {
	fd, err := openRaw(address)
	if err != nil {
		return fmt.Errorf("open a raw socket on %s: %w", address, err)
	}
	defer unix.Close(fd)
	sent := 0
	for c := range connections {
		// An error concerns one client, which may have no route.
		_ = unix.Sendto(fd, segment(address, c, flags), unix.MSG_DONTWAIT, socketAddress(c.Remote().Addr()))
		if sent++; sent%burstSize == 0 && !ctxtime.Sleep(ctx, burstInterval) {
			break
		}
	}
	return nil
}

func openRaw(address netip.Addr) (fd int, err error) {
	family := unix.AF_INET6
	if address.Is4() {
		family = unix.AF_INET
	}
	if fd, err = unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_TCP); err != nil {
		return 0, err
	}
	// Both sizes are only optimizations. The socket gets a copy of each segment for the address, and reads none.
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 0)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBufferBytes)
	if err := unix.Bind(fd, socketAddress(address)); err != nil {
		_ = unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

func socketAddress(ip netip.Addr) unix.Sockaddr {
	if ip.Is4() {
		return &unix.SockaddrInet4{Addr: ip.As4()}
	}
	return &unix.SockaddrInet6{Addr: ip.As16()}
}

// segment returns a TCP header in which the sequence and acknowledgement numbers are 0.
func segment(address netip.Addr, c tcplist.Connection, flags Flags) []byte {
	const length, window = 20, 1024
	b := make([]byte, length)
	binary.BigEndian.PutUint16(b[0:], c.LocalPort)
	binary.BigEndian.PutUint16(b[2:], c.Remote().Port())
	b[12], b[13] = length/4<<4, byte(flags)
	binary.BigEndian.PutUint16(b[14:], window)
	binary.BigEndian.PutUint16(b[16:], inet.Checksum(address, c.Remote().Addr(), unix.IPPROTO_TCP, b))
	return b
}
