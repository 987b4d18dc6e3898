package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/history/store"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

// parseCommandRequest converts the body of a "plan" or "do" request to a library command and its call parameters.
func parseCommandRequest(ctx context.Context, request api.CommandRequest) (library.Command, library.Call, error) {
	call := library.Call{Params: request.Params, Reason: request.Reason, Version: request.Version, FromSession: core.IsMasked(ctx)}
	c, known := library.Find(request.Command)
	if !known {
		return c, call, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("unknown command '%s'", request.Command)}
	}
	if seconds := request.ConfirmWithinS; seconds != 0 {
		least, most := int64(command.MinConfirmTimeout/time.Second), int64(command.MaxConfirmTimeout/time.Second)
		if seconds < least || seconds > most {
			return c, call, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("invalid confirm_within value %d: use %d to %d seconds", seconds, least, most)}
		}
		call.ConfirmWithin = time.Duration(seconds) * time.Second
	}
	for _, option := range request.Force {
		switch report.OverrideFlag(option) {
		case report.Force:
			call.Force = true
		case report.SkipOffline:
			call.SkipOffline = true
		default:
			return c, call, &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("invalid force option %q: use --force or --skip-offline", option)}
		}
	}
	return c, call, nil
}

// plan returns what a command would do, as "pcs plan" does.
func (s *Server) plan(r *http.Request, user auth.User, request api.CommandRequest) (any, error) {
	c, call, err := parseCommandRequest(r.Context(), request)
	if err != nil {
		return nil, err
	}
	plan, err := s.Library.Preview(r.Context(), s.LibraryCaller(user), c, call)
	if err != nil {
		return nil, err
	}
	plan.Errors = withOverrides(plan.Errors)
	return plan, nil
}

// forceHint matches the end of a message that has to equal that of pcs, which names the overriding option only in its text.
var forceHint = lazyregexp.Of(`[,.] [Uu]se --force to override| \(use --force to override\)`)

// withOverrides moves each forceHint from the message to the field Force, in place.
func withOverrides(list []api.Refusal) []api.Refusal {
	for i, r := range list {
		if forceHint().MatchString(r.Text) {
			list[i].Force, list[i].Message = string(report.Force), forceHint().ReplaceAllString(cmp.Or(r.Message, r.Text), "")
		}
	}
	return list
}

// runCommand serves "do". If the request names a configuration version, the command's first write must be based on that
// version. The command continues if the client disconnects.
func (s *Server) runCommand(r *http.Request, user auth.User, request api.CommandRequest) (any, error) {
	c, call, err := parseCommandRequest(r.Context(), request)
	if err != nil {
		return nil, err
	}
	if !s.Allowed(user, c.Need) {
		return nil, &api.Error{Code: api.CodeDenied, Message: "user " + user.Name + " does not have permission for this operation"}
	}
	if request.Version != "" { // The write checks the version again. This check covers commands that do not write the CIB.
		doc, err := s.Cluster.Document(r.Context(), false)
		if err != nil {
			return nil, err
		}
		if current := doc.Version().Configuration(); current != request.Version {
			return nil, &api.Error{Code: api.CodeConflict, Message: command.VersionConflict(request.Version, current).Error()}
		}
	}
	var outcome library.Outcome
	task, ok := s.Tasks.Start(user, library.TaskCommand{Name: request.Command}, s.Now(), func(ctx context.Context, _ func(library.Report)) library.Outcome {
		outcome = s.Library.Run(ctx, s.LibraryCaller(user), c, call)
		return outcome
	})
	if !ok {
		return nil, &api.Error{Code: api.CodeBusy, Message: "too many commands are in progress"}
	}
	select {
	case <-task.Done():
		return commandResponse(outcome)
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// commandResponse converts the outcome of a command to the response of "do".
func commandResponse(outcome library.Outcome) (any, error) {
	if message, found := outcome.Error(command.CodeVersionConflict); found {
		return nil, &api.Error{Code: api.CodeConflict, Message: message}
	}
	if message, found := outcome.Error(library.CodeBusy); found {
		return nil, &api.Error{Code: api.CodeBusy, Message: message}
	}
	done := api.CommandResult{OK: outcome.Finish == library.Success, Lines: []string{}, Errors: withOverrides(outcome.Refusals())}
	for _, r := range outcome.Reports {
		done.Lines = append(done.Lines, r.Message.Message)
	}
	if outcome.Finish == library.Exception {
		done.Lines = append(done.Lines, "The command ended unexpectedly and may have been applied. See the history and the log of gpcsd.")
	}
	var lines []string
	data, _ := outcome.Result.(json.RawMessage)
	if json.Unmarshal(data, &lines) == nil {
		done.Lines = append(done.Lines, lines...)
	}
	if len(data) > 0 && string(data) != "null" {
		done.Result = data
	}
	return done, nil
}

// whatIf returns the plan for what the cluster would do if a node were lost.
func (s *Server) whatIf(r *http.Request, user auth.User, request api.WhatIf) (any, error) {
	doc, err := s.Readable(r.Context(), user, true)
	if err != nil {
		return nil, err
	}
	if cib.NodeStateByName(doc, request.Lost) == nil {
		return nil, &api.Error{Code: api.CodeNotFound, Message: fmt.Sprintf("node '%s' is not in the cluster", request.Lost)}
	}
	state, _, err := s.ReadableState(r.Context(), user)
	if err != nil {
		return nil, err
	}
	now := s.Now()
	in := nodestate.Services(state, doc, now)
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil, err
	}
	fencing := &decisions.FencingFacts{Tests: in.FenceTests, Tested: doc}
	after, err := forecast.New(doc, c, forecast.Facts{Now: now, Votes: in.Tally, Fencing: fencing}).Lose(request.Lost)
	if err != nil {
		return nil, err
	}
	outlook, err := after.Outlook()
	if err != nil {
		return nil, err
	}
	stopped, err := after.Forecaster().LeftStopped(doc, outlook.End)
	if err != nil {
		return nil, err
	}
	for _, o := range service.ObstaclesOnPath(in.StartObstacles, after.Path) {
		stopped = append(stopped, service.DescribeObstacle(o)+". To fix that, "+service.ObstacleRemedy(o)+".")
	}
	var downtimes []string
	if p, err := s.historyFor(r.Context(), user); err == nil {
		// Ignore the error, because the plan is useful even without the downtime estimate.
		_ = p.query(now.Add(-historyLookback), now, func(q *store.Query) { downtimes = q.EstimateDowntimes(outlook.Outages) })
	}
	return api.Plan{Downtimes: downtimes, Version: doc.Version().Configuration(), Diff: []string{}, AlreadyPending: outlook.AlreadyPlanned, Stopped: stopped,
		Stages: []api.PlanStage{{Changes: outlook.Changes, Disruptive: outlook.Disruptive, Steps: outlook.Steps, NeverSettles: outlook.Endless}}}, nil
}
