package selinux

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
)

// LabelNewRunFiles returns a function that applies the policy's labels to the entries of /run that have appeared since the call.
// Defer it around an agent that runs outside gpcsd. Both functions do nothing if SELinux is disabled.
//
// A service's program that an administrator's shell runs is not confined, so its files get the label of /run. The confined service
// cannot open those. For example, "nginx -t" leaves a PID file with which nginx no longer starts.
func LabelNewRunFiles(root paths.Root) (relabel func()) {
	if !isEnabled(root) {
		return func() {}
	}
	dir := root.Join("/run")
	before := entriesOf(dir)
	return func() {
		// An entry with another label is from a confined process, and may rightly differ from the policy's default.
		created := slices.DeleteFunc(entriesOf(dir), func(name string) bool { return slices.Contains(before, name) || labelOf(name) != labelOf(dir) })
		if len(created) > 0 {
			// This fails without root, but then the agent cannot have written to /run either.
			_, _ = restorecon(context.Background(), root, created)
		}
	}
}

func entriesOf(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // an unreadable directory has nothing to label
	for _, entry := range entries {
		names = append(names, filepath.Join(dir, entry.Name()))
	}
	return names
}

// labelOf returns the label of a file, or "" if it has none.
func labelOf(name string) string {
	label := make([]byte, 256)
	size, err := unix.Lgetxattr(name, "security.selinux", label)
	if err != nil {
		return ""
	}
	return string(label[:size])
}
