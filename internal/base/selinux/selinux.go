// Package selinux labels the runtime files of the daemon and of agents.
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

// restoreconTimeout limits the wait for restorecon.
const restoreconTimeout = 10 * time.Second

// RestoreLabels applies the policy's labels to runPaths if SELinux is enabled. Files that are created later
// inherit the label of their directory.
func RestoreLabels(ctx context.Context, root paths.Root, log *slog.Logger) {
	if !isEnabled(root) {
		return
	}
	var names []string
	for _, name := range runPaths {
		name = root.Join(name)
		if filepath.Ext(name) == "" {
			if err := os.MkdirAll(name, 0o755); err != nil {
				log.Warn("failed to create runtime directory", "err", err)
			}
		}
		if exists(name) {
			names = append(names, name)
		}
	}
	if out, err := restorecon(ctx, root, names); err != nil {
		log.Warn("failed to set SELinux labels in /run", "err", err, "output", string(out))
	}
}

func restorecon(ctx context.Context, root paths.Root, names []string) (output []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, restoreconTimeout)
	defer cancel()
	return launch.Command(root.Join("/usr/sbin/restorecon"), append([]string{"-R"}, names...)...).CombinedOutput(ctx)
}

func isEnabled(root paths.Root) bool { return exists(root.Join("/sys/fs/selinux/enforce")) }

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
