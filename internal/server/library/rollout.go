package library

import (
	"context"
	"errors"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// runRollout runs a command that involves several nodes, and passes each report to call.Progress as it arrives.
// The command runs in gpcsd: it mostly waits for other nodes, and must be able to roll back when it is cancelled.
func (r *Runner) runRollout(ctx context.Context, user auth.User, request command.DaemonRollout, call Call) Outcome {
	known, err := auth.LoadKnownHosts(r.root.KnownHosts())
	if err != nil {
		r.log.Error("failed to read known-hosts", "err", err)
		return exception()
	}
	peers := client.New(client.Options{Root: r.root, Machine: r.Machine, Timeout: call.RequestTimeout, As: &user})
	defer peers.Close()
	outcome := Outcome{Finish: Success, Reports: []Report{}}
	emit := func(reports ...report.Report) {
		for _, converted := range convertReports(reports) {
			outcome.Reports = append(outcome.Reports, converted)
			if call.Progress != nil {
				call.Progress(converted)
			}
		}
	}
	if checked, ok := request.(command.Prechecked); ok {
		job := command.Job{Request: checked.Precheck(), RequestTimeout: call.RequestTimeout}
		result, err := r.runWorker(ctx, user, job)
		if err != nil {
			return exception()
		}
		if emit(result.Reports...); result.Reports.Failed() {
			outcome.Finish = Fail
			return outcome
		}
	}
	env := &rollout.Env{Root: r.root, Peers: peers, Known: known, Report: emit}
	work, err := request.PlanRollout(ctx, env)
	if err == nil {
		err = work.Run(ctx)
	}
	if err == nil {
		return outcome
	}
	if !errors.Is(err, rollout.ErrFailed) {
		emit(report.NewError("COMMAND_FAILED", err.Error()))
	}
	outcome.Finish = Fail
	return outcome
}
