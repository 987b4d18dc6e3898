package tree

import (
	"fmt"
	"os/user"
	"strconv"
)

// accounts translates between the names and the IDs of local users and groups. An account from a directory service has the same ID on
// all nodes, and goes by that number.
type accounts struct {
	userNames, groupNames map[uint32]string
	userIDs, groupIDs     map[string]int
}

func cached[K comparable, V any](cache *map[K]V, key K, compute func() V) V {
	if *cache == nil {
		*cache = map[K]V{}
	}
	value, isKnown := (*cache)[key]
	if !isKnown {
		value = compute()
		(*cache)[key] = value
	}
	return value
}

func (a *accounts) userName(uid uint32) string {
	return cached(&a.userNames, uid, func() string {
		if u, err := user.LookupId(fmt.Sprint(uid)); err == nil {
			return u.Username
		}
		return fmt.Sprint(uid)
	})
}

func (a *accounts) groupName(gid uint32) string {
	return cached(&a.groupNames, gid, func() string {
		if g, err := user.LookupGroupId(fmt.Sprint(gid)); err == nil {
			return g.Name
		}
		return fmt.Sprint(gid)
	})
}

func parseID(text string) int {
	if n, err := strconv.ParseUint(text, 10, 31); err == nil {
		return int(n)
	}
	return -1
}

// userID returns -1 for an unknown name, and for a number that is a local account here but not on the node that has sent it.
func (a *accounts) userID(name string) int {
	return cached(&a.userIDs, name, func() int {
		if u, err := user.Lookup(name); err == nil {
			return parseID(u.Uid)
		} else if _, err := user.LookupId(name); err == nil {
			return -1
		}
		return parseID(name)
	})
}

// groupID is like userID, for a group.
func (a *accounts) groupID(name string) int {
	return cached(&a.groupIDs, name, func() int {
		if g, err := user.LookupGroup(name); err == nil {
			return parseID(g.Gid)
		} else if _, err := user.LookupGroupId(name); err == nil {
			return -1
		}
		return parseID(name)
	})
}

// ids returns the IDs of a file's owner and group, or an error if this node lacks one of them.
func (a *accounts) ids(owner, group string) (uid, gid int, err error) {
	uid, gid = a.userID(owner), a.groupID(group)
	switch {
	case uid < 0:
		err = fmt.Errorf("this node has no user named '%s'. Create the user, or change the owner", owner)
	case gid < 0:
		err = fmt.Errorf("this node has no group named '%s'. Create the group, or change the file's group", group)
	}
	return uid, gid, err
}
