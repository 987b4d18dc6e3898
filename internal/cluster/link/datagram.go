package link

import (
	"cmp"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/cluster/membership"
)

// A datagram consists of an authenticated plaintext header and an encrypted body:
//
//	version 1 | sender u32 | incarnation u64 | receiver u32 | link u8 | sequence u64 | body
const (
	headerSize  = 1 + 4 + 8 + 4 + 1 + 8
	maxDatagram = 65507
)

// header is the plaintext part of a datagram.
type header struct {
	from membership.Peer
	to   uint32
	link uint8
	seq  uint64

	approved bool // the body is sealed with the FIPS-approved cipher
}

var errDatagram = errors.New("invalid cluster datagram")

func (h header) append(b []byte) []byte {
	if h.approved {
		b = append(b, datagramApproved)
	} else {
		b = append(b, datagramVersion)
	}
	b = binary.BigEndian.AppendUint32(b, h.from.ID)
	b = binary.BigEndian.AppendUint64(b, h.from.Incarnation)
	b = binary.BigEndian.AppendUint32(b, h.to)
	b = append(b, h.link)
	return binary.BigEndian.AppendUint64(b, h.seq)
}

func parseHeader(b []byte) (header, error) {
	if len(b) < headerSize || b[0] != datagramVersion && b[0] != datagramApproved {
		return header{}, errDatagram
	}
	return header{
		from: membership.Peer{ID: binary.BigEndian.Uint32(b[1:]), Incarnation: binary.BigEndian.Uint64(b[5:])},
		to:   binary.BigEndian.Uint32(b[13:]),
		link: b[17],
		seq:  binary.BigEndian.Uint64(b[18:]),

		approved: b[0] == datagramApproved,
	}, nil
}

// nonce returns the AEAD nonce of the datagram, which must be unique under the sender's key. It consists of the low 24
// bits of the receiver's id, the link and the sequence number. The high byte of the id is part of the sequence number;
// see firstSeq.
func (h header) nonce() [12]byte {
	var n [12]byte
	binary.BigEndian.PutUint64(n[4:], h.seq)
	n[3] = h.link
	n[2], n[1], n[0] = byte(h.to), byte(h.to>>8), byte(h.to>>16)
	return n
}

// firstSeq returns the number after which the sequence numbers for a receiver begin. Its high byte is the high byte of
// the receiver's id, which does not fit elsewhere in the nonce. Receivers of all releases accept any first sequence
// number.
func firstSeq(to uint32) uint64 { return uint64(to>>24) << 56 }

// datagramBuffers holds reusable buffers for building and opening datagrams. The heartbeat thread must not allocate. An
// allocation could make it assist the garbage collector, which may wait for threads that a real-time thread keeps from
// running.
type datagramBuffers struct {
	nonce  [12]byte
	body   []byte // plaintext of the outgoing datagram
	sealed []byte // the outgoing datagram
	opened []byte // plaintext of the last incoming datagram
}

// seal builds a datagram, which is valid until the next call. It returns nil if the cipher is not allowed.
func (r *datagramBuffers) seal(keys *ciphers, h header, body []byte) []byte {
	aead, err := keys.of(h)
	if err != nil {
		return nil
	}
	r.nonce = h.nonce()
	r.sealed = h.append(r.sealed[:0])
	r.sealed = aead.Seal(r.sealed, r.nonce[:], body, r.sealed)
	return r.sealed
}

func (r *datagramBuffers) open(keys *ciphers, h header, b []byte) ([]byte, error) {
	aead, err := keys.of(h)
	if err != nil {
		return nil, err
	}
	r.nonce = h.nonce()
	body, err := aead.Open(r.opened[:0], r.nonce[:], b[headerSize:], b[:headerSize])
	if err != nil {
		return nil, errDatagram
	}
	r.opened = body
	return body, nil
}

// ReplayWindow rejects sequence numbers that were already seen, or that are too old to check.
type ReplayWindow struct {
	highest uint64
	seen    uint64 // bit n is set if highest-n was seen
}

// Accept reports whether a sequence number is new, and records it as seen.
func (w *ReplayWindow) Accept(seq uint64) bool {
	if seq > w.highest {
		if d := seq - w.highest; d < 64 {
			w.seen <<= d
		} else {
			w.seen = 0
		}
		w.highest = seq
		w.seen |= 1
		return true
	}
	d := w.highest - seq
	if d >= 64 || w.seen&(1<<d) != 0 {
		return false
	}
	w.seen |= 1 << d
	return true
}

// kindHeartbeat is the first byte of the body of a heartbeat.
const kindHeartbeat = 1

