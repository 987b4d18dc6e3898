package link

import (
	"context"
	"errors"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// tunnelSocket is the second socket on a link's address and port. It receives everything except sealed datagrams.
type tunnelSocket struct {
	conn      *net.UDPConn // for reading
	writer    *socket      // the same socket, for writes that never block
	hasReader bool         // guarded by the mesh's lock
}

const tunnelBufferSize = 4 << 20

// steeringProgram selects a socket of an SO_REUSEPORT group by the first byte of the UDP payload. Sockets are numbered
// in the order in which they were bound: 0 is the heartbeat socket and 1 is the tunnel socket.
var steeringProgram = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 0},
	{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: tunnelQUIC, Jt: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: 0},
	{Code: unix.BPF_RET | unix.BPF_K, K: 1},
}

// openTunnelSocket binds a second socket to the address of s. The socket s was bound without SO_REUSEPORT, so that a
// port which another process uses is still an error.
func (s *socket) openTunnelSocket(ctx context.Context, addr string) error {
	if err := unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1); err != nil {
		return err
	}
	config := net.ListenConfig{Control: func(network, address string, c syscall.RawConn) (err error) {
		controlErr := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
		return errors.Join(controlErr, err, freebind(network, address, c))
	}}
	packetConn, err := config.ListenPacket(ctx, "udp", addr)
	if err != nil {
		return err
	}
	conn, writer := packetConn.(*net.UDPConn), &socket{own: s.own, port: s.port}
	err = control(conn, func(fd int) (err error) {
		program := unix.SockFprog{Len: uint16(len(steeringProgram)), Filter: &steeringProgram[0]}
		if err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &program); err == nil {
			writer.fd, err = unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
		}
		return err
	})
	if err != nil {
		_ = conn.Close() // without the BPF program, this socket would receive some of the heartbeats
		return err
	}
	// The kernel may cap the buffer sizes. That is harmless, because smaller buffers only lower the throughput.
	_, _ = conn.SetReadBuffer(tunnelBufferSize), conn.SetWriteBuffer(tunnelBufferSize)
	s.tunnel = &tunnelSocket{conn: conn, writer: writer}
	return nil
}

func (t *tunnelSocket) close() {
	_, _ = t.writer.Close(), t.conn.Close()
}
