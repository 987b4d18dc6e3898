package library

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
)

// Worker runs a worker process as a user, with input as its standard input, and returns its standard output.
type Worker func(ctx context.Context, user auth.User, input []byte) ([]byte, error)

// Caller is the user for whom a command runs.
type Caller struct {
	User auth.User
	// Allowed reports whether the user has a pcsd permission.
	Allowed func(auth.Level) bool
	// Restricted reports whether ACLs may hide a part of the CIB from the user.
	Restricted func(context.Context) bool
	// ResolveCloneID returns the ID of the clone that a name such as "db-master" refers to, or else the name itself.
	ResolveCloneID func(ctx context.Context, name string) string
}

// Call holds the parameters of a command and the conditions under which it runs.
type Call struct {
	Params map[string]json.RawMessage
	// Force sets every override of the command. SkipOffline leaves out nodes that cannot be reached.
	Force, SkipOffline bool
	// Version, Reason, RequestTimeout and ConfirmWithin are described at command.Job.
	Version, Reason               string
	RequestTimeout, ConfirmWithin time.Duration
	// FromSession is true for a web UI session, whose responses have their secrets masked.
	FromSession bool
	// Progress, if not nil, receives each report of a multi-node command as it arrives.
	Progress func(Report)
}

// Runner runs commands. It is safe for concurrent use.
type Runner struct {
	// Machine opens the connections to other nodes. It must not change after the first command.
	Machine machine.Machine

	root   paths.Root
	log    *slog.Logger
	worker Worker
	// The pools are separate, so that readers cannot block writers, and previews cannot block changes.
	// Changes wait for the cluster, so they must not block the recovery commands, such as fencing, that would unblock
	// the cluster.
	changes, recovery, writerQueries, readerQueries pool
}

// NewRunner returns a runner for the node whose files are under root.
func NewRunner(root paths.Root, log *slog.Logger, worker Worker) *Runner {
	return &Runner{root: root, log: log, worker: worker,
		changes:       newPool("changes", MaxChanges),
		recovery:      newPool("fencing and stop commands", MaxRecovery),
		writerQueries: newPool("plans and queries", MaxWriterQueries),
		readerQueries: newPool("plans and queries of read-only users", MaxReaderQueries),
	}
}

// Run checks the caller's permission and the parameters, and then runs a command.
func (r *Runner) Run(ctx context.Context, caller Caller, c Command, call Call) Outcome {
	if !caller.Allowed(c.Need) {
		return failure(report.NewError(CodeNotAuthorized, "Current user is not authorized for this operation"))
	}
	if c.NeedsWholeCIB && caller.Restricted(ctx) {
		return failure(report.NewError(CodeNotAuthorized, needsWholeCIB(caller)))
	}
	p, request, err := decode(c, withCurrentCloneIDs(ctx, caller, c, call), func() bool { return !caller.Restricted(ctx) })
	if err != nil {
		return invalidPayload(c, err)
	}
	if p.ValidationDenied {
		return failure(report.NewError(CodeNotAuthorized, "Access control lists apply to user "+caller.User.Name+
			", so the agent cannot be run with this user's parameters. Omit enable_agent_self_validation"))
	}
	if request, err = authorizeSteps(ctx, caller, request); err != nil {
		return failure(report.NewError(CodeNotAuthorized, err.Error()))
	}
	release, err := r.poolFor(caller, request, c.Need != auth.Read).acquire(ctx)
	if err != nil {
		return failure(report.NewError(CodeBusy, err.Error()))
	}
	defer release()
	direct, isDirect := request.(command.DaemonCall)
	if !isDirect || c.Need != auth.Read {
		r.log.Info("library command", "command", c.Name, "user", caller.User.Name)
	}
	if isDirect {
		return r.runDirectly(ctx, c.Name, direct)
	}
	if c.InDaemon {
		return r.runRollout(ctx, caller.User, request.(command.DaemonRollout), call)
	}
	job := command.Job{Request: request, Version: call.Version, Reason: call.Reason, RequestTimeout: call.RequestTimeout, ConfirmWithin: call.ConfirmWithin}
	result, err := r.runWorker(ctx, caller.User, job)
	switch {
	case err != nil:
		return exception()
	case result.Reports.Failed():
		return Outcome{Finish: Fail, Reports: convertReports(result.Reports)}
	}
	return Outcome{Finish: Success, Reports: convertReports(result.Reports), Result: result.Data}
}

