package failover

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const fillerFile = "filler"

// FillDisk takes all free space of a node's state disk. The disk is still full after a power loss.
func (c *Cluster) FillDisk(node string) error {
	return c.WithStateDisk(node, func(dir string) error {
		file, err := os.OpenFile(filepath.Join(dir, fillerFile), os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		defer file.Close()
		for size, step := int64(0), int64(64<<20); step >= 4096; {
			switch err := unix.Fallocate(int(file.Fd()), 0, size, step); {
			case err == nil:
				size += step
			case errors.Is(err, unix.ENOSPC):
				step /= 2
			case !errors.Is(err, unix.EINTR):
				return err
			}
		}
		return file.Sync()
	})
}

// FreeDisk undoes FillDisk.
func (c *Cluster) FreeDisk(node string) error {
	return c.WithStateDisk(node, func(dir string) error {
		return errors.Join(os.RemoveAll(filepath.Join(dir, fillerFile)), Flush(dir))
	})
}

// Flush makes one file, or the entries of one directory, survive a power loss.
func Flush(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
