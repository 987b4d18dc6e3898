package auth

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
)

// As in Pacemaker and pcsd, Superuser is the account with unrestricted access, and Group is the group that a user must
// belong to in order to access the cluster.
const (
	Superuser = "hacluster"
	Group     = "haclient"
)

// shadowEntry is one line of shadow(5). Dates are in days since 1970-01-01. An empty field is represented as -1.
type shadowEntry struct {
	hash                       string
	changed, maxAge, expiresOn int
}

// readShadow returns a user's entry, or nil if there is none.
func readShadow(root paths.Root, user string) (*shadowEntry, error) {
	f, err := findLine(root.Join("/etc/shadow"), user)
	if err != nil || f == nil {
		return nil, err
	}
	return parseShadowEntry(f), nil
}

func parseShadowEntry(f []string) *shadowEntry {
	for len(f) < 9 {
		f = append(f, "")
	}
	return &shadowEntry{hash: f[1], changed: parseDays(f[2]), maxAge: parseDays(f[4]), expiresOn: parseDays(f[7])}
}

func parseDays(field string) int {
	n, err := strconv.Atoi(field)
	if err != nil {
		return -1
	}
	return n
}

// Reasons for rejecting an account. They are logged, but never sent to the client.
var (
	errLocked       = errors.New("the account is locked")
	errNoPassword   = errors.New("the account has no password")
	errExpired      = errors.New("the account has expired")
	errPasswordAged = errors.New("the password has expired and must be changed")
	errUnknownUser  = errors.New("no such user")
)

// checkUsable returns an error that says why the account cannot log in at time now, or nil if it can.
func (e *shadowEntry) checkUsable(now time.Time) error {
	today := int(now.Unix() / 86400)
	switch {
	case e.hash == "":
		return errNoPassword
	case e.hash[0] == '!' || e.hash[0] == '*':
		return errLocked
	case e.checkExpiry(now) != nil:
		return errExpired
	case e.changed == 0, e.changed > 0 && e.maxAge >= 0 && e.maxAge < 99999 && today > e.changed+e.maxAge:
		return errPasswordAged
	}
	return nil
}

// checkExpiry returns errExpired if the account, as opposed to its password, has expired.
func (e *shadowEntry) checkExpiry(now time.Time) error {
	if e.expiresOn >= 0 && int(now.Unix()/86400) >= e.expiresOn {
		return errExpired
	}
	return nil
}

// groupsOf returns the names of a user's groups, including the primary group. It skips the name service lookup only if
// the result cannot affect access. A superuser needs only membership in haclient. Other users need the complete list,
// because an ACL may deny access to any group.
func groupsOf(root paths.Root, user string) ([]string, error) {
	groups, err := localGroups(root, user)
	if err != nil || user == "root" || slices.Contains(groups, Group) && (user == Superuser || !hasDirectoryGroups(root)) {
		return groups, err
	}
	more, err := directoryGroups(root, user)
	if err != nil {
		return nil, err
	}
	for _, g := range more {
		if !slices.Contains(groups, g) {
			groups = append(groups, g)
		}
	}
	return groups, nil
}

// localGroups returns a user's groups according to /etc/passwd and /etc/group.
func localGroups(root paths.Root, user string) ([]string, error) {
	account, err := findLine(root.Join("/etc/passwd"), user)
	if err != nil {
		return nil, err
	}
	primary := ""
	if len(account) > 3 {
		primary = account[3]
	}
	var groups []string
	err = eachLine(root.Join("/etc/group"), func(f []string) {
		if len(f) < 4 {
			return
		}
		member := f[2] == primary && primary != ""
		for _, m := range strings.Split(f[3], ",") {
			member = member || m == user
		}
		if member {
			groups = append(groups, f[0])
		}
	})
	return groups, err
}

// UserByID returns the name and the groups of the user with the given ID.
func UserByID(root paths.Root, uid uint32) (string, []string, error) {
	name, want := "", strconv.FormatUint(uint64(uid), 10)
	err := eachLine(root.Join("/etc/passwd"), func(f []string) {
		if len(f) > 2 && f[2] == want && name == "" {
			name = f[0]
		}
	})
	if err != nil {
		return "", nil, err
	}
	if name == "" {
		f, err := getent(root, "passwd", want)
		if err != nil {
			return "", nil, err
		}
		if len(f) > 2 && f[2] == want {
			name = f[0]
		}
	}
	if name == "" {
		return "", nil, fmt.Errorf("user id %d: %w", uid, errUnknownUser)
	}
	groups, err := groupsOf(root, name)
	return name, groups, err
}

// IDs returns the user ID of hacluster and the group ID of haclient, for setting file ownership. ok is false if either
// does not exist.
func IDs(root paths.Root) (uid, gid int, ok bool) {
	user, err := findLine(root.Join("/etc/passwd"), Superuser)
	if err != nil || len(user) < 3 {
		return 0, 0, false
	}
	group, err := findLine(root.Join("/etc/group"), Group)
	if err != nil || len(group) < 3 {
		return 0, 0, false
	}
	uid, err1 := strconv.Atoi(user[2])
	gid, err2 := strconv.Atoi(group[2])
	return uid, gid, err1 == nil && err2 == nil
}

// WriteFile replaces a file atomically and durably. If hacluster is true, the process runs as root and the accounts
// exist, WriteFile also changes the owner to hacluster:haclient.
//
// A secret always gets its mode. If mode lets everyone read, an existing file keeps the access that it has.
func WriteFile(root paths.Root, name string, data []byte, mode os.FileMode, hacluster bool) error {
	write := atomicfile.Write
	if isPublic := mode&0o004 != 0; isPublic {
		write = atomicfile.Rewrite
	}
	if err := write(name, data, mode); err != nil {
		return err
	}
	if uid, gid, ok := IDs(root); hacluster && ok && os.Geteuid() == 0 {
		return os.Chown(name, uid, gid)
	}
	return nil
}

// findLine returns the fields of the first line in a colon-separated file whose first field is name, or nil if there is
// none.
func findLine(file, name string) ([]string, error) {
	var found []string
	err := eachLine(file, func(f []string) {
		if f[0] == name && found == nil {
			found = f
		}
	})
	return found, err
}

func eachLine(file string, visit func([]string)) error {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, line := range strings.Split(string(data), "\n") {
		if line != "" && line[0] != '#' {
			visit(strings.Split(line, ":"))
		}
	}
	return nil
}
