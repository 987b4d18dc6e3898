package link

import (
	"context"
	"net/netip"

	"gpcs/internal/base/machine"
)

// socket is a non-blocking UDP socket on one link. No goroutine waits on it. The heartbeat thread polls it, and the
// kernel timestamps each datagram. With Go's network poller, the daemon would wake up for every datagram that is
// received or sent.
type socket struct {
	machine.Datagrams
	own    netip.Addr
	port   int
	tunnel *tunnelSocket          // nil if the kernel does not support it
	group  machine.DatagramReader // nil unless Corosync would use the udp transport
}

// tunnelSocket is the second socket on a link's address and port. It receives everything except sealed datagrams.
type tunnelSocket struct {
	reader    machine.DatagramReader
	writer    machine.DatagramSender
	hasReader bool // guarded by the mesh's lock
}

func (s *socket) openTunnelSocket(ctx context.Context) error {
	reader, writer, err := s.Split(ctx, tunnelQUIC)
	if err == nil {
		s.tunnel = &tunnelSocket{reader: reader, writer: writer}
	}
	return err
}

// Close closes the socket and its tunnel and group sockets.
func (s *socket) Close() error {
	if s.tunnel != nil {
		_, _ = s.tunnel.writer.Close(), s.tunnel.reader.Close()
	}
	if s.group != nil {
		_ = s.group.Close()
	}
	return s.Datagrams.Close()
}
