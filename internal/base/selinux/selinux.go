// Package selinux labels the daemon's runtime files.
package selinux

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// runPaths lists the daemon's files and directories in /run. They are created again after every boot.
var runPaths = []string{"/run/gpcs", "/run/pcsd.socket", "/run/resource-agents"}

// restoreconTimeout limits how long the start of the daemon waits for restorecon.
const restoreconTimeout = 10 * time.Second

// RestoreLabels applies the policy's labels to runPaths if SELinux is enabled. Files that are created later
// inherit the label of their directory.
func RestoreLabels(ctx context.Context, root paths.Root, log *slog.Logger) {
	if !exists(root.Join("/sys/fs/selinux/enforce")) {
		return
	}
	args := []string{"-R"}
	for _, name := range runPaths {
		name = root.Join(name)
		if filepath.Ext(name) == "" {
			if err := os.MkdirAll(name, 0o755); err != nil {
				log.Warn("failed to create runtime directory", "err", err)
			}
		}
		if exists(name) {
			args = append(args, name)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, restoreconTimeout)
	defer cancel()
	if out, err := launch.Command(root.Join("/usr/sbin/restorecon"), args...).CombinedOutput(ctx); err != nil {
		log.Warn("failed to set SELinux labels in /run", "err", err, "output", string(out))
	}
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
