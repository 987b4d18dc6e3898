package sandbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// A node's state disk can be filled from the host, survives a power cycle, and is removed with the sandbox.
func TestStateDisk(t *testing.T) {
	needRoot(t)
	o := options("test-state", 1)
	o.StateDisk = 1 << 20
	s, err := Up(o)
	if err != nil {
		t.Fatal(err)
	}
	shell(t, s, "node1", "echo kept >/var/lib/pacemaker/file; echo too >/var/lib/gpcs/file")
	if _, err := s.Kill("node1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Boot("node1"); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, s, "node1", "cat /var/lib/pacemaker/file /var/lib/gpcs/file"); got != "kept\ntoo" {
		t.Errorf("files after a power cycle = %q, want both preserved", got)
	}
	if err := os.WriteFile(filepath.Join(s.StatePath("node1"), "filler"), make([]byte, 2<<20), 0o600); err == nil {
		t.Error("writing 2 MiB to a 1 MiB disk succeeded")
	}
	if got := shell(t, s, "node1", "dd if=/dev/zero of=/var/lib/gpcs/more bs=64k count=1 2>&1 || true"); !strings.Contains(got,
		unix.ENOSPC.Error()) && !strings.Contains(got, "No space") {
		t.Errorf("write to the full disk printed %q, want ENOSPC", got)
	}
	if err := Down(o.Name); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(s.dir); !os.IsNotExist(err) {
		t.Errorf("the sandbox is still there: %v", err)
	}
}
