package filetest

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// BlockedShell returns the path of a copy of /bin/sh that cannot be opened, as if its disk hung. execve(2) of the copy,
// or of a script that names it as its interpreter, blocks until release is called or the test ends. The kernel ends
// the block after /proc/sys/fs/lease-break-time, which is 45 seconds by default.
func BlockedShell(t testing.TB) (path string, release func()) {
	t.Helper()
	shell, err := os.ReadFile("/bin/sh")
	if err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(t.TempDir(), "sh")
	Write(t, path, string(shell), 0o755)
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	release = sync.OnceFunc(func() { f.Close() })
	t.Cleanup(release)
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skip("NOT RUN: cannot take a lease on a file:", err)
	}
	return path, release
}
