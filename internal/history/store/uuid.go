package store

import (
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
)

// maxUUIDAttempts is the maximum number of UUIDs that UnusedUUID tries.
const maxUUIDAttempts = 8

// UnusedUUID returns a UUID from generate whose transition IDs do not occur in the history. A transition ID contains
// only 16 bits of the DC's UUID, and records with equal IDs are merged. The format cannot change, because every member
// derives the IDs itself, including members that run an older release.
//
// If the search takes longer than timeout, UnusedUUID returns an unchecked UUID.
func (s Archive) UnusedUUID(generate func() string, timeout time.Duration) string {
	unchecked, found := generate(), make(chan string, 1)
	go func() {
		uuid := unchecked
		for attempt := 1; attempt < maxUUIDAttempts && s.hasTransitionsOf(uuid); attempt++ {
			uuid = generate()
		}
		found <- uuid
	}()
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case uuid := <-found:
		return uuid
	case <-timer.C:
		return unchecked
	}
}

// UUIDsOfNode returns a function that picks those UUIDs from generate which belong to one node. index is the node's
// position among the count nodes of its cluster. The UUIDs of different nodes never yield the same transition IDs.
// UnusedUUID alone cannot ensure that, because the UUID of a running daemon is not in the history until it is the DC.
func UUIDsOfNode(generate func() string, index, count int) func() string {
	return func() string {
		for {
			uuid := generate()
			if prefix, _ := strconv.ParseUint(uuid[:4], 16, 16); int(prefix)%count == index {
				return uuid
			}
		}
	}
}

// hasTransitionsOf reports whether the history has the first transition of a DC whose UUID yields the same IDs as uuid.
func (s Archive) hasTransitionsOf(uuid string) bool {
	first := cib.TransitionID(uuid, 1)
	for r := range s.Query(time.UnixMilli(0), time.Now().AddDate(1, 0, 0)).search(newestFirst, keysOf(first)) {
		if r.ID == first || strings.HasPrefix(r.ID, first+".") {
			return true
		}
	}
	return false
}
