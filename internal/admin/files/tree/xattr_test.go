package tree

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// readableBy returns the attribute that "setfacl -m u:UID:r" gives a file with the mode 0600.
func readableBy(uid uint32) []byte {
	value, _ := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian,
		[]aclEntry{{1, 6, ^uint32(0)}, {2, 4, uid}, {4, 0, ^uint32(0)}, {16, 4, ^uint32(0)}, {32, 0, ^uint32(0)}})
	return value
}

// bindService is the attribute that "setcap cap_net_bind_service=ep" writes.
var bindService, _ = hex.DecodeString("0100000200040000000000000000000000000000")

func setAttribute(t *testing.T, tree *Tree, name, attribute string, value []byte) {
	t.Helper()
	err := unix.Setxattr(tree.Base.Join(name), attribute, value, 0)
	if errors.Is(err, unix.ENOTSUP) || errors.Is(err, unix.EPERM) {
		t.Skipf("cannot set %s here: %v", attribute, err)
	}
	must(t, err)
}

func wantAttribute(t *testing.T, tree *Tree, name, attribute string, want []byte) {
	t.Helper()
	got, err := readSized(func(value []byte) (int, error) { return unix.Getxattr(tree.Base.Join(name), attribute, value) })
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s of %s = %x, %v, want %x", attribute, name, got, err, want)
	}
}

func TestInstall_CopiesAndRestoresGrants(t *testing.T) {
	const file, dir = site + "/a", site + "/d"
	source, target := newTree(t, content{file: "new", dir: "/"}), newTree(t, content{file: "old", dir: "/"})
	setAttribute(t, source, file, aclAttribute, readableBy(1))
	setAttribute(t, source, file, capabilityAttribute, bindService)
	setAttribute(t, source, site, defaultACLAttribute, readableBy(1))
	setAttribute(t, target, file, aclAttribute, readableBy(54321))
	setAttribute(t, target, file, "user.note", []byte("kept"))
	setAttribute(t, target, dir, aclAttribute, readableBy(2))
	setAttribute(t, target, dir, defaultACLAttribute, readableBy(2))
	must(t, os.Chmod(target.Base.Join(dir), 0o740))
	before := manifestOf(t, target)

	copyAll(t, source, target, "1")
	wantAttribute(t, target, file, aclAttribute, readableBy(1))
	wantAttribute(t, target, file, capabilityAttribute, bindService)
	wantAttribute(t, target, file, "user.note", []byte("kept"))
	wantAttribute(t, target, site, defaultACLAttribute, readableBy(1))
	wantAttribute(t, target, dir, aclAttribute, nil)
	wantAttribute(t, target, dir, defaultACLAttribute, nil)
	if changes := files.Changes(manifestOf(t, source), manifestOf(t, target)); changes != nil {
		t.Errorf("after the copy, the changes are %q, want none", files.DescribeAll(changes))
	}

	_, err := target.Restore("1", "2", pass)
	must(t, err)
	wantAttribute(t, target, file, aclAttribute, readableBy(54321))
	if changes := files.Changes(before, manifestOf(t, target)); changes != nil {
		t.Errorf("after the restoration, the changes are %q, want none", files.DescribeAll(changes))
	}
}

func TestInstall_NewFilesInheritNoACL(t *testing.T) {
	source, target := newTree(t, content{site + "/a": "1", site + "/d/b": "2"}), newTree(t, nil)
	setAttribute(t, source, site, defaultACLAttribute, readableBy(1))
	setAttribute(t, target, site, defaultACLAttribute, readableBy(1))
	copyAll(t, source, target, "1")
	for _, name := range []string{"/a", "/d", "/d/b"} {
		wantAttribute(t, target, site+name, aclAttribute, nil)
	}
	wantAttribute(t, target, site+"/d", defaultACLAttribute, nil)
}

func TestChanges_RemovalOfGrantsNeedsConsent(t *testing.T) {
	const file = site + "/a"
	for attribute, c := range map[string]struct {
		value []byte
		want  string
	}{
		aclAttribute:        {readableBy(54321), "the ACL group::---,user:54321:r--"},
		capabilityAttribute: {bindService, "the capabilities cap_net_bind_service=ep"},
	} {
		for _, text := range []string{"1", "2"} {
			with, without := newTree(t, content{file: "1"}), newTree(t, content{file: text})
			setAttribute(t, with, file, attribute, c.value)
			for _, tree := range []*Tree{with, without} { // neither file is newer
				must(t, unix.Utimes(tree.Base.Join(file), make([]unix.Timeval, 2)))
			}
			removal := files.Changes(manifestOf(t, without), manifestOf(t, with))
			if got := files.DescribeAll(removal); !slices.ContainsFunc(removal, files.NeedsConsent) || !strings.Contains(got, c.want) {
				t.Errorf("the removal is %q, want one that needs consent and names %q", got, c.want)
			}
			if addition := files.Changes(manifestOf(t, with), manifestOf(t, without)); len(addition) != 1 || files.NeedsConsent(addition[0]) {
				t.Errorf("the addition is %q, want one change that needs no consent", files.DescribeAll(addition))
			}
		}
	}
}

func TestObstacles_NameUnknownAccountInACL(t *testing.T) {
	tree := newTree(t, nil)
	tree.IsUnprivileged = true
	e := &api.FileEntry{Path: site + "/a", Kind: api.KindFile, ACL: "group::---,group:no-such-group:r--"}
	if got := tree.Obstacles([]api.FileChange{{Path: e.Path, New: e}}); len(got) != 1 || !strings.Contains(got[0], "no group named 'no-such-group'") {
		t.Errorf("Obstacles = %q, want the unknown group", got)
	}
}

func TestInstall_DoesNotWidenModeThatIsNotCompared(t *testing.T) {
	const file = site + "/a"
	for _, c := range []struct{ source, target os.FileMode }{{0o644, 0o600}, {0o600, 0o644}} {
		source, target := newTree(t, content{file: "new"}), newTree(t, content{file: "old"})
		source.IsUnprivileged, target.IsUnprivileged = true, true
		must(t, errors.Join(os.Chmod(source.Base.Join(file), c.source), os.Chmod(target.Base.Join(file), c.target)))
		copyAll(t, source, target, "1")
		info, err := os.Stat(target.Base.Join(file))
		must(t, err)
		if info.Mode() != 0o600 {
			t.Errorf("a copy from %v to %v has the mode %v, want 0600", c.source, c.target, info.Mode())
		}
	}
}
