package tcplist

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
)

// A message consists of a kind, the length of the address, the address, and connections. Each connection has the local
// port, the remote port, and the remote address, which has the same length.
const (
	kindRemove  = 1
	kindAdd     = 2
	kindReplace = 3
	kindRequest = 4

	// messageConnections limits a message to 20 KiB, so that it delays no other message noticeably.
	messageConnections = 1024
	portsLength        = 4
)

// Messages returns the messages that carry the update, in order. An update without an effect has none.
func (u Update) Messages() (messages [][]byte) {
	if u.Requests {
		messages = append(messages, encode(kindRequest, u.Address, nil))
	}
	for part := range slices.Chunk(u.Removed, messageConnections) { // removals come first, because the store has a limit
		messages = append(messages, encode(kindRemove, u.Address, part))
	}
	if u.Replaces {
		messages = append(messages, encode(kindReplace, u.Address, nil))
	}
	for part := range slices.Chunk(u.Added, messageConnections) {
		messages = append(messages, encode(kindAdd, u.Address, part))
	}
	return messages
}

func encode(kind byte, address netip.Addr, list []Connection) []byte {
	length := address.BitLen() / 8
	b := append([]byte{kind, byte(length)}, address.AsSlice()...)
	for _, c := range list {
		b = binary.BigEndian.AppendUint16(b, c.LocalPort)
		b = binary.BigEndian.AppendUint16(b, c.remotePort)
		b = append(b, c.remoteIP[len(c.remoteIP)-length:]...)
	}
	return b
}

var errMalformed = errors.New("malformed list of connections")

// Decode returns the update in one message.
func Decode(message []byte) (u Update, err error) {
	const headerLength = 2
	if len(message) < headerLength || len(message) < headerLength+int(message[1]) {
		return Update{}, errMalformed
	}
	kind, length, body := message[0], int(message[1]), message[headerLength:]
	address, isAddress := netip.AddrFromSlice(body[:length])
	entries := body[length:]
	if !isAddress || kind < kindRemove || kind > kindRequest || len(entries)%(portsLength+length) != 0 {
		return Update{}, errMalformed
	}
	var list []Connection
	for entry := range slices.Chunk(entries, portsLength+length) {
		ip, _ := netip.AddrFromSlice(entry[portsLength:]) // it has the length of address
		remote := netip.AddrPortFrom(ip, binary.BigEndian.Uint16(entry[2:]))
		list = append(list, NewConnection(binary.BigEndian.Uint16(entry), remote))
	}
	if kind == kindRemove {
		return Update{Address: address, Removed: list}, nil
	}
	return Update{Address: address, Requests: kind == kindRequest, Replaces: kind == kindReplace, Added: list}, nil
}
