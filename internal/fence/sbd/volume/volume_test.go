package volume

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence/sbd"
	"gpcs/test/testutil/wait"
)

// quick has short timeouts for tests. Allocating a slot does not wait.
var quick = sbd.Timeouts{Watchdog: time.Second, Loop: time.Second, MsgWait: 2 * time.Second}

// newTestDisk returns a regular file that is initialized as an SBD disk.
func newTestDisk(t *testing.T) (string, *Volume) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "disk")
	if err := os.WriteFile(path, make([]byte, sbd.Sectors*512), 0o600); err != nil {
		t.Fatal(err)
	}
	v, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = v.Close() })
	if _, err := v.Header(); !errors.Is(err, sbd.ErrNoHeader) {
		t.Errorf("Header() of an empty disk = %v, want ErrNoHeader", err)
	}
	if err := v.Create(sbd.NewHeader(v.SectorSize, quick, NewUUID())); err != nil {
		t.Fatal(err)
	}
	return path, v
}

func TestVolume_AllocateAndSend(t *testing.T) {
	path, v := newTestDisk(t)
	for i, node := range []string{"node1", "node2", "NODE1"} {
		claimed := -1
		n, err := v.Allocate(t.Context(), node, func(n int) { claimed = n })
		if err != nil || n != i%2 || (claimed >= 0) != (i < 2) {
			t.Errorf("Allocate(%s) = %d, %v after claiming slot %d, want slot %d", node, n, err, claimed, i%2)
		}
	}
	if err := Send(t.Context(), []string{path}, "node2", sbd.Mail{Message: sbd.Off, From: "node1"}); err != nil {
		t.Error(err)
	}
	if err := Send(t.Context(), []string{path}, "node3", sbd.Mail{Message: sbd.Off}); !errors.Is(err, ErrNoSlot) {
		t.Errorf("Send() to a node without a slot = %v, want ErrNoSlot", err)
	}
	slots, err := v.Slots()
	if err != nil || len(slots) != 2 || slots[0] != (Slot{0, "node1", sbd.Mail{}}) || slots[1] != (Slot{1, "node2", sbd.Mail{Message: sbd.Off, From: "node1"}}) {
		t.Errorf("Slots() = %+v, %v, want node1 without a message and node2 with off", slots, err)
	}
}

func TestAllocate_FailsWithoutFreeSlot(t *testing.T) {
	_, v := newTestDisk(t)
	h := sbd.NewHeader(v.SectorSize, quick, NewUUID())
	h.Slots = 1
	if err := v.Write(0, h.Sector()); err != nil {
		t.Fatal(err)
	}
	if _, err := v.Allocate(t.Context(), "node1", func(int) {}); err != nil {
		t.Error(err)
	}
	if _, err := v.Allocate(t.Context(), "node2", func(int) {}); err == nil || !strings.Contains(err.Error(), "all 1 slots are taken") {
		t.Errorf("Allocate() on a full disk = %v, want an error that all slots are taken", err)
	}
}

// A message is delivered only if it reaches enough disks.
func TestSend_NeedsEnoughDisks(t *testing.T) {
	var paths []string
	for range 2 {
		path, v := newTestDisk(t)
		if _, err := v.Allocate(t.Context(), "node1", func(int) {}); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	gone := filepath.Join(t.TempDir(), "gone")
	reset := sbd.Mail{Message: sbd.Reset}
	if err := Send(t.Context(), append(paths, gone), "node1", reset); err != nil {
		t.Errorf("Send() to two of three disks = %v, want success", err)
	}
	if err := Send(t.Context(), []string{paths[0], gone}, "node1", reset); err == nil || !strings.Contains(err.Error(), gone) {
		t.Errorf("Send() to one of two disks = %v, want an error that names the missing disk", err)
	}
}

// A hanging request times out, and later requests fail until it has completed.
func TestVolume_HungRequestFailsLaterRequests(t *testing.T) {
	path, v := newTestDisk(t)
	answer := make(chan struct{})
	if err := withTimeout(path, func() error { <-answer; return nil }); !errors.Is(err, ErrStuck) {
		t.Errorf("hanging request = %v, want ErrStuck", err)
	}
	if _, err := v.Header(); !errors.Is(err, ErrStuck) {
		t.Errorf("Header() during a hanging request = %v, want ErrStuck", err)
	}
	if _, err := Open(path); !errors.Is(err, ErrStuck) {
		t.Errorf("Open() during a hanging request = %v, want ErrStuck", err)
	}
	close(answer)
	wait.NoError(t, func() error { _, err := v.Header(); return err })
}

func TestOpen_RejectsNonDisks(t *testing.T) {
	for _, path := range []string{t.TempDir(), "/dev/null", "/nowhere"} {
		if _, err := Open(path); err == nil {
			t.Errorf("Open(%s) succeeded, want an error", path)
		}
	}
}

// A fence message takes effect only after msgwait, so an earlier success would let the resources run twice.
func TestSend_FenceMessageSucceedsOnlyAfterMsgWait(t *testing.T) {
	for message, wantErr := range map[sbd.Message]bool{
		sbd.Reset: true, sbd.Off: true, sbd.Crashdump: true, sbd.Test: true, sbd.Exit: false, sbd.Clear: false,
	} {
		path, v := newTestDisk(t)
		if _, err := v.Allocate(t.Context(), "node1", func(int) {}); err != nil {
			t.Fatal(err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := Send(ended, []string{path}, "node1", sbd.Mail{Message: message}); errors.Is(err, context.Canceled) != wantErr {
			t.Errorf("Send(%v) without time to wait = %v, want an error: %t", message, err, wantErr)
		}
	}
}
