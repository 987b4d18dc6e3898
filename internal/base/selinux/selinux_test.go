package selinux

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestRestoreLabels(t *testing.T) {
	dir := t.TempDir()
	filetest.Write(t, filepath.Join(dir, "usr/sbin/restorecon"), "#!/bin/sh\necho \"$*\" >"+dir+"/called\n", 0o755)
	filetest.Write(t, filepath.Join(dir, "run/pcsd.socket"), "", 0o600)
	RestoreLabels(context.Background(), paths.Root(dir), slog.Default())
	if exists(filepath.Join(dir, "called")) {
		t.Error("restorecon was called although SELinux is disabled")
	}
	filetest.Write(t, filepath.Join(dir, "sys/fs/selinux/enforce"), "1", 0o600)
	RestoreLabels(context.Background(), paths.Root(dir), slog.Default())
	output, err := os.ReadFile(filepath.Join(dir, "called"))
	if want := "-R " + dir + "/run/gpcs " + dir + "/run/pcsd.socket " + dir + "/run/resource-agents\n"; err != nil || string(output) != want {
		t.Errorf("restorecon arguments = %q, %v, want %q", output, err, want)
	}
}
