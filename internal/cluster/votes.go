package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// ExpectVotes changes the expected votes until the cluster is restarted, like corosync-quorumtool -e. It returns an
// error if the current members would not have quorum with that number, or if no new view is formed before ctx is
// cancelled.
func (c *Cluster) ExpectVotes(ctx context.Context, votes int) error {
	s := c.state.get()
	if s.View == nil {
		return errors.New("this node has not joined the cluster membership yet")
	}
	if needed := votes/2 + 1; votes < 1 || needed > s.Quorum.Total {
		return fmt.Errorf("with %d expected votes, quorum requires %d votes, but the current members have %d", votes, needed, s.Quorum.Total)
	}
	return c.applyOverride(ctx, quorum.Override{Expected: votes})
}

// voteChangeWarning explains quorum.Outcome.Withheld. It suggests a number of votes that ExpectVotes accepts.
func (s State) voteChangeWarning() string {
	var absent []string
	for _, m := range s.Members {
		if !m.Online {
			absent = append(absent, m.Name)
		}
	}
	nodes := "removed nodes"
	if len(absent) > 0 {
		nodes = "absent nodes (" + strings.Join(absent, ", ") + ")"
	}
	return fmt.Sprintf("This partition has no quorum because the %s may have quorum under other votes. "+
		"Reconnect those nodes and run 'pcs cluster sync'. If they are powered off, run 'pcs quorum expected-votes %d'",
		nodes, min(s.Quorum.Expected, 2*s.Quorum.Total-1))
}

// Unblock stops waiting for all nodes under wait_for_all, or for the peer to which this node has ceded its vote, like
// "pcs quorum unblock".
func (c *Cluster) Unblock(ctx context.Context) error {
	return c.applyOverride(ctx, quorum.Override{Unblock: true})
}

// applyOverride asks the DC to form a view with the override, and waits for that view. It repeats the request once per
// second, because the request is lost if the DC fails.
func (c *Cluster) applyOverride(ctx context.Context, o quorum.Override) error {
	states, end := c.Watch()
	defer end()
	before := (<-states).View
	retry := time.NewTicker(time.Second)
	defer retry.Stop()
	for {
		c.inbox.Put(func() { c.applyEffects(c.core.StepView(membership.Adjust{Override: o}, time.Now())) })
		for waiting := true; waiting; {
			select {
			case s := <-states:
				if v := s.View; v != nil && (before == nil || v.Ballot.Compare(before.Ballot) > 0) && v.Override == o {
					return nil
				}
			case <-retry.C:
				waiting = false
			case <-c.done:
				return ErrStopped
			case <-ctx.Done():
				return fmt.Errorf("wait for the cluster to apply the quorum change: %w", ctx.Err())
			}
		}
	}
}
