package auth

import (
	"strings"
	"time"

	"gpcs/internal/base/paths"
)

// desHashLength is the length of a traditional DES password hash, the only kind of hash that contains no "$".
const desHashLength = 13

// ValidateLocalUser returns an error if the account of a process on the local socket is locked or has expired.
//
// The process is already running, so the rules for a login do not apply. Monitoring services use accounts without
// a password, with a password that has aged, or without access to the PAM service pcsd.
func ValidateLocalUser(root paths.Root, name string, now time.Time) error {
	shadow, err := findShadow(root, name)
	if err != nil || shadow == nil {
		return err
	}
	if shadow.hasLockedPassword() {
		return errLocked
	}
	return shadow.checkExpiry(now)
}

// findShadow returns a user's entry from /etc/shadow, or from the name service if the user is not in /etc/passwd.
// It returns nil if there is no entry.
func findShadow(root paths.Root, name string) (*shadowEntry, error) {
	if shadow, err := readShadow(root, name); err != nil || shadow != nil {
		return shadow, err
	}
	if entry, err := findLine(root.Join("/etc/passwd"), name); err != nil || entry != nil {
		return nil, err
	}
	fields, err := getent(root, "shadow", name)
	if err != nil || len(fields) < 2 || fields[0] != name {
		return nil, err
	}
	return parseShadowEntry(fields), nil
}

// hasLockedPassword reports whether the entry has a password hash with a lock prefix. A placeholder such as "!!" or
// "*NP*" only means that the account has no password.
func (e *shadowEntry) hasLockedPassword() bool {
	rest := strings.TrimLeft(e.hash, "!*")
	return rest != e.hash && (strings.Contains(rest, "$") || len(rest) == desHashLength)
}
