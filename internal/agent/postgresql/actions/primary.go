package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// monitorPrimary checks a server that accepts writes.
func (i *instance) monitorPrimary(ctx context.Context) error {
	if i.session == nil || !i.session.IsPrimary {
		return failure{failedPromoted, errors.New("PostgreSQL runs as a primary, but the cluster has not promoted it")}
	}
	if i.exitCode = runningPromoted; i.isProbe() {
		// The attributes are lost if cluster services restart in maintenance mode. Without a score, it would be demoted.
		if v, err := i.readCluster(ctx); err == nil && v.Record.Primary == i.node() && v.me.Status.State == "" {
			return i.tolerate(i.report(ctx, v, postgresql.Status{State: postgresql.Primary}, postgresql.PrimaryScore))
		}
		return nil
	}
	err := i.tolerate(i.tendPrimary(ctx))
	_ = i.updateSession(func(s *session) { s.HasFailed = err != nil }) // without it, the recovery only takes longer
	if err != nil {
		return failure{failedPromoted, err}
	}
	return nil
}

// notifyPrimary does not query a server that has failed. If that hangs, the failure can expire before its recovery begins.
func (i *instance) notifyPrimary(ctx context.Context, event string) error {
	if job := i.currentJob(); job.isActive && job.Task == taskRestart || i.session.HasFailed || !i.server.Processes.IsRunning() {
		return nil
	}
	switch {
	case event == "pre-demote": // this shortens the shutdown, during which clients cannot write
		ctx, cancel := context.WithTimeout(ctx, i.timeout()/2)
		defer cancel()
		return i.server.SQL.Checkpoint(ctx)
	case event == "post-promote" && !i.currentJob().isActive: // pg_rewind needs it
		return i.startJob(&view{}, taskCheckpoint, postgresql.Primary)
	case event == "post-stop":
		return i.tendPrimary(ctx)
	}
	return nil
}

// tendPrimary adapts the synchronous set and the slots to the standbys. Only a server that opens no session, or that has
// been replaced, is a failure: a primary whose standbys cannot be managed still serves its clients.
func (i *instance) tendPrimary(ctx context.Context) error {
	state, queryErr := i.server.SQL.ReadPrimary(ctx)
	if queryErr != nil && i.server.Sessions.Ping(ctx) == server.Silent {
		return errors.Join(i.server.Processes.CheckAlive(), fmt.Errorf("PostgreSQL does not respond: %w", queryErr))
	}
	refusal, lasted := i.refusal(ctx, queryErr)
	v, err := i.syncCluster(ctx)
	if err != nil {
		return err
	}
	if v.HasPrimaryFailed(refusal, lasted) {
		return fmt.Errorf("PostgreSQL has opened no session for %v: %w", lasted.Round(time.Second), queryErr)
	}
	if !v.Record.HasPrimary() { // someone has replaced the record by a new one
		return errors.New("the record has been reset, so the cluster chooses its primary again")
	} else if v.Record.Primary != i.node() {
		return errors.Join(fmt.Errorf("the cluster has promoted %s instead", v.Record.Primary), i.server.Lifecycle.Stop(ctx, 0))
	}
	if taken, err := i.takeRequest(ctx, v); taken || err != nil {
		return err
	}
	i.tendArchive(v)
	return i.manageStandbys(ctx, v, state, queryErr)
}

// manageStandbys does the primary's periodic work, and publishes its status. problem is the error in reading state.
func (i *instance) manageStandbys(ctx context.Context, v *view, state server.PrimaryState, problem error) error {
	if slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.Status.State == postgresql.Stuck }) {
		i.session.PeerHosts = "" // a name may have a new address
	}
	status := postgresql.Status{State: postgresql.Primary, NeedsRestart: state.NeedsRestart, IsOpen: v.me.Status.IsOpen, Slots: v.me.Status.Slots,
		LowersLimit: slices.Contains(state.LimitChanges, -1), RaisesLimit: slices.Contains(state.LimitChanges, 1)}
	status.IsArchiveFailing = i.isArchiveFailing()
	var in postgresql.Inspection
	var unsafe postgresql.Settings
	if problem == nil {
		status.StalledSinceMS, status.FullSinceMS = i.stalledSince(state), i.fullSince(state)
		in = i.inspectRunning(ctx, v, state.Live)
		status.Slots, problem = i.tendPrimarySlots(ctx, v, state)
		problem = errors.Join(problem, i.adaptStandbys(ctx, v, state), i.server.Settings.Reassert(state.Live), i.dropSlots(ctx, v, state))
		if err := i.confirmPosition(ctx, v, state); err != nil {
			i.logf("cannot record the confirmed position: %v", err)
		}
		problem, unsafe = errors.Join(problem, i.tendRolePassword(ctx, v)), i.secureSubscriptions(ctx, v, state.CommitSettings)
		status.IsOpen, status.Unreachable = in.ClientProblem() == "", i.unreachableStandbys(ctx, v, state.Senders)
	}
	switch job := i.currentJob(); {
	case errors.Is(problem, errNoCluster):
		return problem
	case state.ConfigError != "":
		status.HasConfigError, status.Note = true, in.FileError
	case problem != nil:
		status.Note = problem.Error()
	case job.Task == taskRestart && job.Error != "":
		status.Note = job.Error
	default:
		status.Note = i.primaryAdvice(state, in, unsafe)
		status.IsAdvice = status.Note != ""
	}
	return i.report(ctx, v, status, postgresql.PrimaryScore)
}

