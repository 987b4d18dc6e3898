package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// readerACL is "user::rw-,user:0:r--,group::---,mask::r--,other::---" in the kernel's format.
const readerACL = "\x02\x00\x00\x00" + "\x01\x00\x06\x00\xff\xff\xff\xff" + "\x02\x00\x04\x00\x00\x00\x00\x00" +
	"\x04\x00\x00\x00\xff\xff\xff\xff" + "\x10\x00\x04\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"

func TestRewrite_KeepsModeAndACL(t *testing.T) {
	for _, tt := range []struct{ name, path, attribute, want string }{
		{"own ACL", "file", aclAttribute, readerACL},
		{"default ACL of the directory", ".", "system.posix_acl_default", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			name := filepath.Join(dir, "file")
			err := errors.Join(Write(name, []byte("old"), 0o640), unix.Setxattr(filepath.Join(dir, tt.path), tt.attribute, []byte(readerACL), 0))
			if errors.Is(err, unix.ENOTSUP) {
				t.Skip("the file system has no ACLs")
			}
			if err := errors.Join(err, Rewrite(name, []byte("new"), 0o644)); err != nil {
				t.Fatal(err)
			}
			acl := make([]byte, 256)
			size, _ := unix.Getxattr(name, aclAttribute, acl) // -1 without an ACL
			if got := string(acl[:max(size, 0)]); got != tt.want {
				t.Errorf("the ACL is %q, want %q", got, tt.want)
			}
			if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o640 {
				t.Errorf("Stat() = %v, %v, want the mode 0640", info, err)
			}
		})
	}
}

func TestRewrite_FollowsLink(t *testing.T) {
	dir := t.TempDir()
	link, target := filepath.Join(dir, "link"), filepath.Join(dir, "target")
	if err := errors.Join(Write(target, []byte("old"), 0o600), os.Symlink(target, link), Rewrite(link, []byte("new"), 0o644)); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(target); string(got) != "new" {
		t.Errorf("the link's target has %q, %v, want the new content", got, err)
	}
}
