package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const aclAttribute = "system.posix_acl_access"

// Rewrite is like Write for a file whose access the administrator has set up. It keeps the mode and the ACL, and the group if the
// caller may set that. A new file gets the mode 0600.
func Rewrite(name string, data []byte) error {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return Write(name, data, 0o600)
	} else if err != nil {
		return err
	}
	return write(name, data, func(tmp *os.File) error {
		_ = tmp.Chown(-1, int(info.Sys().(*syscall.Stat_t).Gid)) // otherwise the file has the caller's own group
		if err := copyACL(name, tmp); err != nil {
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
