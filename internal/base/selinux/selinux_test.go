package selinux

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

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

func TestLabelNewRunFiles_KeepsLabelOfConfinedProcess(t *testing.T) {
	dir := t.TempDir()
	filetest.Write(t, filepath.Join(dir, "usr/sbin/restorecon"), "#!/bin/sh\necho \"$*\" >"+dir+"/called\n", 0o755)
	filetest.Write(t, filepath.Join(dir, "sys/fs/selinux/enforce"), "1", 0o600)
	relabel := LabelNewRunFiles(paths.Root(dir))
	filetest.Write(t, filepath.Join(dir, "run/confined.pid"), "", 0o600)
	if err := unix.Lsetxattr(filepath.Join(dir, "run/confined.pid"), "security.selinux", []byte("system_u:object_r:httpd_var_run_t:s0"), 0); err != nil {
		t.Skipf("NOT RUN: needs root to set a label: %v", err)
	}
	if relabel(); exists(filepath.Join(dir, "called")) {
		t.Error("restorecon was called for a file that has its own label")
	}
}
