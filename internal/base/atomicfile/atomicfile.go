// Package atomicfile replaces files so that a crash or a full disk leaves either the old or the new content, never a
// partial file. It writes a temporary file in the same directory, syncs it, renames it over the target, and then syncs
// the directory.
package atomicfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Write atomically replaces the named file with data and sets its mode. It creates missing directories with mode 0755.
// If writing fails, the old file is unchanged.
func Write(name string, data []byte, mode os.FileMode) error {
	return write(name, data, func(tmp *os.File) error { return tmp.Chmod(mode) })
}

func write(name string, data []byte, setAccess func(tmp *os.File) error) error {
	dir := filepath.Dir(name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	tmp, err := os.CreateTemp(dir, "."+filepath.Base(name)+".*")
	if err != nil {
		return err
	}
	if err := writeAndClose(tmp, data, setAccess); err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", name, err), os.Remove(tmp.Name()))
	}
	if err := os.Rename(tmp.Name(), name); err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}
	return SyncDir(dir)
}

func writeAndClose(tmp *os.File, data []byte, setAccess func(*os.File) error) error {
	_, err := tmp.Write(data)
	if err == nil {
		err = setAccess(tmp)
	}
	if err == nil {
		err = tmp.Sync()
	}
	return errors.Join(err, tmp.Close())
}

// SyncDir flushes a directory to disk, which makes the creation or removal of its files durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
