package sandbox

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// binDir is the path of Options.BinDir on a node.
const binDir = "/usr/lib/gpcs"

// SharedMount is the path of Options.SharedDir on a node.
const SharedMount = "/srv/shared"

// apiSchemaDir holds the XML schemas for the output of Pacemaker's tools. It is part of Pacemaker, so it does not exist
// on a real gpcs host. It is removed from nodes, because pcs would use it to reject the output of any other Pacemaker
// release.
const apiSchemaDir = "/usr/share/pacemaker/api"

// enterDisk mounts the node's file system and makes it the root directory. It consists of an overlay on the host's file
// system, and new mounts for /run, /tmp, /dev, /proc and /sys. The mounts are visible only in this process's mount
// namespace.
func enterDisk(b childConfig) error {
	if err := unix.Mount("", "/", "", unix.MS_PRIVATE|unix.MS_REC, ""); err != nil {
		return err
	}
	root := filepath.Join(b.Dir, b.Node, "root")
	if err := overlayRoot(b, root); err != nil {
		return err
	}
	if err := errors.Join(bindDir(b.BinDir, root, binDir), bindDir(b.SharedDir, root, SharedMount)); err != nil {
		return err
	}
	if err := mountSystem(root); err != nil {
		return err
	}
	if b.BinDir != "" {
		if err := os.RemoveAll(filepath.Join(root, apiSchemaDir)); err != nil {
			return fmt.Errorf("remove %s from the node: %w", apiSchemaDir, err)
		}
	}
	if err := bindStateDisk(b, root); err != nil {
		return err
	}
	return pivot(root)
}

// overlayRoot mounts an overlay of the node's base file system at root.
func overlayRoot(b childConfig, root string) error {
	disk := filepath.Join(b.Dir, b.Node, "disk")
	if b.Root != "" {
		return overlay(b.Root, disk, root)
	}
	if err := overlay("/", disk, root); err != nil {
		return err
	}
	// An overlay does not show the file systems that are mounted below its lower directory.
	for _, dir := range []string{"/usr", "/etc", "/var", "/opt", "/srv", "/home", "/root"} {
		if !isMountPoint(dir) {
			continue
		}
		if err := overlay(dir, disk+"-"+filepath.Base(dir), filepath.Join(root, dir)); err != nil {
			return err
		}
	}
	return nil
}

// bindDir mounts the host's directory source at path below root. It does nothing if source is empty.
func bindDir(source, root, path string) error {
	if source == "" {
		return nil
	}
	target := filepath.Join(root, path)
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	if err := unix.Mount(source, target, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mount %s on the node: %w", source, err)
	}
	return nil
}

// overlay mounts lower at target and stores the node's changes in the directory disk.
func overlay(lower, disk, target string) error {
	upper, work := filepath.Join(disk, "upper"), filepath.Join(disk, "work")
	for _, d := range []string{upper, work, target} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return err
		}
	}
	options := "lowerdir=" + lower + ",upperdir=" + upper + ",workdir=" + work
	// Without redirect_dir, a node cannot rename a directory of the host. A user namespace does not permit that option.
	err := unix.Mount("overlay", target, "overlay", 0, options+",redirect_dir=on")
	if err != nil {
		err = unix.Mount("overlay", target, "overlay", 0, options)
	}
	if errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("cannot mount the node's overlay on %s: %s must be on a file system that can hold "+
			"the upper layer of an overlay (tmpfs, ext4, xfs; inside a container mount a tmpfs there): %w", lower, BaseDir, err)
	}
	if err != nil {
		return fmt.Errorf("cannot mount the node's overlay on %s: %w", lower, err)
	}
	return nil
}

func isMountPoint(dir string) bool {
	var here, above unix.Stat_t
	if unix.Lstat(dir, &here) != nil || unix.Lstat("/", &above) != nil {
		return false
	}
	return here.Mode&unix.S_IFMT == unix.S_IFDIR && here.Dev != above.Dev
}

// mountSystem creates the mounts and devices that the kernel and the initramfs provide on a real host.
func mountSystem(root string) error {
	const safe = unix.MS_NOSUID | unix.MS_NODEV
	mounts := []struct {
		target, fs string
		flags      uintptr
		data       string
	}{
		{"/proc", "proc", safe | unix.MS_NOEXEC, ""},
		{"/sys", "sysfs", safe | unix.MS_NOEXEC, ""},
		{"/run", "tmpfs", safe, "mode=755"},
		{"/tmp", "tmpfs", safe, "mode=1777"},
		{"/dev", "tmpfs", unix.MS_NOSUID, "mode=755"},
		{"/dev/pts", "devpts", unix.MS_NOSUID | unix.MS_NOEXEC, "newinstance,ptmxmode=0666,mode=0620"},
		{"/dev/shm", "tmpfs", safe, "mode=1777"},
	}
	for _, m := range mounts {
		target := filepath.Join(root, m.target)
		if err := os.MkdirAll(target, 0o755); err != nil {
			return err
		}
		if err := unix.Mount(m.fs, target, m.fs, m.flags, m.data); err != nil {
			return fmt.Errorf("cannot mount %s: %w", m.target, err)
		}
	}
	if err := makeDevices(filepath.Join(root, "dev")); err != nil {
		return err
	}
	// Agents rely on these directories, which systemd-tmpfiles normally creates at boot.
	for name, mode := range map[string]os.FileMode{"run/lock": 0o777 | os.ModeSticky, "run/resource-agents": 0o755 | os.ModeSticky} {
		dir := filepath.Join(root, name)
		if err := errors.Join(os.Mkdir(dir, 0o755), os.Chmod(dir, mode)); err != nil {
			return err
		}
	}
	// Agents write to sysrq-trigger to self-fence. Mask the file, so that a node cannot reboot the host.
	trigger := filepath.Join(root, "proc/sysrq-trigger")
	if err := unix.Mount(filepath.Join(root, "dev/null"), trigger, "", unix.MS_BIND, ""); err != nil && !errors.Is(err, unix.ENOENT) {
		return err
	}
	return mountCgroup(filepath.Join(root, "sys/fs/cgroup"))
}

