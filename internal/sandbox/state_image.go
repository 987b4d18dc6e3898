package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

const (
	imageDir = "state-image"

	// imageOptions keep ext4 from flushing what no program has asked it to flush. Like XFS, it then does not write a
	// file's data when the file is renamed.
	imageOptions = "noauto_da_alloc,commit=300"

	// shutdownRequest is EXT4_IOC_SHUTDOWN, and shutdownNoFlush is EXT4_GOING_FLAGS_NOLOGFLUSH.
	shutdownRequest = 0x8004587d
	shutdownNoFlush = 2

	loopMajor = 7

	// releaseTimeout is how long an unmounted file system may remain in use.
	releaseTimeout = 30 * time.Second
)

// CheckStateImages returns an error if this host lacks a prerequisite of UseStateImage.
func CheckStateImages() error {
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		return err
	}
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer control.Close()
	number, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
	if err != nil {
		return fmt.Errorf("find a free loop device: %w", err)
	}
	_, err = os.Stat(fmt.Sprint("/dev/loop", number))
	return err
}

// StateImagePath returns the host path of the image of a node's state disk. Down unmounts the image's directory.
func (s *Sandbox) StateImagePath(node string) string {
	return filepath.Join(s.dir, node, imageDir, "image")
}

// UseStateImage moves the state disk of a node that is off to an ext4 image on a loop device. From then on, the node
// loses its unflushed writes to that disk whenever it loses power. The image is in memory, unless the caller has
// provided a file at StateImagePath.
func (s *Sandbox) UseStateImage(node string) error {
	if state, err := s.State(node); err != nil || state != Off || s.conf.StateDisk == 0 {
		return errors.Join(fmt.Errorf("%s must be off and have a state disk", node), err)
	}
	image := s.StateImagePath(node)
	if !exists(image) {
		if err := createImage(image, s.conf.StateDisk); err != nil {
			return fmt.Errorf("create the disk image of %s: %w", node, err)
		}
	}
	const script = `mkfs.ext4 -q -F -m 0 -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 -d "$2" "$1" &&
		umount --lazy "$2" && mount -o loop,noatime,` + imageOptions + ` "$1" "$2"`
	if out, err := exec.Command("sh", "-c", script, "sh", image, s.StatePath(node)).CombinedOutput(); err != nil {
		return fmt.Errorf("mount the disk image of %s: %w: %s", node, err, out)
	}
	return nil
}

func createImage(name string, size int64) error {
	dir := filepath.Dir(name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=700"); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(name, nil, 0o600), os.Truncate(name, size))
}

// WithStateDisk calls f with a node's StatePath, and keeps the disk mounted meanwhile. A power loss briefly unmounts an
// image, so a write without this protection could go to the host's disk. f must not boot or kill a node.
func (s *Sandbox) WithStateDisk(node string, f func(dir string) error) error {
	unlock, err := s.lockFile(filepath.Join(node, "state.lock"))
	if err != nil {
		return err
	}
	defer unlock()
	if !isMountRoot(s.StatePath(node)) {
		return fmt.Errorf("the state disk of %s is not mounted", node)
	}
	return f(s.StatePath(node))
}

func isMountRoot(dir string) bool {
	var here, above unix.Stat_t
	return unix.Lstat(dir, &here) == nil && unix.Lstat(filepath.Dir(dir), &above) == nil && here.Dev != above.Dev
}

// dirtyMarker returns the file that exists from the boot of a node with an image until its writes are dropped.
func (s *Sandbox) dirtyMarker(node string) string { return filepath.Join(s.dir, node, "state.dirty") }

// prepareStateImage runs before a boot. A node that has reset itself loses its unflushed writes only now.
func (s *Sandbox) prepareStateImage(node string) error {
	if !exists(s.StateImagePath(node)) {
		return nil
	}
	if err := s.dropUnflushedWrites(node); err != nil {
		return err
	}
	return os.WriteFile(s.dirtyMarker(node), nil, 0o600)
}

// dropUnflushedWrites shuts down the file system on a node's image without a flush, and mounts it again. The node must
// be off. Its exit has flushed nothing, because the host still has the file system mounted.
func (s *Sandbox) dropUnflushedWrites(node string) error {
	if !exists(s.dirtyMarker(node)) {
		return nil
	}
	err := s.WithStateDisk(node, func(dir string) error {
		device, err := shutDownImage(dir, s.StateImagePath(node))
		if err != nil {
			return err
		}
		defer device.Close() // a loop device detaches itself once it is neither open nor mounted
		return remount(device.Name(), dir)
	})
	if err != nil {
		return fmt.Errorf("drop the unflushed writes of %s: %w", node, err)
	}
	return os.Remove(s.dirtyMarker(node))
}

// shutDownImage shuts down the file system at dir, which must be on the given image. It returns the open loop device.
func shutDownImage(dir, image string) (*os.File, error) {
	root, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	// WARNING: on any other file system, the request takes a disk of the host offline. The check and the request must
	// use the same descriptor.
	device, err := openLoopDevice(root, image)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlSetPointerInt(int(root.Fd()), shutdownRequest, shutdownNoFlush); err != nil {
		return nil, errors.Join(fmt.Errorf("shut down %s: %w", dir, err), device.Close())
	}
	return device, nil
}

// openLoopDevice opens the device that holds an open file. It fails unless that is a loop device whose backing file is
// image. It compares device and inode numbers, because a path can name different files over time.
func openLoopDevice(file *os.File, image string) (*os.File, error) {
	var held, backing, special unix.Stat_t
	if err := errors.Join(unix.Fstat(int(file.Fd()), &held), unix.Lstat(image, &backing)); err != nil {
		return nil, fmt.Errorf("compare %s with %s: %w", file.Name(), image, err)
	}
	if unix.Major(held.Dev) != loopMajor {
		return nil, fmt.Errorf("%s is not on a loop device", file.Name())
	}
	link, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", loopMajor, unix.Minor(held.Dev)))
	if err != nil {
		return nil, err
	}
	device, err := os.Open(filepath.Join("/dev", filepath.Base(link)))
	if err != nil {
		return nil, err
	}
	status, err := unix.IoctlLoopGetStatus64(int(device.Fd()))
	err = errors.Join(err, unix.Fstat(int(device.Fd()), &special))
	if err != nil || special.Rdev != held.Dev || status.Device != backing.Dev || status.Inode != backing.Ino {
		return nil, errors.Join(fmt.Errorf("%s is not on the image %s", file.Name(), image), err, device.Close())
	}
	return device, nil
}

// remount unmounts a device, waits until the kernel has discarded its cache, and mounts it again.
func remount(device, dir string) error {
	if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
		return fmt.Errorf("unmount %s: %w", dir, err)
	}
	// Each mount namespace that was created later has a copy of the mount. Removing the mount point detaches those.
	if err := errors.Join(os.Remove(dir), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	for deadline := time.Now().Add(releaseTimeout); ; time.Sleep(5 * time.Millisecond) {
		exclusive, err := os.OpenFile(device, os.O_RDONLY|unix.O_EXCL, 0) // fails while the old file system exists
		if err == nil {
			exclusive.Close()
			err = unix.Mount(device, dir, "ext4", unix.MS_NOATIME, imageOptions)
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, unix.EBUSY) || time.Now().After(deadline) {
			return fmt.Errorf("mount %s again: %w", dir, err)
		}
	}
}
