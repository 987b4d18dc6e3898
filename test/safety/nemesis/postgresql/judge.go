package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql/wal"
)

// commit is a commit that a server has acknowledged.
type commit struct {
	number       int64
	node         string
	timeline     string  // eight hexadecimal digits
	position     wal.LSN // the commit record begins here or later
	began, ended time.Time
}

func (c commit) String() string {
	return fmt.Sprintf("commit %d (%s, timeline %s, position %s, acknowledged at %s)",
		c.number, c.node, c.timeline, c.position, c.ended.Format(clockFormat))
}

const clockFormat = "15:04:05.000"

// missing returns the commits that are not among the stored numbers.
func missing(log []commit, stored []string) (lost []commit) {
	isStored := map[string]bool{}
	for _, number := range stored {
		isStored[number] = true
	}
	for _, c := range log {
		if !isStored[strconv.FormatInt(c.number, 10)] {
			lost = append(lost, c)
		}
	}
	return lost
}

// checkStored returns an error if a commit is not among the stored numbers.
func checkStored(log []commit, stored []string) error {
	if lost := missing(log, stored); len(lost) > 0 {
		return fmt.Errorf("%d acknowledged commits are lost, the first being %s", len(lost), lost[0])
	}
	return nil
}

// permittedLoss describes the commits that a crash together with a restored snapshot may lose. The zero value permits
// no loss.
type permittedLoss struct {
	above wal.LSN // the record's confirmed position before the crash
	crash time.Time
}

// covers reports whether all of the commits may be lost.
func (p permittedLoss) covers(lost []commit) bool {
	for _, c := range lost {
		if p.above == 0 || c.position < p.above || c.began.After(p.crash) {
			return false
		}
	}
	return true
}

// promisesTakeover reports whether the output of "pcs postgresql status" names a node that could take over.
func promisesTakeover(status string) bool {
	status = strings.Join(strings.Fields(status), " ")
	return strings.Count(status, "could take over") > strings.Count(status, "no other node could take over")
}

// promisesCommits reports whether a client must be able to commit after the next failure. Only synchronous=always
// excuses commits that wait.
func promisesCommits(status string, isAlwaysSynchronous bool) bool {
	warns := strings.Contains(strings.Join(strings.Fields(status), " "), "commits would wait")
	return promisesTakeover(status) && !(isAlwaysSynchronous && warns)
}

// checkOneWriter returns an error if two servers have used one timeline, or if a server has acknowledged a commit that began
// after its successor had acknowledged one.
func checkOneWriter(log []commit) error {
	first := map[string]commit{}
	for _, c := range log {
		if _, ok := first[c.timeline]; !ok {
			first[c.timeline] = c
		}
		for timeline, other := range first {
			if timeline == c.timeline && other.node != c.node || timeline > c.timeline && other.ended.Before(c.began) {
				return fmt.Errorf("two servers have acknowledged commits at once: %s and %s", other, c)
			}
		}
	}
	return nil
}