// mountCgroup mounts the node's cgroup v2 subtree at target. If the host has no cgroup v2, the directory stays empty.
func mountCgroup(target string) error {
	if cgroupRoot() == "" || !exists(target) {
		return nil
	}
	if err := unix.Mount("cgroup2", target, "cgroup2", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("cannot mount the node's cgroups: %w", err)
	}
	return nil
}

func makeDevices(dev string) error {
	devices := []struct {
		name         string
		major, minor uint32
	}{{"null", 1, 3}, {"zero", 1, 5}, {"full", 1, 7}, {"random", 1, 8}, {"urandom", 1, 9}, {"tty", 5, 0}}
	for _, d := range devices {
		name := filepath.Join(dev, d.name)
		if err := unix.Mknod(name, unix.S_IFCHR|0o666, int(unix.Mkdev(d.major, d.minor))); err != nil {
			return fmt.Errorf("cannot create /dev/%s: %w", d.name, err)
		}
		if err := os.Chmod(name, 0o666); err != nil { // Mknod applied the umask
			return err
		}
	}
	links := map[string]string{
		"ptmx": "pts/ptmx", "fd": "/proc/self/fd", "stdin": "/proc/self/fd/0",
		"stdout": "/proc/self/fd/1", "stderr": "/proc/self/fd/2",
	}
	for name, target := range links {
		if err := os.Symlink(target, filepath.Join(dev, name)); err != nil {
			return err
		}
	}
	return nil
}

// pivot makes root the root directory and unmounts the old root.
func pivot(root string) error {
	if err := os.Chdir(root); err != nil {
		return err
	}
	// With identical arguments, pivot_root(2) stacks the old root on top of the new one until it is unmounted.
	if err := unix.PivotRoot(".", "."); err != nil {
		return fmt.Errorf("cannot change the root directory: %w", err)
	}
	if err := unix.Unmount(".", unix.MNT_DETACH); err != nil {
		return err
	}
	return os.Chdir("/")
}

// stateDisk is the mount point of the state disk in a node. Its subdirectories are bind-mounted on stateDirs.
const stateDisk = "/run/gpcs-sandbox-state"

// stateDirs maps the directories of the state disk to their paths in a node.
func (o Options) stateDirs() map[string]string {
	dirs := map[string]string{"pacemaker": "/var/lib/pacemaker", "gpcs": "/var/lib/gpcs"}
	maps.Copy(dirs, o.StateMounts)
	return dirs
}

// StatePath returns the host path of a node's state disk, whether or not the node is running. Files written there
// reduce the node's free space.
func (s *Sandbox) StatePath(node string) string { return filepath.Join(s.dir, node, "state") }

// makeStateDisk creates a node's state disk, a small tmpfs that exists until the sandbox is removed.
func (s *Sandbox) makeStateDisk(node string) error {
	dir := s.StatePath(node)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, fmt.Sprintf("size=%d,mode=755", s.conf.StateDisk)); err != nil {
		return fmt.Errorf("cannot create the state disk of %s: %w", node, err)
	}
	for name := range s.conf.stateDirs() {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			return err
		}
	}
	return nil
}

func removeStateDisks(dir string) error {
	disks, err := filepath.Glob(filepath.Join(dir, "*", "state"))
	images, _ := filepath.Glob(filepath.Join(dir, "*", imageDir)) // it fails only if the first pattern does
	for _, disk := range append(disks, images...) {
		if e := unix.Unmount(disk, unix.MNT_DETACH); e != nil && !errors.Is(e, unix.EINVAL) { // EINVAL: not mounted
			err = errors.Join(err, fmt.Errorf("cannot unmount %s: %w", disk, e))
		}
	}
	return err
}

// bindStateDisk bind-mounts the state disk into the node's file system at root.
func bindStateDisk(b childConfig, root string) error {
	if b.StateDisk == 0 {
		return nil
	}
	target := filepath.Join(root, stateDisk)
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	return unix.Mount(filepath.Join(b.Dir, b.Node, "state"), target, "", unix.MS_BIND, "")
}

// mountState bind-mounts the directories of the state disk on stateDirs. It must run inside the node, after
// provision.
func mountState(b childConfig) error {
	if b.StateDisk == 0 {
		return nil
	}
	for name, path := range b.stateDirs() {
		if err := os.MkdirAll(path, 0o755); err != nil {
			return err
		}
		if err := unix.Mount(filepath.Join(stateDisk, name), path, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("cannot mount %s: %w", path, err)
		}
	}
	return nil
}
