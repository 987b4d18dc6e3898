package service

import "encoding/binary"

// Result codes in responses. They are the cs_error_t values of corotypes.h.
const (
	codeOK           = 1
	codeTryAgain     = 6
	codeInvalid      = 7
	codeBadHandle    = 9
	codeBusy         = 10
	codeAccess       = 11
	codeNotExist     = 12
	codeExist        = 14
	codeInterrupted  = 16
	codeNotSupported = 19
	codeFailed       = 21
	codeNoItems      = 27
)

// responseHeader is the header size of responses and events.
const responseHeader = 24

// message is a request, response or event in little-endian byte order, which is native on amd64 and arm64. Reads beyond
// the end return zeros, so the missing fields of a short request are empty.
type message []byte

// newResponse returns a success response or an event with the given ID and size.
func newResponse(id uint32, size int) message {
	m := make(message, size)
	m.put32(0, id)
	m.put32(8, uint32(size))
	m.put32(16, codeOK)
	return m
}

// errorResponse returns a response that carries only an error code.
func errorResponse(id, code uint32, size int) message {
	m := newResponse(id, size)
	m.put32(16, code)
	return m
}

func (m message) put32(at int, v uint32) { binary.LittleEndian.PutUint32(m[at:], v) }
func (m message) put64(at int, v uint64) { binary.LittleEndian.PutUint64(m[at:], v) }

// putRing writes a ring ID.
func (m message) putRing(at int, r Ring) {
	m.put32(at, r.Node)
	m.put64(at+8, r.Number)
}

// put32s writes consecutive 32-bit numbers.
func (m message) put32s(at int, list ...uint32) {
	for i, v := range list {
		m.put32(at+4*i, v)
	}
}

func (m message) u32(at int) uint32 { return binary.LittleEndian.Uint32(m.copyBytes(at, 4)) }
func (m message) u64(at int) uint64 { return binary.LittleEndian.Uint64(m.copyBytes(at, 8)) }

// copyBytes returns a copy of size bytes at an offset, padded with zeros beyond the end of the message.
func (m message) copyBytes(at, size int) []byte {
	out := make([]byte, size)
	if at < len(m) {
		copy(out, m[at:])
	}
	return out
}

// maxName is the maximum length of a key name.
const maxName = 255

// name reads a length-prefixed name, such as a cmap key.
func (m message) name(at int) string {
	n := min(int(binary.LittleEndian.Uint16(m.copyBytes(at, 2))), maxName)
	return string(m.copyBytes(at+8, n))
}

// putName writes a length-prefixed name.
func (m message) putName(at int, name string) {
	name = name[:min(len(name), maxName)]
	binary.LittleEndian.PutUint16(m[at:], uint16(len(name)))
	copy(m[at+8:], name)
}
