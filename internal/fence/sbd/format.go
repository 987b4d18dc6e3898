package sbd

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Slots is the maximum number of nodes on one disk.
const Slots = 255

// Sectors is the number of sectors that SBD uses: one for the header, and for each slot one for the node's name and one
// for its mailbox.
const Sectors = 1 + 2*Slots

// SlotSector returns the number of the sector that holds the node name of slot n, counting slots from 0.
func SlotSector(n int) int64 { return int64(1 + 2*n) }

// MailSector returns the number of the sector that holds the mailbox of slot n.
func MailSector(n int) int64 { return int64(2 + 2*n) }

// nameSize is the size of a name field, including its terminating NUL.
const nameSize = 64

const magic = "SBD_SBD_"

// version and minor are the format version that is written. Minor version 0 has no UUID.
const (
	version = 2
	minor   = 1
)

// Offsets of the fields in the header. Numbers of several bytes are big-endian, and timeouts are in seconds.
const (
	versionAt    = 8  // 1 byte
	slotsAt      = 9  // 1 byte
	sectorSizeAt = 12 // 4 bytes, as are the timeouts
	watchdogAt   = 16
	allocateAt   = 20
	loopAt       = 24
	msgWaitAt    = 28
	minorAt      = 32 // 1 byte
	uuidAt       = 33 // 16 bytes

	minHeaderSize = 64
)

// ErrNoHeader is returned for a disk that has not been initialized for SBD.
var ErrNoHeader = errors.New("no SBD header found")

// Header is the disk's first sector.
type Header struct {
	Minor      byte
	Slots      int
	SectorSize int // bytes
	Timeouts
	UUID [16]byte // zero if Minor is 0
}

// NewHeader returns the header for a newly initialized disk.
func NewHeader(sectorSize int, t Timeouts, uuid [16]byte) Header {
	return Header{Minor: minor, Slots: Slots, SectorSize: sectorSize, Timeouts: t, UUID: uuid}
}

// Version returns the format version as MAJOR.MINOR.
func (h Header) Version() string { return fmt.Sprintf("%d.%d", version, h.Minor) }

// ID returns the UUID in its canonical text form.
func (h Header) ID() string {
	u := h.UUID
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}

// Sector encodes the header as a disk sector.
func (h Header) Sector() []byte {
	b := make([]byte, h.SectorSize)
	putSeconds := func(at int, d time.Duration) { binary.BigEndian.PutUint32(b[at:], uint32(d/time.Second)) }
	copy(b, magic)
	b[versionAt] = version
	b[slotsAt] = byte(h.Slots)
	binary.BigEndian.PutUint32(b[sectorSizeAt:], uint32(h.SectorSize))
	putSeconds(watchdogAt, h.Watchdog)
	putSeconds(allocateAt, h.Allocate)
	putSeconds(loopAt, h.Loop)
	putSeconds(msgWaitAt, h.MsgWait)
	b[minorAt] = h.Minor
	copy(b[uuidAt:], h.UUID[:])
	return b
}

// ParseHeader parses a disk's first sector. len(b) must be the disk's sector size, and the header must match it.
func ParseHeader(b []byte) (Header, error) {
	if len(b) < minHeaderSize || !bytes.HasPrefix(b, []byte(magic)) {
		return Header{}, ErrNoHeader
	}
	if b[versionAt] != version {
		return Header{}, fmt.Errorf("unsupported SBD header version %d, expected %d", b[versionAt], version)
	}
	seconds := func(at int) time.Duration { return time.Duration(binary.BigEndian.Uint32(b[at:])) * time.Second }
	h := Header{
		Minor:      b[minorAt],
		Slots:      int(b[slotsAt]),
		SectorSize: int(binary.BigEndian.Uint32(b[sectorSizeAt:])),
		Timeouts: Timeouts{
			Watchdog: seconds(watchdogAt),
			Allocate: seconds(allocateAt),
			Loop:     seconds(loopAt),
			MsgWait:  seconds(msgWaitAt),
		},
	}
	if h.SectorSize != len(b) {
		return Header{}, fmt.Errorf("SBD header has a sector size of %d bytes, but the disk's is %d",
			h.SectorSize, len(b))
	}
	if h.Minor > 0 {
		copy(h.UUID[:], b[uuidAt:])
	}
	return h, nil
}

// Values of the first byte of a slot's sector.
const (
	slotFree  = 0
	slotInUse = 1
)

// SlotOf returns the sector that assigns a slot to node.
func SlotOf(node string, sectorSize int) []byte { return encodeNamed(slotInUse, node, sectorSize) }

// Owner returns the node name in a slot's sector, or "" if the slot is free.
func Owner(b []byte) string {
	if b[0] == slotFree {
		return ""
	}
	return decodeName(b)
}

// SameNode reports whether two names identify the same node. Like sbd, it ignores case and everything beyond the length
// of a name field.
func SameNode(a, b string) bool { return strings.EqualFold(truncateName(a), truncateName(b)) }

func truncateName(name string) string { return name[:min(len(name), nameSize-1)] }

// encodeNamed returns a sector that starts with the given byte, followed by name.
func encodeNamed(first byte, name string, sectorSize int) []byte {
	b := make([]byte, sectorSize)
	b[0] = first
	copy(b[1:nameSize], name)
	return b
}

// decodeName returns the name in a sector that encodeNamed has encoded.
func decodeName(b []byte) string {
	name, _, _ := bytes.Cut(b[1:1+nameSize], []byte{0})
	return string(name)
}