// primaryAdvice returns the note of a primary whose steps have succeeded, or "". Unsafe settings may be deliberate and last, so they
// hide nothing else.
func (i *instance) primaryAdvice(state server.PrimaryState, in postgresql.Inspection, unsafe postgresql.Settings) string {
	advice := cmp.Or(in.FileError, in.PeerError, in.AddressProblem(), i.archiveAdvice())
	if state.IsStartedByHand {
		advice = fmt.Sprintf("PostgreSQL was started outside the cluster, and lacks some of the agent's "+
			"settings. 'pcs postgresql restart %s %s' applies them", i.primitive(), i.node())
	} else if advice == "" && i.paramsProblem != nil {
		advice = i.paramsProblem.Error()
	}
	if advice == "" || len(unsafe) == 0 {
		return advice + unsafe.Warning()
	}
	return advice + ". Also, " + unsafe.Warning()
}

// adaptStandbys takes the next steps from the recorded synchronous set to the wanted one.
func (i *instance) adaptStandbys(ctx context.Context, v *view, state server.PrimaryState) error {
	alone, err := i.disconnectedFor(!slices.ContainsFunc(state.Senders, func(s postgresql.Sender) bool {
		return s.Streaming && strings.HasPrefix(s.Name, postgresql.NamePrefix)
	}))
	if err != nil || !v.Quorate {
		return err
	}
	if len(v.Record.Standbys) > 0 && !state.WaitsOnlyFor(v.Record.Standbys) {
		i.logf("synchronous_standby_names has been set to %q, so the standbys may lack commits", state.StandbyNames)
		if err := errors.Join(i.recordStandbys(ctx, v, nil), i.endBarrier()); err != nil {
			return err
		}
	}
	port, err := i.server.Processes.Port()
	if err != nil {
		return err
	}
	v.Record.Port, v.Record.Asynchronous = port, v.WantsAsynchronous(i.params.Mode) // a difference is recorded below
	limit := v.Record.ConfirmLimit(state.Flushed, i.params.MaxLoss)
	permitsMoreLoss := v.Record.Asynchronous && v.Record.Confirmed > limit
	if permitsMoreLoss {
		v.Record.Confirmed = limit
	}
	wanted := v.WantedStandbys(i.params.Mode, state.Senders, alone)
	change := postgresql.PlanSyncChange(v.Record.Standbys, wanted)
	// A record that was only read may yet be discarded. A new generation also releases the standbys that have sealed
	// themselves for a promotion that did not happen.
	hasSealed := slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.Status.Sealed && n.Status.SealedAt == v.Record.Generation })
	if hasSealed || permitsMoreLoss || i.session.Written != v.Record.Decision() || !slices.Equal(change.Before, v.Record.Standbys) {
		if err := i.recordStandbys(ctx, v, change.Before); err != nil {
			return err
		}
	}
	if !i.server.Settings.WaitsFor(wanted) && i.currentJob().Task == taskBarrier {
		if err := i.cancelJob(ctx); err != nil {
			return err
		}
	}
	if err := i.server.Settings.WaitFor(wanted); err != nil || !change.NeedsHandover {
		return err
	}
	isDone, err := i.awaitHandover(ctx, v, wanted, change.NeedsCheckpoint)
	if err != nil || !isDone {
		return err
	}
	return errors.Join(i.recordStandbys(ctx, v, wanted), i.endBarrier())
}

func (i *instance) recordStandbys(ctx context.Context, v *view, nodes []string) error {
	next := v.Record
	next.Standbys, next.Final, next.IsPending = nodes, 0, false
	return i.writeRecord(ctx, v, next)
}

// confirmPosition periodically raises the position below which no node is promoted.
func (i *instance) confirmPosition(ctx context.Context, v *view, state server.PrimaryState) error {
	if !v.Quorate || i.session.Written != v.Record.Decision() {
		return nil
	}
	err := i.updateSession(func(s *session) {
		if s.Sample == 0 && isDue(s.SampledAt, postgresql.ConfirmInterval) {
			s.Sample, s.SampledAt = state.Inserted, time.Now()
		}
	})
	position, isStored := v.Record.Confirmable(i.session.Sample, state.Flushed, state.Senders, i.params.MaxLoss)
	if err != nil || i.session.Sample == 0 || !isStored {
		return err
	}
	if next := v.Record; position > next.Confirmed {
		next.Confirmed = position
		if err := i.replaceRecord(ctx, v, next.String()); err != nil {
			return err
		}
		v.Record = next
		i.keepCopy(next, false)
	}
	return i.updateSession(func(s *session) { s.Sample = 0 })
}

func (i *instance) endBarrier() error {
	if job := i.currentJob(); job.Task == taskBarrier && !job.isActive {
		return i.runDir.remove(jobFile)
	}
	return nil
}

// awaitHandover waits briefly until the given nodes have every acknowledged commit, and confirm all further ones.
func (i *instance) awaitHandover(ctx context.Context, v *view, nodes []string, needsCheckpoint bool) (bool, error) {
	var mark *server.PrimaryState
	return server.PollFor(ctx, time.Second, func() (bool, error) {
		job := i.currentJob()
		state, err := i.server.SQL.ReadPrimary(ctx)
		switch {
		case err != nil || state.StandbyNames != server.StandbyNames(nodes) || !postgresql.ConfirmsOnly(nodes, state.Senders):
			return false, err
		case needsCheckpoint && job.isActive:
			return false, nil
		case needsCheckpoint && !(job.Task == taskBarrier && job.IsDone):
			return false, i.startJob(v, taskBarrier, postgresql.Primary)
		case mark == nil:
			mark = &state
		}
		return postgresql.HasTakenOver(nodes, state.Senders, mark.Flushed), nil
	})
}
