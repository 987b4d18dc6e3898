package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/resource"
	"gpcs/internal/cli/status"
)

// serveJob reads a command.Job from standard input, runs it, and writes its command.Result to standard output.
// The exit status is 1 if the job failed. The worker has the privileges of its parent process and does not check
// permissions itself.
func serveJob(ctx context.Context, env console.Env) int {
	var job command.Job
	var result command.Result
	input, err := io.ReadAll(env.Stdin)
	if err == nil {
		job, err = command.DecodeJob(input)
	}
	if err == nil {
		result = runJob(ctx, env, job)
	} else {
		result.Reports = withError(nil, err)
	}
	if err := json.NewEncoder(env.Stdout).Encode(result); err != nil || result.Reports.Failed() {
		return 1
	}
	return 0
}

// worker runs one job and collects its reports.
type worker struct {
	call    *console.Call
	mu      sync.Mutex
	reports report.List
	steps   []api.PlanCommand // set if the request is a batch
}

func runJob(ctx context.Context, env console.Env, job command.Job) command.Result {
	env.Stdin, env.Stdout = strings.NewReader(""), io.Discard
	if line, ok := command.LineOf(job.Request); ok {
		env = env.WithCommandLine("pcs", line.Argv())
	}
	w := &worker{}
	w.call = &console.Call{Env: env, CommandLine: &console.CommandLine{}, Job: job, OnReport: w.collect, ConfirmWithin: job.ConfirmWithin}
	defer w.call.CloseConnections()
	if job.Preview {
		plan, err := w.preview(ctx)
		return command.Result{Plan: plan, Reports: withError(nil, err)}
	}
	var result command.Result
	data, err := w.run(ctx)
	if err == nil && command.CanRollBack(job.Request) {
		err = w.call.ConcludeUnchanged()
	}
	if w.call.WarnAboutFaults(ctx, err); err == nil {
		w.call.WarnUnusedReason()
		if u := w.call.Unconfirmed(); u != nil && job.ConfirmWithin > 0 {
			w.collect(report.NewInfo("CHANGE_AWAITS_CONFIRMATION", fmt.Sprintf("Change %s will be rolled back in %s unless you confirm it", u.Numbers(", "), u.Within)))
		}
		result.Data, err = json.Marshal(data)
	}
	result.Reports = withError(w.reports, err)
	return result
}

func (w *worker) collect(r report.Report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reports = append(w.reports, r)
}

// run runs the job's request and returns its result, which is nil for a change.
func (w *worker) run(ctx context.Context) (any, error) {
	c := w.call
	switch r := c.Job.Request.(type) {
	case resourcecmd.DisableResources:
		r.Simulate = resource.Simulator(c)
		return nil, r.Run(ctx, c)
	case command.Batch:
		var err error
		w.steps, err = runBatch(ctx, c, r)
		return nil, err
	case command.Change:
		return nil, r.Run(ctx, c)
	case command.Query:
		_, precedesChange := r.(clustercmd.CheckNodeRemoval)
		c.ReadOnly = !precedesChange
		return r.Query(ctx, c)
	case configcmd.Undo:
		return nil, history.Undo(ctx, c, r)
	case statuscmd.CheckDaemons:
		return status.CheckDaemons(ctx, c, r), nil
	case statuscmd.ShowStatus:
		var text strings.Builder
		c.Stdout = &text
		err := status.Show(ctx, c, r)
		return strings.TrimSuffix(text.String(), "\n"), err
	}
	return nil, fmt.Errorf("request type %T has no implementation", c.Job.Request)
}

// preview runs the job's request on a copy of the CIB. If the request would fail, the plan contains the errors.
func (w *worker) preview(ctx context.Context) (*api.Plan, error) {
	c := w.call
	line, ok := command.LineOf(c.Job.Request)
	if !ok {
		return nil, fmt.Errorf("request type %T cannot be planned", c.Job.Request)
	}
	p := &console.Planned{Now: c.Clock()}
	c.Plan = p // set before the first request to a daemon, so that the client is read-only
	if onNodes, ok := c.Job.Request.(command.NodeChange); !ok || onNodes.AffectsResources() {
		doc, err := c.LiveCIB(ctx)
		switch {
		case err == nil:
			p.Doc, p.First, p.Before = doc.Copy(), doc, doc
		case !ok:
			return nil, err
		}
	}
	if _, err := w.run(ctx); err != nil {
		w.reports, p = withError(w.reports, err), &console.Planned{}
	} else if p.Doc != nil {
		c.WarnIfACLsLockOut(p)
		if err := completePlan(ctx, c, p); err != nil {
			return nil, err
		}
	}
	h := newPlanCollector(c, line.Argv())
	h.reports = w.reports
	plan := h.plan(p)
	plan.Batchable, plan.CanRollBack = command.IsConfigEdit(c.Job.Request), command.CanRollBack(c.Job.Request)
	if w.steps != nil {
		plan.Line, plan.Commands = c.HistoryLine, w.steps
		if p.Doc != nil {
			plan.Created = createdResources(p.First, p.Doc)
		}
	}
	return &plan, nil
}

// withError appends a report for the error that ended a request, unless the reports already explain it.
func withError(reports report.List, err error) report.List {
	var coded *command.Error
	delivered := errors.Is(err, console.ErrUnable) || errors.Is(err, rollout.ErrFailed) || errors.As(err, new(console.ExitError))
	switch {
	case err == nil || delivered && reports.Failed():
		return reports
	case errors.As(err, &coded):
		return append(reports, coded.Report)
	}
	return append(reports, report.Stop("", err.Error()))
}
