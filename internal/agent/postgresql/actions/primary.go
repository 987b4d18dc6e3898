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

// monitorPrimary checks a server that accepts writes. One that the cluster has not promoted is a failure, because the
// record does not cover its commits.
func (i *instance) monitorPrimary(ctx context.Context) error {
	if !i.isPromoted() {
		return failure{failedPromoted, errors.New("PostgreSQL runs as a primary, but the cluster has not promoted it")}
	}
	i.exitCode = runningPromoted
	if i.isProbe() {
		return i.restorePrimaryAttributes(ctx)
	}
	err := i.tolerate(i.tendPrimary(ctx))
	_ = i.updateSession(func(s *session) { // without it, the recovery only takes longer
		s.HasFailed, s.HasFailedDisk = err != nil, errors.Is(err, errWALStalled)
	})
	if err != nil {
		return failure{failedPromoted, err}
	}
	return nil
}

// restorePrimaryAttributes publishes the status and the score of the recorded primary if they are missing. They are
// lost if cluster services restart in maintenance mode. Without a score, the primary would be demoted.
func (i *instance) restorePrimaryAttributes(ctx context.Context) error {
	v, err := i.readCluster(ctx)
	if err == nil && v.Record.Primary == i.node() && v.me.Status.State == "" {
		return i.tolerate(i.report(ctx, v, postgresql.Status{State: postgresql.Primary}, postgresql.PrimaryScore))
	}
	return nil
}

// notifyPrimary handles a notification on the primary. It does not query a server whose monitor has failed, because the
// query can hang, and the recovery waits for the notification. If the resource's failure-timeout passed in that time,
// the failed primary would stay in place.
func (i *instance) notifyPrimary(ctx context.Context, event string) error {
	if i.currentJob().isRestarting() || i.session.HasFailed || !i.server.Processes.IsRunning() {
		return nil
	}
	switch {
	case event == "pre-demote": // this shortens the shutdown, during which clients cannot write
		ctx, cancel := context.WithTimeout(ctx, i.timeout()/2)
		defer cancel()
		return i.server.SQL.Checkpoint(ctx)
	case event == "post-promote" && !i.currentJob().isActive:
		// The control file shows the new timeline only after a checkpoint. pg_rewind reads it from there, so the old
		// primary cannot rejoin before that.
		withoutRecord := &view{} // a checkpoint does not depend on the record
		return i.startJob(withoutRecord, taskCheckpoint, postgresql.Primary)
	case event == "pre-stop": // the standbys leave the synchronous set while they still confirm commits
		return errors.Join(i.expectStops(strings.Fields(i.meta("notify_stop_uname"))), i.tendPrimary(ctx))
	case event == "post-stop": // commits may be waiting for a standby whose stop was not announced
		return errors.Join(i.expectStops(nil), i.tendPrimary(ctx))
	}
	return nil
}

// tendPrimary adapts the synchronous set and the slots to the standbys. Only a server that opens no session, or that
// has been replaced, is a failure: a primary whose standbys cannot be managed still serves its clients.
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
	switch {
	case v.me.IsInMaintenance:
		return i.tendInMaintenance(ctx, v, state, queryErr)
	case v.HasPrimaryFailed(refusal, lasted):
		return fmt.Errorf("PostgreSQL has opened no session for %v: %w", lasted.Round(time.Second), queryErr)
	case !v.Record.HasPrimary(): // someone has replaced the record by a new one
		return errors.New("the record has been reset, so the cluster chooses its primary again")
	case v.Record.Primary != i.node(): // any further commit would be lost, so the stop cannot wait for the cluster
		replaced := fmt.Errorf("the cluster has promoted %s instead", v.Record.Primary)
		return errors.Join(replaced, i.server.Lifecycle.Stop(ctx, abortAtOnce))
	}
	if err := i.checkWAL(v, state); err != nil { // after a failed query, state shows no stall
		return err
	}
	if taken, err := i.takeRequest(ctx, v); taken || err != nil {
		return err
	}
	i.tendArchive(v)
	return i.manageStandbys(ctx, v, state, queryErr)
}

