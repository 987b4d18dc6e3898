package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// cgroupRoot returns the host's cgroup v2 mount point: /sys/fs/cgroup, or /sys/fs/cgroup/unified if v1 hierarchies are
// also mounted. It returns "" if there is none. Sandboxes then run without cgroups.
func cgroupRoot() string {
	mounts, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup2"))
	if err != nil || len(mounts) == 0 {
		return ""
	}
	return mounts[0].Mountpoint
}

// makeCgroup creates the cgroup of a node and opens its directory. It returns nil if cgroups are unavailable.
func makeCgroup(sandbox, node string) *os.File {
	root := cgroupRoot()
	if root == "" {
		return nil
	}
	_ = os.MkdirAll(filepath.Join(root, "gpcs-sandbox", sandbox, node), 0o755) // on failure, openCgroup returns nil
	return openCgroup(sandbox, node)
}

// openCgroup opens the cgroup directory of a node. It returns nil if the node has no cgroup.
func openCgroup(sandbox, node string) *os.File {
	f, err := os.Open(filepath.Join(cgroupRoot(), "gpcs-sandbox", sandbox, node))
	if err != nil {
		return nil
	}
	return f
}

// CPUTime returns the CPU time that all processes of the sandbox have used, or 0 if the host has no cgroup v2.
func (s *Sandbox) CPUTime() time.Duration {
	stat, err := os.ReadFile(filepath.Join(cgroupRoot(), "gpcs-sandbox", s.name, "cpu.stat"))
	if err != nil {
		return 0
	}
	var microseconds int64
	if _, err := fmt.Sscanf(string(stat), "usage_usec %d", &microseconds); err != nil {
		return 0
	}
	return time.Duration(microseconds) * time.Microsecond
}

// removeCgroup kills the remaining processes in a node's cgroup, and removes the cgroup and its descendants. An empty
// node selects the whole sandbox.
func removeCgroup(sandbox, node string) error {
	root := cgroupRoot()
	if root == "" {
		return nil
	}
	dir := filepath.Join(root, "gpcs-sandbox", sandbox, node)
	if !exists(dir) {
		return nil
	}
	// cgroup.kill requires Linux 5.14. The error is ignored, because killing PID 1 has already killed the node's
	// processes.
	_ = os.WriteFile(filepath.Join(dir, "cgroup.kill"), []byte("1"), 0)
	err := removeTree(dir)
	for i := 0; i < 500 && (errors.Is(err, unix.EBUSY) || errors.Is(err, unix.ENOTEMPTY)); i++ {
		time.Sleep(20 * time.Millisecond) // killed processes leave their cgroup with a short delay
		err = removeTree(dir)
	}
	_ = unix.Rmdir(filepath.Join(root, "gpcs-sandbox")) // succeeds only after the last sandbox is gone
	return err
}

// removeTree removes cgroup directories, deepest first.
func removeTree(dir string) error {
	var dirs []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			dirs = append(dirs, path)
		}
		return nil
	})
	for i := len(dirs) - 1; i >= 0; i-- {
		if e := unix.Rmdir(dirs[i]); e != nil && !errors.Is(e, unix.ENOENT) {
			err = e
		}
	}
	return err
}
