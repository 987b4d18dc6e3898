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

// ErrNoHeader is returned for a disk that has not been initialized for SBD.
var ErrNoHeader = errors.New("no SBD header found")

// Timeouts are the timeouts in a disk's header. They apply to all nodes that use the disk.
type Timeouts struct {
	Watchdog time.Duration // a node is reset if its watchdog is not fed for this long
	Allocate time.Duration // wait before checking that a claimed slot was not overwritten
	Loop     time.Duration // interval between reads of the mailbox
	MsgWait  time.Duration // time after which a written message has taken effect
}

// DefaultTimeouts are the defaults of sbd.
var DefaultTimeouts = Timeouts{Watchdog: 5 * time.Second, Allocate: 2 * time.Second, Loop: time.Second, MsgWait: 10 * time.Second}

// MaxTimeout is the maximum value of an SBD timeout. A header can hold 136 years, but safety margins that are
// computed from such a value overflow time.Duration.
const MaxTimeout = 365 * 24 * time.Hour

// Validate returns an error if the timeouts are unsafe. MsgWait must be at least twice Watchdog: a node that loses the
// disk just before a message arrives needs up to one watchdog timeout to notice, and another to be reset.
func (t Timeouts) Validate() error {
	if t.Watchdog < time.Second || t.Loop < time.Second {
		return errors.New("watchdog-timeout and loop-timeout must be at least 1")
	}
	if max(t.Watchdog, t.MsgWait) > MaxTimeout {
		return fmt.Errorf("watchdog-timeout and msgwait-timeout must be at most %d", MaxTimeout/time.Second)
	}
	if t.MsgWait < 2*t.Watchdog {
		return fmt.Errorf("msgwait-timeout must be at least %d, twice watchdog-timeout. Otherwise a node that cannot read the disk "+
			"could be considered off while it is still running", 2*t.Watchdog/time.Second)
	}
	return nil
}

// Effective returns the timeouts that a node uses for a disk whose header has t. If MsgWait is too short for Watchdog,
// it shortens Watchdog so that the node is still off within MsgWait. It returns an error if the adjusted timeouts still
// fail Validate.
func (t Timeouts) Effective() (Timeouts, error) {
	t.Watchdog = min(t.Watchdog, (t.MsgWait / 2).Truncate(time.Second))
	return t, t.Validate()
}

// MaxReadAge returns how long a successful read of the mailbox permits feeding the watchdog. If the node cannot read
// the mailbox again within this time, its watchdog resets it before the sender considers a missed message delivered.
func (t Timeouts) MaxReadAge() time.Duration { return min(4*time.Second, t.FeedLimit()) }

// FeedLimit returns how long a node may feed its watchdog after the last evidence that it is not being fenced.
func (t Timeouts) FeedLimit() time.Duration { return (t.MsgWait - t.Watchdog) * 4 / 5 }

// MsgWaitFor returns the shortest MsgWait with which a node survives an outage of the given length. It is the inverse of
// FeedLimit plus Watchdog.
func (t Timeouts) MsgWaitFor(outage time.Duration) time.Duration {
	return t.Watchdog + (outage-t.Watchdog)*5/4
}

// PollInterval returns the interval between reads of the mailbox.
func (t Timeouts) PollInterval() time.Duration { return min(t.Loop, t.MaxReadAge()/4) }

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
	copy(b, magic)
	b[8], b[9] = version, byte(h.Slots)
	for i, n := range []uint32{uint32(h.SectorSize), seconds(h.Watchdog), seconds(h.Allocate), seconds(h.Loop), seconds(h.MsgWait)} {
		binary.BigEndian.PutUint32(b[12+4*i:], n)
	}
	b[32] = h.Minor
	copy(b[33:], h.UUID[:])
	return b
}

func seconds(d time.Duration) uint32 { return uint32(d / time.Second) }

// ParseHeader parses a disk's first sector. len(b) must be the disk's sector size, and the header must match it.
func ParseHeader(b []byte) (Header, error) {
	if len(b) < 64 || !bytes.HasPrefix(b, []byte(magic)) {
		return Header{}, ErrNoHeader
	}
	if b[8] != version {
		return Header{}, fmt.Errorf("unsupported SBD header version %d, expected %d", b[8], version)
	}
	number := func(at int) uint32 { return binary.BigEndian.Uint32(b[at:]) }
	span := func(at int) time.Duration { return time.Duration(number(at)) * time.Second }
	h := Header{Minor: b[32], Slots: int(b[9]), SectorSize: int(number(12)),
		Timeouts: Timeouts{Watchdog: span(16), Allocate: span(20), Loop: span(24), MsgWait: span(28)}}
	if h.SectorSize != len(b) {
		return Header{}, fmt.Errorf("SBD header has a sector size of %d bytes, but the disk's is %d", h.SectorSize, len(b))
	}
	if h.Minor > 0 {
		copy(h.UUID[:], b[33:])
	}
	return h, nil
}

// SlotOf returns the sector that assigns a slot to node.
func SlotOf(node string, sectorSize int) []byte { return encodeNamed(1, node, sectorSize) }

// Owner returns the node name in a slot's sector, or "" if the slot is free.
func Owner(b []byte) string {
	if b[0] == 0 {
		return ""
	}
	return decodeName(b)
}

// Same reports whether two names identify the same node. Like sbd, it ignores case and everything beyond the length of
// a name field.
func Same(a, b string) bool { return strings.EqualFold(truncateName(a), truncateName(b)) }

func truncateName(name string) string { return name[:min(len(name), nameSize-1)] }

// encodeNamed returns a sector that starts with the given byte, followed by name.
func encodeNamed(first byte, name string, sectorSize int) []byte {
	b := make([]byte, sectorSize)
	b[0] = first
	copy(b[1:nameSize], name)
	return b
}

func decodeName(b []byte) string {
	name, _, _ := bytes.Cut(b[1:1+nameSize], []byte{0})
	return string(name)
}
