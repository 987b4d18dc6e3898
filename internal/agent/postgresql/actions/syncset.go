package actions

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file has the steps with which the primary changes its synchronous set, and raises the lowest position. Each
// monitor begins again from the record, so a change can be interrupted after any step.

// handoverWait is how long one monitor waits for the handover to a new synchronous set. The next one continues.
const handoverWait = time.Second

// adaptStandbys takes the next steps from the recorded synchronous set to the wanted one. postgresql.PlanSyncChange
// chooses them so that a recorded set with members always has every acknowledged commit, on which an election relies. A
// further standby is recorded before it may confirm commits. One that leaves stays recorded until a remaining member
// has the commits that it has confirmed.
func (i *instance) adaptStandbys(ctx context.Context, v *view, state server.PrimaryState) error {
	hasStandby := slices.ContainsFunc(state.Senders, func(s postgresql.Sender) bool {
		return s.Streaming && strings.HasPrefix(s.Name, postgresql.NamePrefix)
	})
	alone, err := i.disconnectedFor(!hasStandby)
	if err != nil || !v.Quorate { // without quorum, the record cannot change, so the setting must not either
		return err
	}
	if err := i.withdrawOverriddenSet(ctx, v, state); err != nil {
		return err
	}
	permitsMoreLoss, err := i.applyParamsToRecord(v, state)
	if err != nil {
		return err
	}
	i.markStopping(v)
	wanted := v.WantedStandbys(i.params.Mode, state.Senders, alone)
	change := postgresql.PlanSyncChange(v.Record.Standbys, wanted)

	// The setting may change only under a record that this instance has written, with any change from the parameters.
	isUnwritten := permitsMoreLoss || !i.hasWrittenRecord(v)
	changesSet := !slices.Equal(change.Before, v.Record.Standbys)
	// A new generation releases the standbys that have sealed themselves for a promotion that did not happen.
	hasSealed := slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.Status.IsSealedUnder(v.Record) })
	if isUnwritten || changesSet || hasSealed {
		if err := i.recordStandbys(ctx, v, change.Before); err != nil {
			return err
		}
	}

	// A checkpoint from before the change of the setting does not show that commits wait.
	if !i.server.Settings.WaitsFor(wanted) && i.currentJob().Task == taskBarrier {
		if err := i.cancelJob(ctx); err != nil {
			return err
		}
	}
	if err := i.makeCommitsWait(v, wanted); err != nil || !change.NeedsHandover {
		return err
	}

	isDone, err := i.awaitHandover(ctx, v, wanted, change.NeedsCheckpoint)
	if err != nil || !isDone { // the next monitor continues
		return err
	}
	return errors.Join(i.recordStandbys(ctx, v, wanted), i.endBarrier())
}

// stopTime is how long the primary expects an announced stop. The stop can wait for other resources, but nothing tells
// the primary if the cluster has dropped it.
const stopTime = 30 * time.Second

// expectStops replaces the nodes whose instances are about to stop. Without that note, a monitor before the stop would
// add them to the synchronous set again.
func (i *instance) expectStops(nodes []string) error {
	return i.updateSession(func(s *session) {
		s.Stopping = postgresql.NamesOf(nodes)
		s.StoppingAt = time.Now()
	})
}

// markStopping sets Node.IsStopping in the view.
func (i *instance) markStopping(v *view) {
	for at, n := range v.Nodes {
		v.Nodes[at].IsStopping = i.session.Stopping.Has(n.Name) && !isDue(i.session.StoppingAt, stopTime)
	}
}

// withdrawOverriddenSet records an empty set if someone has made the server acknowledge commits without the recorded
// one, as ALTER SYSTEM can. The standbys then join again like the first one, which proves that they have those commits.
func (i *instance) withdrawOverriddenSet(ctx context.Context, v *view, state server.PrimaryState) error {
	if len(v.Record.Standbys) == 0 || state.WaitsOnlyFor(v.Record.Standbys) {
		return nil
	}
	i.logf("synchronous_standby_names has been set to %q, so the standbys may lack commits", state.StandbyNames)
	return errors.Join(i.recordStandbys(ctx, v, nil), i.endBarrier())
}

