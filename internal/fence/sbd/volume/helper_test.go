package volume

import (
	"os"
	"strings"
	"testing"

	"gpcs/internal/fence/sbd"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == HelperCommand {
		ServeHelper(os.Args[2], os.Stdin, os.Stdout)
		return
	}
	os.Exit(m.Run())
}

func TestHelper_ReadsWritesAndReportsErrors(t *testing.T) {
	path, direct := newTestDisk(t)
	v, err := openInHelper(path)
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	if err := v.Write(sbd.SlotSector(0), sbd.SlotOf("node1", v.SectorSize)); err != nil {
		t.Fatal(err)
	}
	want := sbd.Mail{Message: sbd.Reset, From: "node2"}
	if _, err := v.Post("node1", want); err != nil {
		t.Fatal(err)
	}
	if slots, err := direct.Slots(); err != nil || len(slots) != 1 || slots[0].Mail != want {
		t.Errorf("Slots() = %v, %v, want one slot with %v", slots, err, want)
	}
	if _, err := v.Read(1 << 30); err == nil || err.Error() != errTooSmall.Error() {
		t.Errorf("Read() beyond the end = %v, want %v", err, errTooSmall)
	}
	if _, err := openInHelper(path + "-missing"); err == nil || !strings.Contains(err.Error(), "cannot find disk") {
		t.Errorf("openInHelper() of a missing disk = %v", err)
	}
}
