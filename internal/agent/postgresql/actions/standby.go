package actions

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// tendStandby does the next step for an instance that is not the primary, and publishes its status and score.
func (i *instance) tendStandby(ctx context.Context, v *view) error {
	job := i.currentJob()
	if job.isActive && job.State != postgresql.Connecting { // the server and the data belong to the job
		return i.reportJob(ctx, v, job)
	}
	if v.me.IsUnmanaged && !i.server.Processes.IsRunning() { // an administrator may be working on the files
		return nil
	}
	if taken, err := i.takeRequest(ctx, v); taken || err != nil {
		return err
	}
	if hasRestarted := !job.isActive && job.Task == taskRestart; hasRestarted && !i.session.ExpectsServer {
		if err := i.startStandby(ctx); err != nil {
			return err
		}
	}
	hasOtherPrimary := v.HasRunningPrimary() && v.Record.Primary != i.node()
	isOtherPromoting := slices.ContainsFunc(v.Nodes, func(n postgresql.Node) bool {
		return n.Name != i.node() && n.Status.State == postgresql.Promoting
	})
	switch {
	case hasOtherPrimary && !i.isSealed(v):
		return i.follow(ctx, v)
	case isOtherPromoting && v.me.Status.State != "":
		return nil // the promoting node relies on the report
	}
	return i.awaitPrimary(ctx, v)
}

// reportJob publishes the progress of a job that has stopped the server.
func (i *instance) reportJob(ctx context.Context, v *view, j job) error {
	status := postgresql.Status{State: j.State, Progress: j.Progress, Note: j.Reason, Busy: j.Task != taskRejoin}
	if !v.HasRunningPrimary() {
		status.Data.Kind = postgresql.Incomplete
	}
	return i.report(ctx, v, status, postgresql.IneligibleScore)
}

// awaitPrimary publishes the node's data, and sets the score that an election would justify.
func (i *instance) awaitPrimary(ctx context.Context, v *view) error {
	if i.session.ExpectsServer && !i.server.Processes.IsReceiving() { // it would try to connect several times a second
		if err := i.server.Upstream.Detach(); err != nil {
			i.logf("%v", err)
		}
	}
	isHeldBack, serverErr := i.startForElection(ctx, v)
	if serverErr == nil && i.session.ExpectsServer {
		serverErr = i.checkSessions(ctx)
	}
	// A server that does not work still reports its position, because the election may need it.
	data, lag, err := i.describe(ctx, v.Record)
	if err != nil {
		i.logf("%v", err)
	}
	if isHeldBack && serverErr == nil { // the server starts before another node is promoted
		data.IsServed = true
	}
	last := v.me.Status
	status := postgresql.Status{
		State:    postgresql.Waiting,
		Data:     data,
		Lag:      postgresql.RoundLag(lag, i.params.MaxLag),
		IsBroken: serverErr != nil,
		// These are assessed only while the instance follows a primary. They still apply to the failover.
		IsUnready:      last.IsUnready,
		Slots:          postgresql.SlotStatus{IsIncomplete: last.Slots.IsIncomplete},
		DelaysReplay:   last.DelaysReplay,
		HasConfigError: last.HasConfigError && i.server.Config.Check(ctx) != nil,
	}
	if status.IsBroken {
		status.Note = fmt.Sprintf("on %s, %v", i.node(), serverErr)
	} else if last.State == postgresql.Waiting && !last.IsBroken {
		status.Note = last.Note // it is the reason of the last forecast
	}
	if err := i.publish(ctx, v, status); err != nil {
		return err
	}
	_, err = i.forecast(ctx, v)
	return err
}

// startForElection starts the stopped server as a standby, so that it can be promoted, or pass on its WAL. isHeldBack
// is true if it stays stopped because of keepsUnlogged. The error says why the server does not start, or would not.
func (i *instance) startForElection(ctx context.Context, v *view) (isHeldBack bool, err error) {
	data, _ := i.identify(ctx)
	// Before the first promotion, it is unknown which directories hold the database, so none is touched.
	holdsDatabase := v.Record.HasPrimary() && data.IsUsed() && !v.Record.IsForeign(data)
	if !holdsDatabase || i.session.ExpectsServer || i.currentJob().isActive {
		return false, nil
	}
	if i.isAboutToStop() || v.isDeleted() {
		return false, nil
	}
	if i.keepsUnlogged(ctx, v.Record) {
		return true, i.server.Config.Check(ctx)
	}
	return false, i.startStandby(ctx)
}

// forecast sets the score and the note from the published reports.
func (i *instance) forecast(ctx context.Context, v *view) (postgresql.Verdict, error) {
	election := i.election(v, false)
	verdict := election.Decide()
	status := v.me.Status
	if verdict.Outcome != postgresql.Undecided && !status.IsBroken {
		status.Note = verdict.Reason
	}
	return verdict, i.report(ctx, v, status, election.Score(verdict, i.params.MaxLag))
}

// awaitForecast repeats the forecast until the other instances, which have the same notification, have reported.
func (i *instance) awaitForecast(ctx context.Context, v *view) error {
	if i.election(v, false).Decide().Outcome != postgresql.Undecided || v.HasRunningPrimary() {
		return nil
	}
	_, err := server.PollFor(ctx, time.Second, func() (bool, error) {
		v, err := i.readCluster(ctx)
		if err != nil || v.me.Status.State != postgresql.Waiting {
			return false, err
		}
		verdict, err := i.forecast(ctx, v)
		return verdict.Outcome != postgresql.Undecided, err
	})
	return err
}

// takeRequest starts the job that an administrator has requested. It reports whether it has done so.
func (i *instance) takeRequest(ctx context.Context, v *view) (bool, error) {
	followsPrimary := !i.session.IsPrimary && v.HasRunningPrimary() && v.Record.Primary != i.node()
	var err error
	switch request := v.me.Request; {
	case request == "", request == postgresql.ForcePromotion(v.Record): // the latter is for the election
		return false, nil
	case request == postgresql.Rebuild && v.HasRunningPrimary() && v.IsLeavingSyncSet(i.node()):
		return false, nil // a later monitor takes it
	case request == postgresql.Restart && i.session.IsPrimary: // it keeps its role and its score
		return true, i.startRequestedJob(ctx, v, taskRestart, postgresql.Primary)
	case request == postgresql.Restart && i.server.Processes.IsRunning():
		err = i.startRequestedJob(ctx, v, taskRestart, postgresql.Restarting)
	case request == postgresql.Rebuild && followsPrimary:
		err = i.startRequestedJob(ctx, v, taskRebuild, postgresql.Copying)
	default:
		i.logf("ignoring the request %q, which does not apply now", request)
		return false, i.setAttribute(ctx, postgresql.RequestAttribute(i.primitive()), "")
	}
	if err != nil {
		return true, err
	}
	return true, i.setScore(ctx, v, postgresql.IneligibleScore)
}
