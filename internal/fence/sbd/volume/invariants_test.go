package volume

import (
	"errors"
	"log/slog"
	"testing"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence/sbd"
)

// logViolations makes a violated invariant return, as in gpcsd, instead of panicking.
func logViolations(t *testing.T) {
	invariant.LogTo(slog.New(slog.DiscardHandler))
	t.Cleanup(func() { invariant.LogTo(nil) })
}

func TestInvariant_MessageToNoDiskIsNotDelivered(t *testing.T) {
	logViolations(t)
	if err := Send(t.Context(), nil, "node1", sbd.Mail{Message: sbd.Reset}); !errors.Is(err, errInvariant) {
		t.Errorf("Send() without disks = %v, want a refusal", err)
	}
}

func TestInvariant_WriteStaysWithinOneSector(t *testing.T) {
	logViolations(t)
	_, v := newTestDisk(t)
	for sector, size := range map[int64]int{sbd.Sectors: v.SectorSize, sbd.MailSector(0): 2 * v.SectorSize} {
		if err := v.Write(sector, make([]byte, size)); !errors.Is(err, errInvariant) {
			t.Errorf("Write() of %d bytes to sector %d = %v, want a refusal", size, sector, err)
		}
	}
}
