package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// Reserve is a directory of spare files, with which small files can still be replaced once their tmpfs is full. Freed space would not
// do, because the program that has filled the file system takes it at once. Several processes can share a Reserve.
type Reserve string

// spareFiles is the number of files that can be created without free space. A replaced file becomes a spare.
const spareFiles = 32

// Write is like the function Write with the mode 0600. Without free space, data must fit into one block, and is not synced.
func (r Reserve) Write(name string, data []byte) error {
	err := Write(name, data, 0o600)
	if err == nil {
		_ = r.withLock(r.refill) // the next write tries again
	} else if errors.Is(err, unix.ENOSPC) && r.withLock(func() error { return r.writeSpare(name, data) }) == nil {
		return nil
	}
	return err
}

func (r Reserve) withLock(do func() error) error {
	if err := os.MkdirAll(string(r), 0o700); err != nil {
		return err
	}
	dir, err := os.Open(string(r))
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil {
		return err
	}
	return do()
}

func (r Reserve) spare(index int) string { return filepath.Join(string(r), strconv.Itoa(index)) }

// count returns the number of spares. They are numbered from 0, and the last one is used first.
func (r Reserve) count() int {
	entries, _ := os.ReadDir(string(r)) // a write then fails
	return len(entries)
}

func (r Reserve) refill() error {
	for index := r.count(); index < spareFiles; index++ {
		if err := os.WriteFile(r.spare(index), []byte("\n"), 0o600); err != nil {
			return errors.Join(err, os.Remove(r.spare(index)))
		}
	}
	return nil
}

func (r Reserve) writeSpare(name string, data []byte) error {
	spare := r.spare(r.count() - 1)
	file, err := os.OpenFile(spare, os.O_WRONLY, 0) // O_TRUNC would free its block
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Truncate(int64(len(data))), file.Close()); err != nil {
		return err
	}
	err = unix.Renameat2(unix.AT_FDCWD, spare, unix.AT_FDCWD, name, unix.RENAME_EXCHANGE)
	if errors.Is(err, fs.ErrNotExist) {
		return os.Rename(spare, name)
	}
	return err
}