// Preview returns what a command would do. The route must have checked the read permission, which is enough unless
// c.PlanContactsHosts or c.PlanReadsRootFiles is set. A refusal is an *api.Error.
func (r *Runner) Preview(ctx context.Context, caller Caller, c Command, call Call) (*api.Plan, error) {
	unplannable := &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("'%s' cannot be planned", c.Name)}
	if c.InDaemon {
		return nil, unplannable
	}
	if c.NeedsWholeCIB && caller.Restricted(ctx) {
		return nil, &api.Error{Code: api.CodeDenied, Message: needsWholeCIB(caller)}
	}
	if c.PlanContactsHosts && !caller.Allowed(c.Need) {
		return nil, &api.Error{Code: api.CodeDenied,
			Message: fmt.Sprintf("planning '%s' contacts the new host, so it requires the '%s' permission", c.Name, c.Need)}
	}
	if c.PlanReadsRootFiles && !caller.Allowed(c.Need) {
		return nil, &api.Error{Code: api.CodeDenied,
			Message: fmt.Sprintf("planning '%s' reads files of root, so it requires the '%s' permission", c.Name, c.Need)}
	}
	mayRunAgents := func() bool { return caller.Allowed(c.Need) && !caller.Restricted(ctx) }
	_, request, err := decode(c, withCurrentCloneIDs(ctx, caller, c, call), mayRunAgents)
	if err != nil {
		return nil, &api.Error{Code: api.CodeInvalid, Message: err.Error(), Refusal: new(api.RefusalOf(payloadReport(c, err)))}
	}
	if _, ok := command.LineOf(request); !ok {
		return nil, unplannable
	}
	result, err := r.Execute(ctx, caller, command.Job{Request: request, Preview: true})
	if err != nil || result.Plan != nil {
		return result.Plan, err
	}
	var texts []string
	for _, failed := range result.Reports {
		texts = append(texts, failed.Text)
	}
	return nil, &api.Error{Code: api.CodeInvalid, Message: strings.Join(texts, "\n")}
}

// Execute runs a job in a worker. The route must have checked the caller's permission.
// If too many jobs are in progress, the error is an *api.Error with the code api.CodeBusy.
func (r *Runner) Execute(ctx context.Context, caller Caller, job command.Job) (command.Result, error) {
	_, changes := command.LineOf(job.Request)
	release, err := r.poolFor(caller, job.Request, changes && !job.Preview).acquire(ctx)
	if err != nil {
		return command.Result{}, &api.Error{Code: api.CodeBusy, Message: err.Error()}
	}
	defer release()
	return r.runWorker(ctx, caller.User, job)
}

func needsWholeCIB(caller Caller) string {
	return "CIB ACLs apply to user " + caller.User.Name + ", and they cannot restrict this command. Run it as root or hacluster"
}

// decode checks the parameters of a call. It returns their values and the request.
func decode(c Command, call Call, mayRunAgents func() bool) (*param.Values, command.Request, error) {
	values, err := param.Parse(c.Parameters, call.Params)
	if err != nil {
		return nil, nil, err
	}
	if err := call.checkNotMasked(); err != nil {
		return nil, nil, err
	}
	values.Force, values.SkipOffline, values.MayRunAgents = call.Force, call.SkipOffline, mayRunAgents
	request := c.Decode(values)
	if call.ConfirmWithin != 0 && !command.CanRollBack(request) {
		values.Fail(fmt.Errorf("the cluster cannot roll back '%s'. Omit confirm_within", c.Name))
	}
	return values, request, values.Err
}

func (r *Runner) poolFor(caller Caller, request command.Request, change bool) pool {
	switch {
	case change && command.IsRecovery(request):
		return r.recovery
	case change:
		return r.changes
	case caller.Allowed(auth.Write):
		return r.writerQueries
	}
	return r.readerQueries
}

func (r *Runner) runWorker(ctx context.Context, user auth.User, job command.Job) (result command.Result, err error) {
	data, err := job.Encode()
	if err == nil {
		data, err = r.worker(ctx, user, data)
	}
	if err == nil {
		err = json.Unmarshal(data, &result)
	}
	if err != nil {
		r.log.Error("command worker failed", "request", fmt.Sprintf("%T", job.Request), "user", user.Name, "err", err)
		return command.Result{}, errors.New("the command worker failed; see the gpcsd log")
	}
	return result, nil
}

func (r *Runner) runDirectly(ctx context.Context, name string, request command.DaemonCall) Outcome {
	result, err := request.Call(ctx, r.root)
	var coded *command.Error
	switch {
	case errors.As(err, &coded):
		return failure(coded.Report)
	case err != nil:
		r.log.Error("library command failed", "command", name, "err", err)
		return exception()
	}
	if reports, ok := result.(report.List); ok {
		return Outcome{Finish: Success, Reports: convertReports(reports)}
	}
	return Outcome{Finish: Success, Reports: []Report{}, Result: result}
}
