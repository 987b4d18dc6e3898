package sbd

import (
	"errors"
	"fmt"
	"time"
)

// A sender counts its target as reset MsgWait after it has written a message. That is true even if the target never
// reads the message, because the timeouts keep this order:
//
//	last evidence that the target is not being fenced
//	  + FeedLimit: the target feeds its watchdog for the last time
//	  + Watchdog:  the watchdog resets the target
//	  < MsgWait:   the sender reports success

// Timeouts are the timeouts in a disk's header. They apply to all nodes that use the disk.
type Timeouts struct {
	Watchdog time.Duration // a node is reset if its watchdog is not fed for this long
	Allocate time.Duration // wait before checking that a claimed slot was not overwritten
	Loop     time.Duration // interval between reads of the mailbox
	MsgWait  time.Duration // time after which a written message has taken effect
}

// DefaultTimeouts are the defaults of sbd.
var DefaultTimeouts = Timeouts{
	Watchdog: 5 * time.Second,
	Allocate: 2 * time.Second,
	Loop:     time.Second,
	MsgWait:  10 * time.Second,
}

// MaxTimeout is the maximum value of an SBD timeout. A header can hold 136 years, but safety margins that are
// computed from such a value overflow time.Duration.
const MaxTimeout = 365 * 24 * time.Hour

// Validate returns an error if the timeouts are unsafe. MsgWait must be at least twice Watchdog: a node that loses the
// disk just before a message arrives needs up to one watchdog timeout to notice, and another to be reset.
func (t Timeouts) Validate() error {
	if t.Watchdog < time.Second || t.Loop < time.Second {
		return errors.New("watchdog-timeout and loop-timeout must be at least 1")
	}
	if max(t.Watchdog, t.MsgWait) > MaxTimeout {
		return fmt.Errorf("watchdog-timeout and msgwait-timeout must be at most %d", MaxTimeout/time.Second)
	}
	if t.MsgWait < 2*t.Watchdog {
		return fmt.Errorf("msgwait-timeout must be at least %d, twice watchdog-timeout. "+
			"Otherwise a node that cannot read the disk could be considered off while it is still running",
			2*t.Watchdog/time.Second)
	}
	return nil
}

// Effective returns the timeouts that a node uses for a disk whose header has t. If MsgWait is too short for Watchdog,
// it shortens Watchdog so that the node is still off within MsgWait. It returns an error if the adjusted timeouts still
// fail Validate.
func (t Timeouts) Effective() (Timeouts, error) {
	t.Watchdog = min(t.Watchdog, (t.MsgWait / 2).Truncate(time.Second))
	return t, t.Validate()
}

// MaxReadAge returns how long a successful read of the mailbox permits feeding the watchdog. If the node cannot read
// the mailbox again within this time, its watchdog resets it before the sender considers a missed message delivered.
func (t Timeouts) MaxReadAge() time.Duration { return min(4*time.Second, t.FeedLimit()) }

// FeedLimit returns how long a node may feed its watchdog after the last evidence that it is not being fenced. That is
// the part of MsgWait that the watchdog does not need, less a safety margin of one fifth.
func (t Timeouts) FeedLimit() time.Duration { return (t.MsgWait - t.Watchdog) * 4 / 5 }

// MsgWaitFor returns the shortest MsgWait with which a node survives an outage of the given length. It is the inverse
// of FeedLimit plus Watchdog.
func (t Timeouts) MsgWaitFor(outage time.Duration) time.Duration {
	return t.Watchdog + (outage-t.Watchdog)*5/4
}

// PollInterval returns the interval between reads of the mailbox. Four reads fit into MaxReadAge, so that one slow read
// does not interrupt the feeding.
func (t Timeouts) PollInterval() time.Duration { return min(t.Loop, t.MaxReadAge()/4) }
