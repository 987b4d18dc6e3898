package machine

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

const splitBufferSize = 4 << 20

// steeringProgram selects a socket of an SO_REUSEPORT group by the first byte of the UDP payload. Sockets are numbered
// in the order in which they were bound.
func steeringProgram(firstByte byte) []unix.SockFilter {
	return []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 0},
		{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: uint32(firstByte), Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},
		{Code: unix.BPF_RET | unix.BPF_K, K: 1},
	}
}

// Split implements Datagrams. The socket s was bound without SO_REUSEPORT, so that a port which another process uses is
// still an error.
func (s *socket) Split(ctx context.Context, firstByte byte) (DatagramReader, DatagramSender, error) {
	if err := unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1); err != nil {
		return nil, nil, err
	}
	config := net.ListenConfig{Control: func(network, address string, c syscall.RawConn) (err error) {
		controlErr := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
		return errors.Join(controlErr, err, freebind(network, address, c))
	}}
	packetConn, err := config.ListenPacket(ctx, "udp", netip.AddrPortFrom(s.own, uint16(s.port)).String())
	if err != nil {
		return nil, nil, err
	}
	conn, writer := packetConn.(*net.UDPConn), &socket{own: s.own, port: s.port}
	err = Control(conn, func(fd int) (err error) {
		filter := steeringProgram(firstByte)
		program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
		if err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &program); err == nil {
			writer.fd, err = unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
		}
		return err
	})
	if err != nil {
		_ = conn.Close() // without the BPF program, this socket would receive some of the datagrams of s
		return nil, nil, err
	}
	// The kernel may cap the buffer sizes. That is harmless, because smaller buffers only lower the throughput.
	_, _ = conn.SetReadBuffer(splitBufferSize), conn.SetWriteBuffer(splitBufferSize)
	return conn, writer, nil
}
