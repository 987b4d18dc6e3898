package leasefile

import (
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

func TestFile_SharesLeaseAndOutlivesWriter(t *testing.T) {
	root := paths.Root(t.TempDir())
	open := func() *File {
		f, err := Open(machine.Local, root)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	writer, reader := open(), open()
	defer reader.Close()
	if got := reader.Expiry(); got != 0 {
		t.Errorf("Expiry() of a new file = %v, want 0", got)
	}
	writer.SetExpiry(7 * time.Second)
	writer.SetLoopTime(6 * time.Second)
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	restarted := open()
	defer restarted.Close()
	for name, f := range map[string]*File{"concurrent reader": reader, "restarted daemon": restarted} {
		if f.Expiry() != 7*time.Second || f.LoopTime() != 6*time.Second {
			t.Errorf("%s: Expiry(), LoopTime() = %v, %v, want 7s, 6s", name, f.Expiry(), f.LoopTime())
		}
	}
}
