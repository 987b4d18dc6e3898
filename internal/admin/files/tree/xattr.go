package tree

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/api"
)

// This file reads and writes the extended attributes of open files.

const (
	labelAttribute      = "security.selinux"
	capabilityAttribute = "security.capability"
	aclAttribute        = "system.posix_acl_access"
	defaultACLAttribute = "system.posix_acl_default"
)

func isAbsent(err error) bool { return errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) }

// readSized calls get, which is getxattr(2) or listxattr(2), first for the size. The result is nil if there is no value.
func readSized(get func(value []byte) (int, error)) (value []byte, err error) {
	size, err := get(nil)
	if err == nil && size > 0 {
		value = make([]byte, size)
		size, err = get(value)
	}
	if isAbsent(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return value[:size], nil
}

func readAttribute(f *os.File, name string) ([]byte, error) {
	return readSized(func(value []byte) (int, error) { return unix.Fgetxattr(int(f.Fd()), name, value) })
}

// readLabel returns the SELinux label, or "" without SELinux.
func readLabel(f *os.File) string {
	label, _ := readAttribute(f, labelAttribute)
	return strings.TrimRight(string(label), "\x00")
}

// readGrants returns the ACLs and capabilities of a file or directory.
func (t *Tree) readGrants(f *os.File, kind api.FileKind) (g api.FileGrants, err error) {
	value, err := readAttribute(f, aclAttribute)
	if err != nil {
		return g, err
	}
	g.ACL = t.formatACL(value, false)
	if kind == api.KindDirectory {
		value, err = readAttribute(f, defaultACLAttribute)
		g.DefaultACL = t.formatACL(value, true)
	} else if !t.IsUnprivileged { // only root can set them
		value, err = readAttribute(f, capabilityAttribute)
		g.Capabilities = hex.EncodeToString(value)
	}
	return g, err
}

// writeGrants gives a file or directory exactly the ACLs and capabilities of e. It also removes the ACLs that a new file has inherited.
// It must follow a change of the owner, which clears capabilities.
func (t *Tree) writeGrants(f *os.File, e *api.FileEntry) error {
	fd := int(f.Fd())
	acl, defaultACL, err := t.encodeACLs(e)
	if err != nil {
		return err
	}
	// An ACL that has only the entries of the mode removes the present one and sets the mode, in one step.
	if err := unix.Fsetxattr(fd, aclAttribute, acl, 0); err != nil && (e.ACL != "" || !isAbsent(err)) {
		return fmt.Errorf("set the ACL: %w", err)
	}
	if e.Kind == api.KindDirectory { // an ACL without entries removes the present one
		if err := unix.Fsetxattr(fd, defaultACLAttribute, defaultACL, 0); err != nil && (e.DefaultACL != "" || !isAbsent(err)) {
			return fmt.Errorf("set the default ACL: %w", err)
		}
	}
	if e.Capabilities != "" {
		value, err := hex.DecodeString(e.Capabilities)
		if err == nil {
			err = unix.Fsetxattr(fd, capabilityAttribute, value, 0)
		}
		if err != nil {
			return fmt.Errorf("set the capabilities: %w", err)
		}
	}
	return nil
}

// keepUserAttributes gives a new file the attributes in the namespace "user" of the file that it will replace, as an edit would.
func (t *Tree) keepUserAttributes(f *os.File, name string) error {
	old, _, err := t.open(name)
	if err != nil {
		return nil // there is no such file, or a later check reports the change
	}
	defer old.Close()
	names, err := readSized(func(value []byte) (int, error) { return unix.Flistxattr(int(old.Fd()), value) })
	for attribute := range strings.SplitSeq(string(names), "\x00") {
		if err == nil && strings.HasPrefix(attribute, "user.") {
			var value []byte
			if value, err = readAttribute(old, attribute); err == nil {
				err = unix.Fsetxattr(int(f.Fd()), attribute, value, 0)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("keep the extended attributes: %w", err)
	}
	return nil
}

// aclEntry is struct posix_acl_xattr_entry. An attribute consists of aclVersion and the entries, sorted by tag and ID.
type aclEntry struct {
	Tag, Permissions uint16
	ID               uint32
}

// Constants from linux/posix_acl.h and linux/posix_acl_xattr.h.
const (
	aclVersion uint32 = 2

	tagOwner, tagUser, tagOwningGroup, tagGroup, tagMask, tagOther uint16 = 1, 2, 4, 8, 16, 32
)

var (
	tagNames = map[uint16]string{tagOwner: "user", tagUser: "user", tagOwningGroup: "group", tagGroup: "group", tagMask: "mask",
		tagOther: "other"}
	unnamedTags     = map[string]uint16{"user": tagOwner, "group": tagOwningGroup, "mask": tagMask, "other": tagOther}
	permissionNames = []string{"---", "--x", "-w-", "-wx", "r--", "r-x", "rw-", "rwx"}
)

// formatACL returns the value of api.FileGrants.ACL or DefaultACL for an attribute.
func (t *Tree) formatACL(value []byte, isDefault bool) string {
	var texts []string
	for data := range slices.Chunk(value[min(len(value), binary.Size(aclVersion)):], binary.Size(aclEntry{})) {
		var e aclEntry
		_, _ = binary.Decode(data, binary.LittleEndian, &e) // the kernel returns whole entries
		name := ""
		switch {
		case e.Tag == tagUser:
			name = t.accounts.userName(e.ID)
		case e.Tag == tagGroup:
			name = t.accounts.groupName(e.ID)
		case e.Tag != tagOwningGroup && !isDefault:
			continue
		}
		texts = append(texts, tagNames[e.Tag]+":"+name+":"+permissionNames[e.Permissions&7])
	}
	slices.Sort(texts) // the order of the IDs differs between nodes
	return strings.Join(texts, ",")
}

// encodeACLs returns the attributes for the ACLs of an entry. It fails for an account that this node does not have.
func (t *Tree) encodeACLs(e *api.FileEntry) (acl, defaultACL []byte, err error) {
	groupBits := aclEntry{Tag: tagMask, Permissions: uint16(e.Mode >> 3 & 7)}
	if e.ACL == "" {
		groupBits.Tag = tagOwningGroup
	}
	acl, err = t.encodeACL(e.ACL, aclEntry{Tag: tagOwner, Permissions: uint16(e.Mode >> 6 & 7)}, groupBits,
		aclEntry{Tag: tagOther, Permissions: uint16(e.Mode & 7)})
	if err == nil {
		defaultACL, err = t.encodeACL(e.DefaultACL)
	}
	return acl, defaultACL, err
}

// encodeACL returns the attribute for the given entries plus the entries in text.
func (t *Tree) encodeACL(text string, entries ...aclEntry) ([]byte, error) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		kind, rest, _ := strings.Cut(part, ":")
		name, permissions, _ := strings.Cut(rest, ":")
		tag, id, bits := unnamedTags[kind], 0, slices.Index(permissionNames, permissions)
		if name != "" && tag == tagOwner {
			tag, id = tagUser, t.accounts.userID(name)
		} else if name != "" && tag == tagOwningGroup {
			tag, id = tagGroup, t.accounts.groupID(name)
		}
		if tag == 0 || bits < 0 {
			return nil, fmt.Errorf("the ACL entry %q is invalid", part)
		} else if id < 0 {
			return nil, fmt.Errorf("this node has no %[1]s named '%[2]s'. Create the %[1]s, or change the ACL", kind, name)
		}
		entries = append(entries, aclEntry{tag, uint16(bits), uint32(id)})
	}
	slices.SortFunc(entries, func(a, b aclEntry) int { return cmp.Or(cmp.Compare(a.Tag, b.Tag), cmp.Compare(a.ID, b.ID)) })
	return binary.Append(binary.LittleEndian.AppendUint32(nil, aclVersion), binary.LittleEndian, entries)
}