// manageStandbys does the primary's periodic work, and publishes its status. queryErr is the error in reading state. A
// step that fails becomes the note of the status, and does not keep the other steps from running.
func (i *instance) manageStandbys(ctx context.Context, v *view, state server.PrimaryState, queryErr error) error {
	if slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool { return n.Status.State == postgresql.Stuck }) {
		i.session.PeerHosts = "" // a name may have a new address
	}
	status := postgresql.Status{
		State:            postgresql.Primary,
		NeedsRestart:     state.NeedsRestart,
		LowersLimit:      slices.Contains(state.LimitChanges, -1),
		RaisesLimit:      slices.Contains(state.LimitChanges, 1),
		IsArchiveFailing: i.isArchiveFailing(),
		// These two keep their values while the server cannot be queried.
		IsOpen: v.me.Status.IsOpen,
		Slots:  v.me.Status.Slots,
		// Only a monitor asks the witness, because a transition waits for a notification.
		Witness:       v.me.Status.Witness,
		WitnessReason: v.me.Status.WitnessReason,
	}
	problem := queryErr
	var in postgresql.Inspection
	var unsafe postgresql.Settings
	if queryErr == nil {
		i.noteOutages(state, &status)
		in = i.inspectRunning(ctx, v, state.Live)
		status.Certificate = i.describeCertificate(in)
		status.Slots, problem = i.tendPrimarySlots(ctx, v, state)
		// Status.Witness already says why the witness refuses, and a note would blame the server.
		if err := i.adaptStandbys(ctx, v, state); !errors.Is(err, errNoSwap) || status.Witness == "" {
			problem = errors.Join(problem, err)
		}
		problem = errors.Join(problem, i.server.Settings.Reassert(state.Live))
		problem = errors.Join(problem, i.dropSlots(ctx, v, state))
		if err := i.confirmPosition(ctx, v, state); errors.Is(err, errInvariant) {
			problem = errors.Join(problem, err)
		} else if err != nil {
			i.logf("cannot record the confirmed position: %v", err)
		}
		problem = errors.Join(problem, i.tendRolePassword(ctx, v))
		unsafe = i.secureSubscriptions(ctx, v, state.CommitSettings)
		status.IsOpen = in.ClientProblem() == ""
		status.Unreachable = i.unreachableStandbys(ctx, v, state.Senders)
		status.Disconnected = i.disconnectedStandbys(v, state.Senders)
		status.Provides = i.surveyPrimary(ctx, v)
	}
	if i.Action == "monitor" {
		w, err := i.tendNonce(ctx, v)
		if errors.Is(err, errReplaced) { // its clients would read outdated rows
			return errors.Join(err, i.server.Lifecycle.Stop(ctx, abortAtOnce))
		}
		status.SetWitness(w, v.Record)
		problem = errors.Join(problem, err)
	}
	switch job := i.currentJob(); {
	case errors.Is(problem, errNoCluster): // the status could not be published either
		return problem
	case state.ConfigError != "":
		status.HasConfigError = true
		status.Note = in.FileError
	case problem != nil:
		status.Note = problem.Error()
	case job.Task == taskRestart && job.Error != "":
		status.Note = job.Error
	default:
		status.Note = i.primaryAdvice(state, in, unsafe, status.Refused.Text)
		status.IsAdvice = status.Note != ""
		isHidden := state.IsStartedByHand || in.FileError != "" || in.PeerError != ""
		if in.AddressProblem() != "" && !isHidden {
			status.NoteKind = postgresql.MissesVirtualIP
		}
	}
	return i.report(ctx, v, status, postgresql.PrimaryScore)
}

// primaryAdvice returns the note of a primary whose steps have succeeded, or "". Unsafe settings may be deliberate and
// last, so they hide nothing else.
func (i *instance) primaryAdvice(state server.PrimaryState, in postgresql.Inspection,
	unsafe postgresql.Settings, refusedLogin string) string {
	advice := cmp.Or(in.FileError, in.PeerError, in.AddressProblem(), i.archiveAdvice(), refusedLogin)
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
