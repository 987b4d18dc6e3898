package selffence

import (
	"errors"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence"
)

// A violated invariant may only prevent the arming of a watchdog, or a change of its timeout. Once a watchdog is armed,
// a refusal to feed or to disarm it would reset a healthy node.

var errInvariant = errors.New(invariant.LogMessage)

// fitsRecord checks that the record has room for each disk. watchdog.Load has its own limit.
func (c *config) fitsRecord() bool {
	return invariant.Check(len(c.Disks) <= fence.MaxDisks, "the state file has a record for each SBD disk")
}

// isReadyToArm checks the state with which the watchdog process starts. Each violation would reset a healthy node.
func (s *state) isReadyToArm() bool {
	_, hasHeader := s.headerTimeouts()
	return invariant.Check(len(s.Disks) == 0 || hasHeader, "a watchdog is armed only after a disk's header was read") &&
		invariant.Check(s.lastFeed.load() > 0, "a watchdog counts as fed when it is armed") &&
		isUsableTimeout(s.requestedTimeout())
}

// isUsableTimeout checks a timeout before it reaches the device, which takes whole seconds.
func isUsableTimeout(timeout time.Duration) bool {
	return invariant.Check(timeout >= time.Second, "a watchdog's timeout is at least one second")
}
