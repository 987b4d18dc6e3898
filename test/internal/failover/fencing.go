package failover

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

// Split is the timeline of a partition of a two-node cluster with fencing.
type Split struct {
	Survivor, Loser string
	Moved           bool      // the loser had the virtual IP
	FailedAt        time.Time // when the network was cut
	Noticed         time.Time // when the loser left the survivor's view
	Off             time.Time // when the loser was powered off
	Started         time.Time // when the survivor got the virtual IP
	Offs            []string  // all nodes that were powered off
	HeldTwice       bool
}

// SplitTwo disconnects the node named by cut from a two-node cluster, and waits until the expected survivor has the
// virtual IP. It then restores the network, and waits until both nodes are members and the cluster is idle.
func (c *Cluster) SplitTwo(survivor, cut string, timeout time.Duration) (Split, error) {
	s := Split{Survivor: survivor}
	for _, n := range c.Nodes() {
		if n != survivor {
			s.Loser = n
		}
	}
	before, err := c.PowerEvents()
	if err != nil {
		return s, err
	}
	owners, err := c.watchOwners(SlowPoll)
	if err != nil {
		return s, err
	}
	time.Sleep(5 * SlowPoll)
	had := owners.Events()
	s.Moved = len(had) > 0 && had[len(had)-1].Node == s.Loser
	if s.FailedAt, err = c.Cut(cut); err == nil {
		err = c.watchSplit(&s, owners, timeout)
	}
	if err == nil && cut == survivor {
		err = c.Heal(survivor)
	}
	if err == nil {
		err = c.AwaitSettled(timeout)
	}
	events, ownersErr := owners.Stop()
	_, s.HeldTwice = HeldTwice(events)
	all, powerErr := c.PowerEvents()
	for _, e := range all[min(len(before), len(all)):] {
		if !e.On {
			s.Offs = append(s.Offs, e.Node)
		}
	}
	return s, errors.Join(err, ownersErr, powerErr)
}

// watchSplit waits for the loss to be detected, the loser to be fenced and the virtual IP to start, in that order.
func (c *Cluster) watchSplit(s *Split, owners *Owners, timeout time.Duration) error {
	await := func(what string, at *time.Time, check func() (time.Time, bool)) error {
		return wait.Poll(timeout, 2*time.Millisecond, func() error {
			found := false
			if *at, found = check(); !found {
				return fmt.Errorf("wait until %s: timed out after %v", what, timeout)
			}
			return nil
		})
	}
	return errors.Join(
		await(s.Survivor+" notices that "+s.Loser+" is gone", &s.Noticed, func() (time.Time, bool) {
			state, err := c.State(s.Survivor)
			return time.Now(), err == nil && len(state.View.Members) > 0 && !isMember(state.View.Members, s.Loser)
		}),
		await(s.Loser+" is switched off", &s.Off, func() (time.Time, bool) {
			events, _ := c.PowerEvents()
			i := slices.IndexFunc(events, func(e sandbox.PowerEvent) bool { return !e.On && e.At.After(s.FailedAt) })
			if i < 0 {
				return time.Time{}, false
			}
			return events[i].At, true
		}),
		await(s.Survivor+" has the virtual IP", &s.Started, func() (time.Time, bool) {
			events := owners.Events()
			if len(events) == 0 || events[len(events)-1].Node != s.Survivor || !events[len(events)-1].Has {
				return time.Time{}, false
			}
			return events[len(events)-1].At, true
		}))
}
