package applicationcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/application"
	"gpcs/internal/admin/command"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// pollInterval is the time between two reads of the cluster's state.
const pollInterval = 200 * time.Millisecond

// Health follows the health checks of one primitive.
type Health struct {
	Env    command.Env
	ID     string
	Checks []string // not empty
}

// Passes reports whether the primitive runs on a node, and all checks pass there.
func (h Health) Passes(s *command.Snapshot, node string) bool {
	n := s.Cluster.Node(node)
	if n == nil || !n.Online || len(s.Running(h.ID).On(node)) == 0 ||
		slices.ContainsFunc(s.Primitives(h.ID), func(r *model.Resource) bool { return r.PendingTask != "" && slices.Contains(r.RunningOn, n) }) {
		return false
	}
	verdict, _ := n.WorstVerdict(h.Checks)
	return verdict == model.VerdictPassed
}

// timeout returns the timeout of one of the primitive's operations.
func (h Health) timeout(s *command.Snapshot, operation string) time.Duration {
	return option.NewReader(s.Doc).Operation(h.ID, operation, h.Env.Clock().Unix()).Timeout()
}

// await waits until Passes has been true on a node for the time steady. It fails if that has not begun within the primitive's start
// timeout, or if an operation that before does not show has failed there.
func (h Health) await(ctx context.Context, before *command.Snapshot, node string, steady time.Duration) error {
	limit := h.timeout(before, ophistory.Start)
	deadline := time.Now().Add(limit)
	var since time.Time
	for ctxtime.Sleep(ctx, pollInterval) {
		s, err := command.Observe(ctx, h.Env)
		if err != nil {
			return err
		}
		for _, f := range s.FailuresSince(before) {
			if f.Node.Name == node && f.Resource.ConfiguredID() == h.ID {
				return errors.New(describeFailure(f))
			}
		}
		switch passes := h.Passes(s, node); {
		case passes && since.IsZero():
			since = time.Now()
		case passes && time.Since(since) >= steady:
			return nil
		case passes:
		case time.Now().Before(deadline):
			since = time.Time{}
		case len(s.Running(h.ID).On(node)) == 0:
			return fmt.Errorf("%s has not started on %s within %v. See 'pcs why %[1]s'", h.ID, node, limit)
		default:
			_, check := s.Cluster.Node(node).WorstVerdict(h.Checks)
			return fmt.Errorf("the check %s has not passed on %s within %v. The log of gpcsd on that node says why", check, node, limit)
		}
	}
	return ctx.Err()
}

// Verify waits until the checks have passed on a node for so long that their verdicts cannot be outdated.
func (h Health) Verify(ctx context.Context, node string) error {
	before, err := command.Observe(ctx, h.Env)
	if err != nil {
		return err
	}
	return h.await(ctx, before, node, application.VerdictDelay(before.Cluster, h.Checks))
}

// Check returns an error unless Passes is true on a node now.
func (h Health) Check(ctx context.Context, node string) error {
	s, err := command.Observe(ctx, h.Env)
	if err == nil && !h.Passes(s, node) {
		return fmt.Errorf("%s is not healthy on %s", h.ID, node)
	}
	return err
}

func describeFailure(f model.FailedOp) string {
	return fmt.Sprintf("%s has failed on %s: %s", f.Resource.ConfiguredID(), f.Node.Name, cmp.Or(f.Entry.ExitReason, "see 'pcs status'"))
}
