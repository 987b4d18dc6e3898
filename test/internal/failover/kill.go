package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Kill is the timeline of a failover after a node was powered off.
type Kill struct {
	Victim, Successor string
	FailedAt          time.Time // when the victim was powered off
	Noticed           time.Time // when the victim left a survivor's view
	NoticedBy         string
	AddressUp         time.Time // when the new active node got the virtual IP
	Outage            Outage
	Requests          int
	TwoHadAddress     bool
}

// settleTime is how long observation continues after the site has recovered, in order to catch a second outage.
const settleTime = 500 * time.Millisecond

// KillActive powers off the node that serves the virtual IP, and observes the failover until the site has recovered or
// the timeout expires.
func (c *Cluster) KillActive(timeout time.Duration) (Kill, error) {
	active, err := c.AwaitSite(timeout)
	if err != nil {
		return Kill{}, err
	}
	k := Kill{Victim: active.Body}
	owners, err := c.watchOwners(SlowPoll)
	if err != nil {
		return k, err
	}
	site := WatchSite(c.Client, VIP)
	time.Sleep(20 * RequestInterval) // record some requests from before the failure
	k.FailedAt, err = c.Sandbox.Kill(k.Victim)
	if err == nil {
		err = c.awaitRecovery(&k, site, timeout)
	}
	requests := site.Stop()
	events, ownersErr := owners.Stop()
	k.Requests, k.Outage = len(requests), FindOutage(requests)
	k.Successor = k.Outage.First.Body
	_, k.TwoHadAddress = HeldTwice(events)
	for _, e := range events {
		if e.Has && e.Node != k.Victim && e.At.After(k.FailedAt) {
			k.AddressUp = e.At
		}
	}
	if err == nil && !k.Outage.Recovered {
		err = fmt.Errorf("the web site did not recover within %v", timeout)
	}
	return k, errors.Join(err, ownersErr)
}

// awaitRecovery waits until a request that was sent after the failure succeeds, and then for settleTime.
func (c *Cluster) awaitRecovery(k *Kill, site *Site, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var err error
	if k.NoticedBy, k.Noticed, err = c.AwaitLost(ctx, k.Victim); err != nil {
		return fmt.Errorf("no surviving node detected the failure within %v: %w", timeout, err)
	}
	for ctx.Err() == nil {
		requests := site.Requests()
		if n := len(requests); n > 0 && requests[n-1].Err == nil && requests[n-1].At.After(k.FailedAt) {
			time.Sleep(settleTime)
			return nil
		}
		time.Sleep(RequestInterval)
	}
	return nil
}

// Isolation is the timeline of a failover after a node was partitioned from all others.
type Isolation struct {
	Victim, Successor string
	Cut               time.Time
	Dropped           time.Time // when the victim released the virtual IP
	Taken             time.Time // when the new active node got the virtual IP
	Outage            Outage
	HeldTwice         bool // both nodes had the virtual IP at the same time
	Events            []OwnerEvent
}

// IsolateActive partitions the node that serves the virtual IP, and waits until it has released the address and another
// node responds. It then restores the network, and waits until all nodes are members and the cluster is idle.
func (c *Cluster) IsolateActive(timeout time.Duration) (Isolation, error) {
	active, err := c.AwaitSite(timeout)
	if err != nil {
		return Isolation{}, err
	}
	i := Isolation{Victim: active.Body}
	owners, err := c.watchOwners(FastPoll)
	if err != nil {
		return i, err
	}
	site := WatchSite(c.Client, VIP)
	time.Sleep(20 * RequestInterval) // record some requests from before the failure
	i.Cut, err = c.Cut(i.Victim)
	if err == nil {
		err = c.awaitHandover(&i, owners, timeout)
	}
	if err == nil {
		err = c.Heal(i.Victim)
	}
	if err == nil {
		err = c.AwaitSettled(timeout)
	}
	time.Sleep(settleTime)
	i.Outage = FindOutage(site.Stop())
	events, ownersErr := owners.Stop()
	i.Events = events
	_, i.HeldTwice = HeldTwice(events)
	return i, errors.Join(err, ownersErr)
}

// awaitHandover waits until the victim has released the virtual IP, and a client reaches another node through it.
func (c *Cluster) awaitHandover(i *Isolation, owners *Owners, timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(RequestInterval) {
		events := owners.Events()
		dropped := slices.IndexFunc(events, func(e OwnerEvent) bool { return e.Node == i.Victim && !e.Has })
		taken := slices.IndexFunc(events, func(e OwnerEvent) bool { return e.Node != i.Victim && e.Has })
		if dropped >= 0 {
			i.Dropped = events[dropped].At
		}
		if taken >= 0 {
			i.Taken, i.Successor = events[taken].At, events[taken].Node
		}
		if dropped >= 0 && taken >= 0 {
			if r := Get(c.Client, VIP); r.Err == nil && r.Body == i.Successor {
				return nil
			}
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s was partitioned, but no handover happened within %v: virtual IP released = %v, taken over = %v",
				i.Victim, timeout, dropped >= 0, taken >= 0)
		}
	}
}