// applyParamsToRecord adapts the view's record to the server's port, and to the parameters synchronous and max_loss.
// The caller must store any difference. permitsMoreLoss is true if the confirmed position has been lowered, which
// hasWrittenRecord does not notice.
func (i *instance) applyParamsToRecord(v *view, state server.PrimaryState) (permitsMoreLoss bool, err error) {
	port, err := i.server.Processes.Port()
	if err != nil {
		return false, err
	}
	v.Record.Port = port
	v.Record.Asynchronous = v.WantsAsynchronous(i.params.Mode)
	limit := v.Record.ConfirmLimit(state.Flushed, i.params.MaxLoss)
	permitsMoreLoss = v.Record.Asynchronous && v.Record.Confirmed > limit
	if permitsMoreLoss {
		v.Record.Confirmed = limit
	}
	return permitsMoreLoss, nil
}

// recordStandbys stores the next generation of the record, with the given synchronous set.
func (i *instance) recordStandbys(ctx context.Context, v *view, nodes []string) error {
	next := v.Record
	next.Standbys = nodes
	// The server accepts writes, whatever a record that was only read says.
	next.Final = 0
	next.IsPending = false
	return i.writeRecord(ctx, v, next)
}

// makeCommitsWait makes the primary acknowledge each commit once one of the nodes has it, or at once if there are none.
func (i *instance) makeCommitsWait(v *view, nodes []string) error {
	if err := i.assertMayWaitFor(v, nodes); err != nil {
		return err
	}
	return i.server.Settings.WaitFor(nodes)
}

// awaitHandover waits briefly until the given nodes have every acknowledged commit, and confirm all further ones. It
// reports whether they do, so that they may be recorded as the synchronous set.
//
// needsCheckpoint is true if commits did not wait before. PostgreSQL's checkpointer makes them wait, so only a
// checkpoint after the change of the setting shows that they do. That checkpoint is the barrier, and runs as a job.
func (i *instance) awaitHandover(ctx context.Context, v *view, nodes []string, needsCheckpoint bool) (bool, error) {
	// mark is the first reading after which only the nodes can confirm a commit. All other commits precede its
	// position.
	var mark *server.PrimaryState
	return server.PollFor(ctx, handoverWait, func() (bool, error) {
		job := i.currentJob()
		state, err := i.server.SQL.ReadPrimary(ctx)
		if err != nil {
			return false, err
		}
		usesSetting := state.StandbyNames == server.StandbyNames(nodes) && postgresql.ConfirmsOnly(nodes, state.Senders)
		hasCheckpoint := job.Task == taskBarrier && job.IsDone
		switch {
		case !usesSetting, needsCheckpoint && job.isActive:
			return false, nil
		case needsCheckpoint && !hasCheckpoint:
			return false, i.startJob(v, taskBarrier, postgresql.Primary)
		case mark == nil:
			mark = &state
		}
		return postgresql.HasTakenOver(nodes, state.Senders, mark.Flushed), nil
	})
}

// endBarrier forgets the finished checkpoint of awaitHandover. In a later change, it would wrongly show that commits
// wait.
func (i *instance) endBarrier() error {
	if job := i.currentJob(); job.Task == taskBarrier && !job.isActive {
		return i.runDir.remove(jobFile)
	}
	return nil
}

// confirmPosition periodically raises the position below which no node is promoted. It takes a sample of the primary's
// position, and records that in the first monitor in which a standby has it.
func (i *instance) confirmPosition(ctx context.Context, v *view, state server.PrimaryState) error {
	if !v.Quorate || !i.hasWrittenRecord(v) {
		return nil
	}
	err := i.updateSession(func(s *session) {
		if s.Sample == 0 && isDue(s.SampledAt, postgresql.ConfirmInterval) {
			s.Sample = state.Inserted
			s.SampledAt = time.Now()
		}
	})
	if err != nil || i.session.Sample == 0 {
		return err
	}
	position, isStored := v.Record.Confirmable(i.session.Sample, state.Flushed, state.Senders, i.params.MaxLoss)
	if !isStored {
		return nil
	}
	if position > v.Record.Confirmed {
		next := v.Record // the generation stays, so the configuration does not change
		next.Confirmed = position
		if err := i.replaceRecord(ctx, v, next); err != nil {
			return err
		}
		v.Record = next
		i.keepCopy(next, noNewClaim)
	}
	return i.updateSession(func(s *session) { s.Sample = 0 })
}
