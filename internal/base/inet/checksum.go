// Package inet has what the programs need to build IP packets themselves.
package inet

import (
	"encoding/binary"
	"net/netip"
	"slices"
)

// Checksum returns the checksum of a TCP or ICMPv6 message of even length, including its pseudo-header (RFC 9293, section
// 3.1). The checksum field in the message must be 0. For a message with a valid checksum, the result is 0.
func Checksum(src, dst netip.Addr, protocol uint8, message []byte) uint16 {
	sum := uint32(protocol) + uint32(len(message))
	for word := range slices.Chunk(slices.Concat(src.AsSlice(), dst.AsSlice(), message), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
