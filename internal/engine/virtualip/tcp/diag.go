// Package tcp lists and ends the TCP connections of a virtual IP, so that no client keeps waiting for a server that has
// lost the address.
package tcp

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"gpcs/internal/engine/virtualip/tcplist"
)

// This file uses sock_diag(7). The functions of package netlink can neither omit the sockets in TIME-WAIT, nor destroy an
// IPv6 socket.

// awaitedStates has the states in which the client may still be waiting for data, or for the end of the connection.
const awaitedStates = 1<<netlink.TCP_ESTABLISHED | 1<<netlink.TCP_CLOSE_WAIT | 1<<netlink.TCP_FIN_WAIT1 |
	1<<netlink.TCP_CLOSING | 1<<netlink.TCP_LAST_ACK

// Offsets in struct inet_diag_msg, and in the struct inet_diag_sockid that it contains.
const (
	offsetID         = 4
	offsetWriteQueue = 60
	messageLength    = 72

	offsetRemotePort = 2
	offsetLocalIP    = 4
	offsetRemoteIP   = 20
	idLength         = 48
)

// Socket identifies a socket in the kernel. A later socket with the same addresses has another cookie in its ID.
type Socket struct {
	family uint8
	id     [idLength]byte
}

func (s Socket) address(offset int) netip.Addr {
	if s.family == unix.AF_INET {
		return netip.AddrFrom4([4]byte(s.id[offset:]))
	}
	return netip.AddrFrom16([16]byte(s.id[offset:])).Unmap()
}

// LocalIP returns the local address of the socket.
func (s Socket) LocalIP() netip.Addr { return s.address(offsetLocalIP) }

// Connection returns the rest of the socket's addresses.
func (s Socket) Connection() tcplist.Connection {
	remote := netip.AddrPortFrom(s.address(offsetRemoteIP), binary.BigEndian.Uint16(s.id[offsetRemotePort:]))
	return tcplist.NewConnection(binary.BigEndian.Uint16(s.id[:]), remote)
}

// dump calls visit for each socket, with the kernel's message about it. The kernel walks its whole hash table for each
// request, and only TCPDIAG_GETSOCK lists IPv4 and IPv6 sockets in one walk.
func dump(extensions uint8, visit func(s Socket, message []byte)) error {
	const tcpDiagGetSock = 18
	r := nl.NewNetlinkRequest(tcpDiagGetSock, unix.NLM_F_DUMP)
	// This is a struct inet_diag_req. Its ID and its last field are unused.
	body := append([]byte{unix.AF_UNSPEC, 0, 0, extensions}, make([]byte, idLength)...)
	r.AddRawData(binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(body, awaitedStates), 0))
	err := r.ExecuteIter(unix.NETLINK_SOCK_DIAG, tcpDiagGetSock, func(message []byte) bool {
		visit(Socket{family: message[0], id: [idLength]byte(message[offsetID:])}, message)
		return true
	})
	if err != nil {
		return fmt.Errorf("list TCP sockets: %w", err)
	}
	return nil
}

// destroyRequest returns a request with a struct inet_diag_req_v2.
func destroyRequest(s Socket) *nl.NetlinkRequest {
	body := binary.NativeEndian.AppendUint32([]byte{s.family, unix.IPPROTO_TCP, 0, 0}, awaitedStates)
	r := nl.NewNetlinkRequest(nl.SOCK_DESTROY, 0)
	r.AddRawData(append(body, s.id[:]...))
	return r
}

// List returns the sockets of the addresses, also of those that have been removed from their interfaces. Its cost
// depends on total, which includes the sockets of all other addresses.
func List(addresses ...netip.Addr) (list []Socket, total int, err error) {
	err = dump(0, func(s Socket, _ []byte) {
		if total++; slices.Contains(addresses, s.LocalIP()) {
			list = append(list, s)
		}
	})
	return list, total, err
}

// ListOrphanedClients returns the client sockets on this node that belong to one of the connections of an address,
// unless this node also has the server's socket.
func ListOrphanedClients(address netip.Addr, connections tcplist.Set) (list []Socket, err error) {
	clients, servers := map[tcplist.Connection]Socket{}, tcplist.Set{}
	err = dump(0, func(s Socket, _ []byte) {
		c := s.Connection()
		if s.LocalIP() == address {
			servers.Add(c)
		}
		if c.Remote().Addr() == address {
			clients[tcplist.NewConnection(c.Remote().Port(), netip.AddrPortFrom(s.LocalIP(), c.LocalPort))] = s
		}
	})
	for c, s := range clients {
		if connections.Has(c) && !servers.Has(c) {
			list = append(list, s)
		}
	}
	return list, err
}

// Reset aborts sockets until ctx ends. The kernel sends a reset to each client if it still has the address. Reset does
// not report the sockets that have closed meanwhile, or that a kernel without CONFIG_INET_DIAG_DESTROY keeps.
func Reset(ctx context.Context, sockets []Socket) error {
	if len(sockets) == 0 {
		return nil
	}
	kernel, err := nl.Subscribe(unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return fmt.Errorf("reset TCP sockets: %w", err)
	}
	defer kernel.Close()
	for _, s := range sockets {
		if ctx.Err() != nil {
			break
		}
		if err := kernel.Send(destroyRequest(s)); err != nil { // the kernel acts within the call
			return fmt.Errorf("reset TCP sockets: %w", err)
		}
	}
	return nil
}
