package sbd

import (
	"math"
	"testing"
	"time"
)

// FuzzSector parses a sector as a header, a slot and a mailbox.
func FuzzSector(f *testing.F) {
	const sectorSize = 512
	longest := Timeouts{Watchdog: time.Second, Loop: time.Second, MsgWait: math.MaxUint32 * time.Second}
	for _, timeouts := range []Timeouts{DefaultTimeouts, longest, {}} {
		f.Add(NewHeader(sectorSize, timeouts, [16]byte{1, 15: 2}).Sector()[:64])
	}
	f.Add(SlotOf("node1", sectorSize)[:70])
	f.Add(Mail{Reset, "node2"}.Sector(sectorSize)[:70])
	f.Fuzz(func(t *testing.T, start []byte) {
		_, _ = ParseHeader(start)
		sector := make([]byte, sectorSize)
		copy(sector, start)
		if owner := Owner(sector); !SameNode(Owner(SlotOf(owner, sectorSize)), owner) {
			t.Errorf("the owner %q changes when it is written", owner)
		}
		mail := ParseMail(sector)
		if again := ParseMail(mail.Sector(sectorSize)); again.Message != mail.Message || !SameNode(again.From, mail.From) {
			t.Errorf("ParseMail(%+v.Sector()) = %+v", mail, again)
		}
		h, err := ParseHeader(sector)
		if err != nil {
			return
		}
		if again, err := ParseHeader(h.Sector()); err != nil || again != h || h.Slots > Slots {
			t.Errorf("ParseHeader(%+v.Sector()) = %+v, %v", h, again, err)
		}
		// A node that stops reading the disk must be reset before a message counts as delivered.
		if kept, err := h.Effective(); err == nil && (kept.PollInterval() <= 0 || kept.MaxReadAge()+kept.Watchdog >= h.MsgWait) {
			t.Errorf("%+v is accepted with poll interval %v, maximum read age %v and watchdog %v", h.Timeouts, kept.PollInterval(), kept.MaxReadAge(), kept.Watchdog)
		}
	})
}
