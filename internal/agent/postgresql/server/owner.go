package server

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// Owner is the user who runs the server.
type Owner struct {
	Name, Home string
	credential syscall.Credential
}

// LookupOwner finds a user.
func LookupOwner(name string) (Owner, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return Owner{}, fmt.Errorf("PostgreSQL is not installed, or system_user is wrong: %w", err)
	}
	groups, err := u.GroupIds()
	if err != nil {
		return Owner{}, fmt.Errorf("list the groups of %s: %w", name, err)
	}
	number := func(id string) uint32 {
		n, _ := strconv.ParseUint(id, 10, 32) // IDs are decimal on Linux
		return uint32(n)
	}
	o := Owner{Name: name, Home: u.HomeDir, credential: syscall.Credential{Uid: number(u.Uid), Gid: number(u.Gid)}}
	for _, id := range groups {
		o.credential.Groups = append(o.credential.Groups, number(id))
	}
	if o.credential.Uid == 0 {
		return Owner{}, fmt.Errorf("system_user must not be %s, because PostgreSQL does not run as root", name)
	}
	return o, nil
}

// Own makes a file the owner's.
func (o Owner) Own(name string) error {
	return os.Lchown(name, int(o.credential.Uid), int(o.credential.Gid))
}

// Assume makes the owner the effective user of this process, which must run as root. The agent writes in directories in
// which the owner can create links, and root would follow those to any file.
func (o Owner) Assume() error {
	groups := make([]int, len(o.credential.Groups))
	for i, id := range o.credential.Groups {
		groups[i] = int(id)
	}
	err := syscall.Setgroups(groups)
	if err == nil {
		err = syscall.Setegid(int(o.credential.Gid))
	}
	if err == nil {
		err = syscall.Seteuid(int(o.credential.Uid))
	}
	if err != nil {
		return fmt.Errorf("become the user %s: %w", o.Name, err)
	}
	return nil
}

// AsRoot suspends the effect of Assume while f runs. It affects the whole process, so no other goroutine may use files
// meanwhile.
func AsRoot(f func() error) (err error) {
	effective := os.Geteuid()
	if effective == os.Getuid() {
		return f()
	}
	if err := syscall.Seteuid(0); err != nil {
		return err
	}
	defer func() {
		if restoreErr := syscall.Seteuid(effective); restoreErr != nil {
			panic(restoreErr) // continuing as root would be unsafe
		}
	}()
	return f()
}
