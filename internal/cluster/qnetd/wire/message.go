package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	headerSize = 6
	// MaxMessage is the maximum size of a message in bytes, including the header.
	MaxMessage = 32768
)

// Message is a protocol message. If an option occurs more than once, the last value applies. The exception is NodeInfo,
// which occurs once per node.
type Message struct {
	Type    Type
	Options []Option
}

// Option is one key-value field of a message.
type Option struct {
	Key   Key
	Value []byte
}

// sizes holds the required length in bytes of each fixed-size option. Other options may have any length.
var sizes = map[Key]int{
	LeasePromise: 0, Exclusive: 0, VoteLost: 0,

	TLSSupported: 1, NeedCertificate: 1, NodeStateKey: 1, ListTypeKey: 1, VoteKey: 1, Quorate: 1, HeuristicsKey: 1,
	KeepActivePartition: 1,

	ErrorCode: 2, AlgorithmUsed: 2,

	Seq: 4, LargestRequest: 4, LargestReply: 4, NodeID: 4, Heartbeat: 4, DataCentre: 4, Silence: 4,
	ClusterMaxSilence: 4,

	TieBreakerKey: 5, ConfigVersion: 8, RingID: 12,
}

// New returns a message with a sequence number. Every message needs one, because the peer's decoder requires at least
// one option.
func New(t Type, seq uint32) *Message { return (&Message{Type: t}).U32(Seq, seq) }

// Add appends an option.
func (m *Message) Add(k Key, value []byte) *Message {
	m.Options = append(m.Options, Option{k, value})
	return m
}

// Flag appends an option without a value if isSet is true.
func (m *Message) Flag(k Key, isSet bool) *Message {
	if !isSet {
		return m
	}
	return m.Add(k, nil)
}

// U8 appends an option of one byte.
func (m *Message) U8(k Key, v uint8) *Message { return m.Add(k, []byte{v}) }

// U16 appends an option that holds one or more 16-bit numbers.
func (m *Message) U16(k Key, numbers ...uint16) *Message {
	var value []byte
	for _, n := range numbers {
		value = binary.BigEndian.AppendUint16(value, n)
	}
	return m.Add(k, value)
}

// U32 appends an option of 4 bytes.
func (m *Message) U32(k Key, v uint32) *Message {
	return m.Add(k, binary.BigEndian.AppendUint32(nil, v))
}

// U64 appends an option of 8 bytes.
func (m *Message) U64(k Key, v uint64) *Message {
	return m.Add(k, binary.BigEndian.AppendUint64(nil, v))
}

// Get returns the value of an option and reports whether it is present.
func (m *Message) Get(k Key) ([]byte, bool) { return get(m.Options, k) }

// Has reports whether all of the given options are present.
func (m *Message) Has(keys ...Key) bool {
	for _, k := range keys {
		if _, ok := m.Get(k); !ok {
			return false
		}
	}
	return true
}

func get(options []Option, k Key) ([]byte, bool) {
	for i := len(options) - 1; i >= 0; i-- {
		if options[i].Key == k {
			return options[i].Value, true
		}
	}
	return nil, false
}

// Number returns the value of a numeric option, or 0 if it is missing.
func (m *Message) Number(k Key) uint64 { return number(m.Options, k) }

func number(options []Option, k Key) (n uint64) {
	value, _ := get(options, k)
	for _, b := range value {
		n = n<<8 | uint64(b)
	}
	return n
}

// Bytes returns the wire encoding of the message.
func (m *Message) Bytes() []byte {
	body := encode(m.Options)
	out := make([]byte, 0, headerSize+len(body))
	out = binary.BigEndian.AppendUint16(out, uint16(m.Type))
	out = binary.BigEndian.AppendUint32(out, uint32(len(body)))
	return append(out, body...)
}

// encode returns the options as a message body. Each has a 16-bit key, a 16-bit length and the value.
func encode(options []Option) (body []byte) {
	for _, o := range options {
		body = binary.BigEndian.AppendUint16(body, uint16(o.Key))
		body = binary.BigEndian.AppendUint16(body, uint16(len(o.Value)))
		body = append(body, o.Value...)
	}
	return body
}

// Read reads exactly one message from r. It returns io.EOF if the peer has closed the connection. If the error is or
// wraps a Code, the caller should send that code to the peer.
func Read(r io.Reader) (*Message, error) {
	var head [headerSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[2:])
	if size > MaxMessage-headerSize {
		return nil, TooLong
	}
	var body bytes.Buffer // grows as data arrives, so that a header alone cannot cause a large allocation
	if _, err := io.CopyN(&body, r, int64(size)); errors.Is(err, io.EOF) {
		return nil, io.ErrUnexpectedEOF
	} else if err != nil {
		return nil, err
	}
	m := &Message{Type: Type(binary.BigEndian.Uint16(head[:]))}
	if m.Type > lastType {
		return m, UnsupportedMessage
	}
	var err error
	m.Options, err = decode(body.Bytes())
	return m, err
}

// decode parses the options in a message body. It keeps unknown options, which callers ignore.
func decode(body []byte) (options []Option, err error) {
	for len(body) > 0 {
		if len(body) < 4 {
			return nil, fmt.Errorf("%w: truncated option header", CannotDecode)
		}
		key, size := Key(binary.BigEndian.Uint16(body)), int(binary.BigEndian.Uint16(body[2:]))
		body = body[4:]
		if size > len(body) {
			return nil, fmt.Errorf("%w: option %d extends beyond the end of the message", CannotDecode, key)
		}
		if want, fixed := sizes[key]; fixed && size != want {
			return nil, fmt.Errorf("%w: option %d has %d bytes, not %d", CannotDecode, key, size, want)
		}
		value := body[:size:size]
		if key == NodeInfo {
			if _, err := decodeNode(value); err != nil {
				return nil, err
			}
		}
		options = append(options, Option{key, value})
		body = body[size:]
	}
	return options, nil
}
