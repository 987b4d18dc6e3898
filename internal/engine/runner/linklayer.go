package runner

import (
	"encoding/binary"
	"errors"
	"net"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
)

// linkLayer builds frames, ARP packets and neighbour discovery options for an Ethernet or InfiniBand (RFC 4391)
// interface.
type linkLayer struct {
	index  int
	hwAddr net.HardwareAddr // hardware address of the interface
}

// Lengths of link-layer addresses.
const (
	ethernetAddress   = 6
	infinibandAddress = 20 // queue pair and port GID
)

// linkLayerOf returns the linkLayer of an interface. It returns false if the interface is neither Ethernet nor
// InfiniBand, such as a point-to-point link, which has no ARP.
func linkLayerOf(link netlink.Link) (linkLayer, bool) {
	w := linkLayer{index: link.Attrs().Index, hwAddr: link.Attrs().HardwareAddr}
	return w, len(w.hwAddr) == ethernetAddress || w.infiniband()
}

func (w linkLayer) infiniband() bool { return len(w.hwAddr) == infinibandAddress }

// broadcast returns the link-layer broadcast address.
func (w linkLayer) broadcast() net.HardwareAddr {
	if w.infiniband() {
		// The kernel fills in the partition key of a multicast GID.
		return net.HardwareAddr{0, 0xff, 0xff, 0xff, 0xff, 0x12, 0x40, 0x1b, 16: 0xff, 17: 0xff, 18: 0xff, 19: 0xff}
	}
	return net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
}

// allNodes returns the link-layer multicast address for ff02::1.
func (w linkLayer) allNodes() net.HardwareAddr {
	if w.infiniband() {
		return net.HardwareAddr{0, 0xff, 0xff, 0xff, 0xff, 0x12, 0x60, 0x1b, 19: 1}
	}
	return net.HardwareAddr{0x33, 0x33, 0, 0, 0, 1}
}

func (w linkLayer) frame(protocol uint16, to net.HardwareAddr, payload []byte) []byte {
	b := append([]byte{}, to...)
	if w.infiniband() {
		b = append(binary.BigEndian.AppendUint16(b, protocol), 0, 0)
	} else {
		b = binary.BigEndian.AppendUint16(append(b, w.hwAddr...), protocol)
	}
	return append(b, payload...)
}

// arp builds an ARP packet (RFC 826) from this interface. operation is 1 for a request and 2 for a reply.
func (w linkLayer) arp(operation byte, sender [4]byte, to net.HardwareAddr, target [4]byte) []byte {
	kind := byte(1)
	if w.infiniband() {
		kind = 32
	}
	b := []byte{0, kind, 8, 0, byte(len(w.hwAddr)), 4, 0, operation}
	b = append(append(b, w.hwAddr...), sender[:]...)
	return append(append(b, to...), target[:]...)
}

// senderOf returns the sender's hardware and IP address from an ARP packet, or false if the packet is malformed.
func (w linkLayer) senderOf(packet []byte) (net.HardwareAddr, [4]byte, bool) {
	n := len(w.hwAddr)
	if len(packet) < 8+2*(n+4) || int(packet[4]) != n {
		return nil, [4]byte{}, false
	}
	return packet[8 : 8+n], [4]byte(packet[8+n:]), true
}

// linkLayerOption builds the target link-layer address option for neighbour discovery. Its length field is in units of
// 8 bytes.
func (w linkLayer) linkLayerOption() []byte {
	if w.infiniband() {
		return append([]byte{2, 3, 0, 0}, w.hwAddr...)
	}
	return append([]byte{2, 1}, w.hwAddr...)
}

// sender sends ARP and neighbour discovery packets.
type sender struct{ socket machine.FrameSender }

func (n network) openSender() (*sender, error) {
	socket, err := n.OpenFrameSender()
	if err != nil {
		return nil, err
	}
	return &sender{socket}, nil
}

func (s *sender) close() { _ = s.socket.Close() }

func (s *sender) send(w linkLayer, protocol uint16, to net.HardwareAddr, payload []byte) error {
	return s.socket.Send(w.index, protocol, w.frame(protocol, to, payload))
}

// announce broadcasts gratuitous ARP for ip. It sends a request and, if withReply is true, a reply, because some hosts
// update their ARP cache only from requests, and others only from replies.
func (s *sender) announce(w linkLayer, ip [4]byte, withReply bool) error {
	err := s.send(w, unix.ETH_P_ARP, w.broadcast(), w.arp(1, ip, w.broadcast(), ip))
	if withReply {
		err = errors.Join(err, s.send(w, unix.ETH_P_ARP, w.broadcast(), w.arp(2, ip, w.broadcast(), ip)))
	}
	return err
}
