package auth

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// Directory accounts (LDAP, Active Directory and so on) are not in the files under /etc. They are available only
// through the C library's name service (NSS), which a static binary cannot load, so gpcs runs getent and id instead.
// For passwords, see pam.go.

// lookupTimeout limits one name service or PAM call. PAM alone delays a wrong password by two seconds.
const lookupTimeout = 20 * time.Second

// systemEnv is the whole environment of the programs that check accounts.
var systemEnv = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"}

// getentNotFound is getent's exit status for a key that does not exist.
const getentNotFound = 2

// runSystemTool runs a program from /usr/bin and returns its output. If the program is not installed, it returns "" and
// no error.
func runSystemTool(root paths.Root, program string, args ...string) (string, error) {
	name := root.Join("/usr/bin/" + program)
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	cmd := launch.Command(name, args...)
	cmd.Env = systemEnv
	out, err := cmd.Output(ctx)
	if err != nil {
		err = fmt.Errorf("run %s: %w", program, err)
	}
	return string(out), err
}

func exitedWith(err error, status int) bool {
	code, _ := launch.ExitCode(err)
	return code == status
}

// getent returns the fields of an entry in a name service database, or nil if there is none.
func getent(root paths.Root, database, key string) ([]string, error) {
	out, err := runSystemTool(root, "getent", database, "--", key)
	if exitedWith(err, getentNotFound) {
		return nil, nil
	}
	if err != nil || out == "" {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(out, "\n"), ":"), nil
}

// findUser returns the passwd(5) fields of a user from /etc/passwd or the name service. It returns errUnknownUser
// unless the name matches exactly, so that a numeric ID or a variant spelling is not accepted as a user name.
func findUser(root paths.Root, name string) ([]string, error) {
	entry, err := findLine(root.Join("/etc/passwd"), name)
	if err == nil && entry == nil && name != "" && !strings.ContainsAny(name, ":\n\x00") {
		entry, err = getent(root, "passwd", name)
	}
	if err == nil && (len(entry) < 4 || entry[0] != name) {
		return nil, errUnknownUser
	}
	return entry, err
}

// directoryGroups returns all groups that the name service has for a user, or none if it does not know the user.
func directoryGroups(root paths.Root, user string) ([]string, error) {
	if _, err := findUser(root, user); errors.Is(err, errUnknownUser) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	out, err := runSystemTool(root, "id", "-Gnz", "--", user)
	if err != nil && !exitedWith(err, 1) { // id also exits with 1 if one of the groups has no name
		return nil, err
	}
	return strings.FieldsFunc(out, func(c rune) bool { return c == 0 }), nil
}

// hasDirectoryGroups reports whether nsswitch.conf names a source of groups other than local files.
func hasDirectoryGroups(root paths.Root) bool {
	found := false
	err := eachLine(root.Join("/etc/nsswitch.conf"), func(f []string) {
		if database := strings.TrimSpace(f[0]); len(f) < 2 || database != "group" && database != "initgroups" {
			return
		}
		sources, _, _ := strings.Cut(f[1], "#")
		for _, source := range strings.Fields(sources) {
			found = found || source != "files" && source != "systemd" && source[0] != '['
		}
	})
	return found || err != nil
}

// memberAccount returns the account of a user who exists and is in haclient.
func memberAccount(root paths.Root, name string) (account, error) {
	entry, err := findUser(root, name)
	if err != nil {
		return account{}, err
	}
	groups, err := groupsOf(root, name)
	if err != nil {
		return account{}, err
	}
	if !slices.Contains(groups, Group) {
		return account{}, errNotInGroup
	}
	return account{User: User{Name: name, Groups: groups}, uid: entry[2]}, nil
}

// directoryAccount validates the name service entries of a user who is not in /etc/shadow. The caller must also run the
// PAM account check.
func directoryAccount(root paths.Root, name string, now time.Time) (account, error) {
	found, err := memberAccount(root, name)
	if err != nil {
		return account{}, err
	}
	// Most directory servers return no shadow entry, or one with a placeholder hash. A real hash reveals whether the
	// password is locked or has changed, which PAM's account check does not report.
	f, err := getent(root, "shadow", name)
	if err != nil {
		return account{}, err
	}
	if len(f) >= 2 && f[0] == name && strings.HasPrefix(strings.TrimLeft(f[1], "!"), "$") {
		if err := parseShadowEntry(f).checkUsable(now); err != nil {
			return account{}, err
		}
		found.hash = f[1]
	}
	return found, nil
}
