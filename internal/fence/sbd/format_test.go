package sbd

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"
)

// sector returns a 512-byte sector that starts with the given hexadecimal bytes.
func sector(t *testing.T, begin string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(begin, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return append(b, make([]byte, 512-len(b))...)
}

// The expected bytes were written by Debian's sbd 1.5.2.
func TestSectors_MatchSBD(t *testing.T) {
	header := sector(t, "5342445f5342445f 02ff0000 00000200 00000001 00000001 00000001 00000002 01 2e16b2c6972b43738 9ac7873dd17466b")
	h, err := ParseHeader(header)
	if err != nil {
		t.Fatal(err)
	}
	if want := (Timeouts{time.Second, time.Second, time.Second, 2 * time.Second}); h.Timeouts != want || h.Slots != Slots || h.Version() != "2.1" ||
		h.ID() != "2e16b2c6-972b-4373-89ac-7873dd17466b" {
		t.Errorf("ParseHeader() = %+v with ID %s, want the values that sbd wrote", h, h.ID())
	}
	if got := NewHeader(512, h.Timeouts, h.UUID).Sector(); !bytes.Equal(got, header) {
		t.Errorf("Sector() = %x, want %x", got[:64], header[:64])
	}
	slot, mail := sector(t, "01 6e6f646531"), sector(t, "01 6f74686572")
	if got := SlotOf("node1", 512); !bytes.Equal(got, slot) || Owner(slot) != "node1" || Owner(sector(t, "00 6e")) != "" {
		t.Errorf("SlotOf() = %x, want %x and Owner to decode it", got[:16], slot[:16])
	}
	want := Mail{Test, "other"}
	if got := want.Sector(512); !bytes.Equal(got, mail) || ParseMail(mail) != want {
		t.Errorf("Sector() = %x and ParseMail() = %v, want %x and %v", got[:16], ParseMail(mail), mail[:16], want)
	}
	if SlotSector(0) != 1 || MailSector(0) != 2 || MailSector(Slots-1) != Sectors-1 {
		t.Error("the sector numbers do not match sbd's layout")
	}
}

func TestParseHeader_InvalidAndOldHeaders(t *testing.T) {
	good := NewHeader(512, DefaultTimeouts, [16]byte{1}).Sector()
	if _, err := ParseHeader(make([]byte, 512)); !errors.Is(err, ErrNoHeader) {
		t.Errorf("ParseHeader(empty sector) = %v, want ErrNoHeader", err)
	}
	if _, err := ParseHeader(append(good, make([]byte, 4096-512)...)); err == nil || !strings.Contains(err.Error(), "512") {
		t.Errorf("ParseHeader(4096-byte sector) = %v, want a sector size error", err)
	}
	newer := bytes.Clone(good)
	newer[8] = 3
	if _, err := ParseHeader(newer); err == nil {
		t.Error("ParseHeader accepted version 3")
	}
	old := bytes.Clone(good)
	old[32] = 0
	if h, err := ParseHeader(old); err != nil || h.UUID != [16]byte{} {
		t.Errorf("ParseHeader(version 2.0) = %+v, %v, want a zero UUID", h, err)
	}
}

func TestSameNode_IgnoresCaseAndExcessLength(t *testing.T) {
	long := strings.Repeat("a", 70)
	if !SameNode("Node1", "node1") || SameNode("node1", "node10") || !SameNode(long, long[:63]) || Owner(SlotOf(long, 512)) != long[:63] {
		t.Error("want names to be compared by their first 63 bytes, ignoring case")
	}
}

func TestParseMessage(t *testing.T) {
	for name, n := range map[string]Message{"clear": 0, "test": 1, "reset": 2, "off": 3, "exit": 4, "crashdump": 5} {
		if m, ok := ParseMessage(name); !ok || m != n || m.String() != name {
			t.Errorf("ParseMessage(%q) = %d, %t, want %d", name, m, ok, n)
		}
	}
	if _, ok := ParseMessage("undefined"); ok || Message(9).String() != "undefined" {
		t.Error("want an unknown message to print as undefined, and undefined not to parse")
	}
}

func TestDiskThresholds(t *testing.T) {
	for disks, need := range map[int]struct{ delivered, alive int }{1: {1, 1}, 2: {2, 1}, 3: {2, 2}} {
		for n := range disks + 1 {
			if HasWriteQuorum(n, disks) != (n >= need.delivered) || HasReadQuorum(n, disks) != (n >= need.alive) {
				t.Errorf("wrong result for %d of %d disks, want the thresholds %+v", n, disks, need)
			}
		}
	}
	if HasWriteQuorum(0, 0) || HasReadQuorum(0, 0) {
		t.Error("zero disks were considered enough")
	}
}

func TestTimeouts_RejectsUnsafeValues(t *testing.T) {
	if err := DefaultTimeouts.Validate(); err != nil {
		t.Error(err)
	}
	short := DefaultTimeouts
	short.Watchdog = 6 * time.Second
	if short.Validate() == nil {
		t.Error("a msgwait of less than twice the watchdog timeout was accepted")
	}
	if (Timeouts{}).Validate() == nil {
		t.Error("zero timeouts were accepted")
	}
}