// heartbeat is the wire form of a heartbeat. It shows that the sender is alive, and whether the sender receives the
// receiver's heartbeats. Its timestamps also measure the round-trip time.
type heartbeat struct {
	// sent is the time on the sender's clock at which it sent this heartbeat, in nanoseconds.
	sent uint64
	// hears is the incarnation number in the heartbeats that the sender is getting from the receiver, or 0 if it gets
	// none. If hears is the receiver's current incarnation, the receiver knows that traffic flows in both directions.
	hears uint64
	// echo repeats the sent field of the last heartbeat that the sender got from the receiver on this link, or is 0.
	// held is the time since that heartbeat arrived, in nanoseconds. The receiver computes the link's round-trip time by
	// subtracting both from its own clock.
	echo, held uint64
	// acked is like echo, but refers to the newest heartbeat on any link.
	acked uint64

	jitter, tolerance time.Duration // see Heartbeat
	grant             lease.Grant
}

// After its first byte, a heartbeat is a sequence of 64-bit words. Words 0 to 4 are sent, hears, echo, held and acked.
// These constants are the positions of the other words. Durations are in microseconds. Words 11 and 12 are 0.
const (
	wordJitter     = 5
	wordBallotHigh = 6
	wordBallotLow  = 7
	wordBallotNode = 8
	wordGrantFor   = 9
	wordDeviceFor  = 10
	wordTolerance  = 13
	heartbeatWords = 14
)

func (h heartbeat) append(b []byte) []byte {
	ballot := h.grant.Ballot
	words := [heartbeatWords]uint64{h.sent, h.hears, h.echo, h.held, h.acked, wordJitter: micros(h.jitter),
		wordBallotHigh: ballot.Counter >> 32, wordBallotLow: ballot.Counter & math.MaxUint32, wordBallotNode: uint64(ballot.Node),
		wordGrantFor: micros(h.grant.For), wordDeviceFor: micros(h.grant.DeviceFor), wordTolerance: micros(h.tolerance)}
	b = append(b, kindHeartbeat)
	for _, word := range words {
		b = binary.BigEndian.AppendUint64(b, word)
	}
	return b
}

func micros(d time.Duration) uint64 { return uint64(min(max(d.Microseconds(), 0), math.MaxUint32)) }

// parseHeartbeat decodes a heartbeat. Of an unsupported release's heartbeat, it returns only the timestamps. Such a
// peer becomes reachable, so that both nodes can report that they are incompatible.
func parseHeartbeat(b []byte) (heartbeat, error) {
	if len(b) < 1+8*4 {
		return heartbeat{}, errDatagram
	}
	var words [heartbeatWords]uint64
	n := min((len(b)-1)/8, heartbeatWords)
	for i := range n {
		words[i] = binary.BigEndian.Uint64(b[1+8*i:])
	}
	h := heartbeat{sent: words[0], hears: words[1], echo: words[2], held: words[3], acked: cmp.Or(words[4], words[2])}
	if n < heartbeatWords || words[wordBallotHigh] > math.MaxUint32 {
		return h, nil
	}
	duration := func(i int) time.Duration { return time.Duration(uint32(words[i])) * time.Microsecond }
	ballot := membership.Ballot{Counter: words[wordBallotHigh]<<32 | words[wordBallotLow], Node: uint32(words[wordBallotNode])}
	h.grant = lease.Grant{Ballot: ballot, For: duration(wordGrantFor), DeviceFor: duration(wordDeviceFor)}
	h.jitter, h.tolerance = duration(wordJitter), duration(wordTolerance)
	return h, nil
}

// keyring derives all keys from the cluster's authkey and name. Two clusters that share an authkey by mistake therefore
// still reject each other's traffic.
type keyring struct {
	authkey []byte
	cluster string
}

func (k keyring) derive(purpose string) []byte {
	key, err := hkdf.Key(sha256.New, k.authkey, []byte(k.cluster), "gpcs "+purpose, chacha20poly1305.KeySize)
	if err != nil { // only for an excessive key length
		panic(fmt.Sprintf("derive key: %v", err))
	}
	return key
}

// proof returns a MAC that proves possession of the cluster key. It is bound to one TLS session through the exporter,
// to the sender's role in that session, and to the identities of both ends.
func (k keyring) proof(exporter []byte, role string, from membership.Peer, to uint32) []byte {
	mac := hmac.New(sha256.New, k.derive("stream"))
	mac.Write(exporter)
	mac.Write([]byte(role))
	var b [16]byte
	binary.BigEndian.PutUint32(b[0:], from.ID)
	binary.BigEndian.PutUint64(b[4:], from.Incarnation)
	binary.BigEndian.PutUint32(b[12:], to)
	mac.Write(b[:])
	return mac.Sum(nil)
}
