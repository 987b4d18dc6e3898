package server

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/atomicfile"
)

// clone duplicates a file, a symbolic link or a directory tree. It uses hard links if it can, because logs can be
// large. The caller must sync the parent of to.
func clone(from, to string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	mode := info.Mode().Perm()
	switch {
	case info.IsDir():
		mode |= 0o700
		err = cloneDir(from, to)
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case !info.Mode().IsRegular() || os.Link(from, to) == nil:
		return nil
	default:
		if int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
			mode = 0o600 // PostgreSQL accepts a key that its group can read only if root owns it
		}
		err = copyFile(from, to)
	}
	if err != nil {
		return err
	}
	copyAttributes(from, to)
	return os.Chmod(to, mode)
}

// isCloned reports whether to has every file and link of from, with the same content. Like clone, it skips files that
// the owner may not read.
func isCloned(from, to string) bool {
	return filepath.WalkDir(from, func(name string, e fs.DirEntry, err error) error {
		if isForbidden(name) {
			return nil
		}
		if err == nil && !e.IsDir() && !hasSameContent(name, to+strings.TrimPrefix(name, from)) {
			return errors.New("the files differ")
		}
		return err
	}) == nil
}

func hasSameContent(a, b string) bool {
	x, errA := os.Lstat(a)
	y, errB := os.Lstat(b)
	if errA != nil || errB != nil {
		return false
	}
	if x.Mode().Type() != y.Mode().Type() || x.Size() != y.Size() {
		return false
	}
	if os.SameFile(x, y) {
		return true
	}
	read := os.Readlink
	if x.Mode().IsRegular() {
		read = fileDigest
	}
	contentA, errA := read(a)
	contentB, errB := read(b)
	return errA == nil && errB == nil && contentA == contentB
}

func fileDigest(name string) (string, error) {
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return string(hash.Sum(nil)), err
}

// cloneSize returns the space that a clone needs in the directory dir.
func cloneSize(from, dir string) (size int64) {
	var target, file unix.Stat_t
	_ = unix.Stat(dir, &target)                                                  // after an error, all files count
	_ = filepath.WalkDir(from, func(name string, _ fs.DirEntry, _ error) error { // unreadable files are not cloned
		if unix.Lstat(name, &file) == nil && file.Dev != target.Dev {
			size += file.Size
		}
		return nil
	})
	return size
}

func cloneDir(from, to string) error {
	entries, err := os.ReadDir(from)
	err = errors.Join(err, os.MkdirAll(to, 0o700))
	if err != nil {
		return err
	}
	for _, entry := range entries {
		// The server cannot have used a file that it may not read.
		if name := filepath.Join(from, entry.Name()); !isForbidden(name) {
			err = errors.Join(err, clone(name, filepath.Join(to, entry.Name())))
		}
	}
	return errors.Join(err, atomicfile.SyncDir(to))
}

func isForbidden(name string) bool {
	return errors.Is(unix.Faccessat(unix.AT_FDCWD, name, unix.R_OK, unix.AT_EACCESS), unix.EACCES)
}

// copyAttributes copies the extended attributes, which hold the SELinux label and the ACLs. If the file system or the
// policy refuses one, the file keeps what it has inherited.
func copyAttributes(from, to string) {
	const largest = 64 << 10
	buffer := make([]byte, largest)
	size, err := unix.Llistxattr(from, buffer)
	if err != nil {
		return
	}
	for name := range strings.SplitSeq(string(buffer[:size]), "\x00") {
		if size, err := unix.Lgetxattr(from, name, buffer); err == nil {
			_ = unix.Lsetxattr(to, name, buffer[:size], 0)
		}
	}
}
