package actions

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// tendStandby does the next step for an instance that is not the primary, and publishes its status and score. The
// instance follows a running primary, unless it is sealed. Otherwise it reports its data for an election.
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
	// A job clears ExpectsServer, so the exit of a restarted server would otherwise not count as a failure.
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

// reportJob publishes the progress of a job that has stopped the server. The instance cannot be promoted meanwhile.
func (i *instance) reportJob(ctx context.Context, v *view, j job) error {
	mayBeRequested := j.Task != taskRejoin // the command that has requested a job waits while the instance is busy
	status := postgresql.Status{State: j.State, Progress: j.Progress, Note: j.Reason, Busy: mayBeRequested}
	if !v.HasRunningPrimary() { // without any report, an election would keep waiting for this instance
		status.Data.Kind = postgresql.Incomplete
	}
	return i.report(ctx, v, status, postgresql.IneligibleScore)
}

// awaitPrimary prepares an instance that follows no primary for an election. It starts the server, publishes the
// report, and sets the score that the election would justify. It does not wait.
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
	// A server that is held back starts in the notification that announces another node's promotion, so that node can
	// count on fetching its WAL.
	if isHeldBack && serverErr == nil {
		data.IsServed = true
	}
	if err := i.publish(ctx, v, i.waitingStatus(ctx, v.me.Status, data, lag, serverErr)); err != nil {
		return err
	}
	_, err = i.forecast(ctx, v)
	return err
}

// waitingStatus returns the status that replaces last while the instance follows no primary. serverErr says why its
// server does not work. The election then refuses this node, and avoids it as a source of WAL.
func (i *instance) waitingStatus(ctx context.Context, last postgresql.Status, data postgresql.Data, lag int64,
	serverErr error) postgresql.Status {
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
	return status
}

// startForElection starts the stopped server as a standby, so that it can be promoted, or pass on its WAL. isHeldBack
// is true if it stays stopped to keep its unlogged tables. The error says why the server does not start, or would not.
func (i *instance) startForElection(ctx context.Context, v *view) (isHeldBack bool, err error) {
	data, _ := i.identify(ctx)
	// Before the first promotion, it is unknown which directories hold the database, so none is touched.
	holdsDatabase := v.Record.HasPrimary() && data.IsUsed() && !v.Record.IsForeign(data)
	if !holdsDatabase || i.session.ExpectsServer || i.currentJob().isActive {
		return false, nil
	}
	if i.isAboutToStop() || v.isDeleted() { // the server would be stopped again at once
		return false, nil
	}
	if i.keepsUnlogged(ctx, v.Record) {
		return true, i.server.Config.Check(ctx)
	}
	return false, i.startStandby(ctx)
}

// forecast holds the election on the published reports, sealed or not, and sets the score from its verdict. The
// scheduler thus chooses a node whose promotion is likely to be allowed. The note tells the administrator why this node
// is refused.
func (i *instance) forecast(ctx context.Context, v *view) (postgresql.Verdict, error) {
	i.consultWitness(ctx, v)
	election := i.unsealedElection(v)
	verdict := election.Decide()
	status := v.me.Status
	// An undecided election has no result to show. A broken instance's note has its error, which the election quotes.
	if verdict.Outcome != postgresql.Undecided && !status.IsBroken {
		status.Note = verdict.Reason
	}
	return verdict, i.report(ctx, v, status, election.Score(verdict, i.params.MaxLag))
}

// forecastWait is how long a notification waits for the other instances' reports. It delays the transition.
const forecastWait = time.Second

// awaitForecast repeats an undecided forecast until the other instances, which have the same notification, have
// reported. An instance that is faster than the others would otherwise get its score only in its next monitor, and the
// promotion could be delayed until then.
func (i *instance) awaitForecast(ctx context.Context, v *view) error {
	if i.unsealedElection(v).Decide().Outcome != postgresql.Undecided || v.HasRunningPrimary() {
		return nil
	}
	_, err := server.PollFor(ctx, forecastWait, func() (bool, error) {
		v, err := i.readCluster(ctx)
		if err != nil || v.me.Status.State != postgresql.Waiting {
			return false, err
		}
		verdict, err := i.forecast(ctx, v)
		return verdict.Outcome != postgresql.Undecided, err
	})
	return err
}

// takeRequest starts the job that an administrator has requested, and reports whether it has done so. A standby loses
// its score, because the job stops its server. A request that does not apply is deleted, so that it cannot take effect
// later.
func (i *instance) takeRequest(ctx context.Context, v *view) (bool, error) {
	followsPrimary := !i.session.IsPrimary && v.HasRunningPrimary() && v.Record.Primary != i.node()
	var waited time.Duration
	err := i.updateSession(func(s *session) { waited = s.Request.observe(string(v.me.Request)) })
	if err != nil {
		return false, err
	}
	switch request := v.me.Request; {
	case request == "", request == postgresql.ForcePromotion(v.Record): // the latter is for the election
		return false, nil
	case v.IsLeavingSyncSet(i.node(), i.params.Mode, waited):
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
