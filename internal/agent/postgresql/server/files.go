package server

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"gpcs/internal/base/atomicfile"
)

// listDir returns no names if the directory is unreadable.
func listDir(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

func removeIfExists(name string) error {
	if err := os.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// fileSize returns 0 for a file that is missing.
func fileSize(name string) int64 {
	if info, err := os.Stat(name); err == nil {
		return info.Size()
	}
	return 0
}

const stampFormat = "20060102T150405Z"

// sibling returns a new name next to a directory, such as main.replaced-20270101T120000Z.
func sibling(dir, kind string) string {
	name := dir + "." + kind + "-" + time.Now().UTC().Format(stampFormat)
	for exists(name) {
		name += "+"
	}
	return name
}

func copyFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

func modified(name string) time.Time {
	if info, err := os.Stat(name); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// editFile replaces a file if edit changes its text. It keeps the file's mode, and follows a symbolic link.
func editFile(name string, edit func(string) string) (changed bool, err error) {
	old, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	text := edit(string(old))
	if text == string(old) {
		return false, nil
	}
	var cause syscall.Errno
	err = atomicfile.Rewrite(name, []byte(text), 0o600)
	if errors.As(err, &cause) { // the temporary name would change the status
		err = &fs.PathError{Op: "write", Path: name, Err: cause}
	}
	return true, err
}

// mayBeOpen reports whether another program may still be writing a file. A periodic edit waits, or it could drop the
// rest.
func mayBeOpen(name string) bool { return time.Since(modified(name)).Abs() < time.Second }
