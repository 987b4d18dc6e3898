package atomicfile

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReserve_WritesOnFullFileSystem(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("NOT RUN: needs to mount a tmpfs: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	reserve := Reserve(dir + "/reserve")
	filler, err := os.Create(dir + "/filler")
	if err := errors.Join(err, reserve.Write(dir+"/old", []byte("the first and longest text"))); err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	for round := range 3 * spareFiles {
		if _, err := filler.Write(make([]byte, 4<<20)); !errors.Is(err, unix.ENOSPC) {
			t.Fatalf("the file system is not full: %v", err)
		}
		name, want := dir+[]string{"/old", "/new"}[round%2], fmt.Sprint("text ", round)
		if err := reserve.Write(name, []byte(want)); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		if got, err := os.ReadFile(name); string(got) != want {
			t.Fatalf("%s has %q, %v, want %q", name, got, err, want)
		}
	}
	before, _ := os.ReadFile(dir + "/old")
	err = reserve.Write(dir+"/old", make([]byte, 1<<20))
	if after, _ := os.ReadFile(dir + "/old"); !errors.Is(err, unix.ENOSPC) || string(after) != string(before) {
		t.Errorf("a write that is too large returns %v, and leaves %q", err, after)
	}
}
