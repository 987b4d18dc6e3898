package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cluster/membership"
)

const (
	// cedeTimeout, plus twice the tolerance for an outage, limits the wait for the device, a view and this node's disk.
	cedeTimeout = diskHangTimeout
	// maxCedeTimeout keeps a stop within the timeout of corosync.service.
	maxCedeTimeout   = 15 * time.Second
	cedePollInterval = 10 * time.Millisecond
)

// CedeVote announces that this node is about to leave. If its peer would then lose quorum, it waits until this node has
// ceded its vote; see package quorum. Unless Leave follows, the caller must call KeepVote, also after an error.
func (c *Cluster) CedeVote(ctx context.Context) error {
	c.setLeaving(true)
	waitCtx, cancel := context.WithTimeout(ctx, min(cedeTimeout+2*c.mesh.Tolerance(), maxCedeTimeout))
	defer cancel()
	mustWait := func() bool { return c.core.IsCeding() || c.core.MayHaveToCede() }
	for c.holds(waitCtx, mustWait) && ctxtime.Sleep(waitCtx, cedePollInterval) {
	}
	if waitCtx.Err() != nil && c.holds(ctx, c.core.IsCeding) {
		return errors.New("the change was not stored in time")
	}
	return nil
}

// KeepVote ends the effect of CedeVote, because this node stays in the cluster.
func (c *Cluster) KeepVote() { c.setLeaving(false) }

func (c *Cluster) setLeaving(now bool) {
	c.inbox.Put(func() { c.applyEffects(c.core.StepView(membership.Leaving{Now: now}, time.Now())) })
}

// holds evaluates a condition in the loop. It returns false if ctx ends first, or if the loop has ended.
func (c *Cluster) holds(ctx context.Context, condition func() bool) bool {
	errTrue := errors.New("the condition holds")
	return errTrue == c.inLoop(ctx, func() error {
		if condition() {
			return errTrue
		}
		return nil
	})
}

// awaitsPeerWarning explains quorum.Outcome.AwaitsPeer.
func (s State) awaitsPeerWarning() string {
	peer := "its peer"
	for _, m := range s.Members {
		if m.ID != s.Self.ID && len(s.Members) == 2 {
			peer = m.Name
		}
	}
	return fmt.Sprintf("%[1]s has no quorum until it reaches %[2]s. It left the cluster while the quorum device was down, so "+
		"%[2]s may be running the resources alone. Start or reconnect %[2]s. Only if %[2]s is powered off, and the quorum "+
		"device is reachable, run 'pcs quorum unblock'", s.Name(s.Self.ID), peer)
}
