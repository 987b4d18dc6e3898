package link

import (
	"slices"
	"sync/atomic"
)

// QUIC cannot use packets below 1200 bytes. While a link may be losing large frames, the tunnel therefore sends each
// larger packet in pieces that fit the 576 bytes that every IPv4 host must accept. If a piece is lost, QUIC retransmits
// the whole packet.
//
//	packet number u16 | index u8 | data
const (
	pieceHeaderSize = 3
	piecesPerPacket = 3
	maxPieceSize    = quicPacketSize / piecesPerPacket
)

// pieceControl is shared by the tunnel and the heartbeat thread for one path.
type pieceControl struct {
	// sentLarge is set by the tunnel when it sends a whole packet above maxPieceSize. The heartbeat thread clears it
	// and probes the path at once, so that a new black hole delays the packet only briefly.
	sentLarge atomic.Bool
	// split is set by the heartbeat thread from the first lost probe until a probe gets through.
	split atomic.Bool
}

// splitPacket returns the payloads of the pieces of a packet.
func splitPacket(number uint16, packet []byte) (pieces [piecesPerPacket][]byte) {
	for i := range pieces {
		data := packet[i*len(packet)/piecesPerPacket : (i+1)*len(packet)/piecesPerPacket]
		pieces[i] = append([]byte{byte(number >> 8), byte(number), byte(i)}, data...)
	}
	return pieces
}

// reassembly collects the fragments of one packet from a sender. They are discarded if a fragment of another packet
// arrives.
type reassembly struct {
	number [2]byte
	pieces [piecesPerPacket][]byte
}

// add copies a piece. It returns the packet if all pieces have arrived, and nil otherwise.
func (r *reassembly) add(piece []byte) []byte {
	if len(piece) <= pieceHeaderSize || piece[2] >= piecesPerPacket {
		return nil
	}
	if number := [2]byte(piece); number != r.number {
		*r = reassembly{number: number}
	}
	r.pieces[piece[2]] = slices.Clone(piece[pieceHeaderSize:])
	if slices.ContainsFunc(r.pieces[:], func(data []byte) bool { return data == nil }) {
		return nil
	}
	packet := slices.Concat(r.pieces[:]...)
	*r = reassembly{}
	return packet
}
