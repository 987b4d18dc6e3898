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

func (a *accounts) names(uid, gid uint32) (owner, group string) {
	owner = cached(&a.userNames, uid, func() string {
		if u, err := user.LookupId(fmt.Sprint(uid)); err == nil {
			return u.Username
		}
		return fmt.Sprint(uid)
	})
	group = cached(&a.groupNames, gid, func() string {
		if g, err := user.LookupGroupId(fmt.Sprint(gid)); err == nil {
			return g.Name
		}
		return fmt.Sprint(gid)
	})
	return owner, group
}

// ids fails for an unknown name, and for a number that is a local account here but not on the node that has sent it.
func (a *accounts) ids(owner, group string) (uid, gid int, err error) {
	number := func(text string) int {
		if n, err := strconv.ParseUint(text, 10, 31); err == nil {
			return int(n)
		}
		return -1
	}
	uid = cached(&a.userIDs, owner, func() int {
		if u, err := user.Lookup(owner); err == nil {
			return number(u.Uid)
		} else if _, err := user.LookupId(owner); err == nil {
			return -1
		}
		return number(owner)
	})
	gid = cached(&a.groupIDs, group, func() int {
		if g, err := user.LookupGroup(group); err == nil {
			return number(g.Gid)
		} else if _, err := user.LookupGroupId(group); err == nil {
			return -1
		}
		return number(group)
	})
	switch {
	case uid < 0:
		err = fmt.Errorf("this node has no user named '%s'. Create the user, or change the owner", owner)
	case gid < 0:
		err = fmt.Errorf("this node has no group named '%s'. Create the group, or change the file's group", group)
	}
	return uid, gid, err
}
