package command

import (
	"context"
	"time"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

// PreviewTally returns the vote counts for a preview. It returns nil if the preview is of a file, or if the local
// daemon does not report them.
func PreviewTally(ctx context.Context, env Env) *decisions.Tally {
	if env.DryRunOnFile() && !env.DryRunOnPacemaker() {
		return nil
	}
	state, err := env.LocalState(ctx)
	if err != nil {
		return nil
	}
	tally := decisions.TallyOf(state)
	if tally == nil && env.DryRunOnPacemaker() {
		env.Report(report.NewWarning("", "Corosync's votes are unknown, so the plan assumes one vote for each node and no quorum device"))
	}
	return tally
}

// AssumeStop simulates in a preview that some nodes stop cleanly while the others keep running.
func AssumeStop(ctx context.Context, env Env, nodes []string) error {
	env.Assume(decisions.NodesStop(nodes))
	lost, frozen, tally := false, false, PreviewTally(ctx, env)
	env.Assume(func(doc *cib.Document, now time.Time) {
		lost = tally.StopLosesQuorum(doc, nodes, now)
		c, err := model.Unpack(doc.Copy(), now.Unix())
		frozen = err == nil && c.Config.NoQuorumPolicy == model.QuorumFreeze
	})
	if !lost {
		return nil
	}
	// The nodes hand over their resources before they leave. The handover affects the result only if the remaining
	// partition freezes, which keeps the resources running.
	if frozen {
		if _, err := env.WaitIdle(ctx, 0); err != nil {
			return err
		}
	}
	env.Assume(decisions.Quorum(false))
	return nil
}
