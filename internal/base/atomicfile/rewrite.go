package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

const aclAttribute = "system.posix_acl_access"

// Rewrite is like Write for a file that the administrator has set up. It follows a symbolic link, and keeps the mode,
// the ACL, and as much of the owner and the group as the caller may set. mode applies only to a new file.
func Rewrite(name string, data []byte, mode os.FileMode) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // a device or a pipe must not be replaced
		return os.WriteFile(name, data, mode)
	}
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		name = resolved
	}
	return WriteLike(name, data, name, mode)
}

// WriteLike is like Write, but gives the file the access of the file model. mode applies if model does not exist.
func WriteLike(name string, data []byte, model string, mode os.FileMode) error {
	info, err := os.Stat(model)
	if errors.Is(err, fs.ErrNotExist) {
		return Write(name, data, mode)
	} else if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return write(name, data, func(tmp *os.File) error {
		// After an error, the file has the caller's own group or user.
		_ = tmp.Chown(-1, int(owner.Gid))
		_ = tmp.Chown(int(owner.Uid), -1)
		if err := copyACL(model, tmp); err != nil {
			return err
		}
		return tmp.Chmod(info.Mode().Perm())
	})
}

// copyACL also removes an ACL that to has inherited from its directory.
func copyACL(from string, to *os.File) error {
	const maxAttributeSize = 64 << 10
	isAbsent := func(err error) bool { return errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) }
	acl := make([]byte, maxAttributeSize)
	size, err := unix.Getxattr(from, aclAttribute, acl)
	if err == nil {
		return unix.Fsetxattr(int(to.Fd()), aclAttribute, acl[:size], 0)
	} else if !isAbsent(err) {
		return err
	}
	if err := unix.Fremovexattr(int(to.Fd()), aclAttribute); !isAbsent(err) {
		return err
	}
	return nil
}
