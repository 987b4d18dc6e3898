package library

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// MaxBatchBytes is the maximum size of the steps of a batch as JSON. It bounds the batch's entry in the history.
const MaxBatchBytes = 256 << 10

// batchCommand returns the command "batch". Its steps are other commands, so package command cannot decode it.
func batchCommand() Command {
	c := newCommand(command.API{Name: "batch", Need: auth.Write,
		Params: []param.Param{param.Custom("steps", api.ParamJSON, nil)}})
	c.decode = decodeBatch
	return c
}

// stepRequest is one item of the parameter "steps".
type stepRequest struct {
	Command string                     `json:"command"`
	Params  map[string]json.RawMessage `json:"params"`
	Force   []string                   `json:"force"`
}

func decodeBatch(p *decoder) command.Request {
	var batch command.Batch
	steps, err := p.stepRequests()
	if err != nil {
		p.Fail(err)
		return batch
	}
	for i, step := range steps {
		change, err := p.decodeStep(step)
		if err != nil {
			p.Fail(fmt.Errorf("%s%w", command.StepLabel(i, step.Command), err))
			break
		}
		batch.Steps = append(batch.Steps, command.BatchStep{Name: step.Command, Change: change})
	}
	return batch
}

// stepRequests returns the parameter "steps", after checking its form and its size.
func (p *decoder) stepRequests() ([]stepRequest, error) {
	data, err := json.Marshal(p.Items("steps"))
	if err != nil {
		return nil, err
	}
	var steps []stepRequest
	strict := json.NewDecoder(strings.NewReader(string(data)))
	strict.DisallowUnknownFields()
	switch {
	case p.Force || p.SkipOffline:
		return nil, errors.New(`a batch cannot be forced as a whole. Set "force" in the steps that need it`)
	case len(data) > MaxBatchBytes:
		return nil, fmt.Errorf("the batch size is %d bytes, and the limit is %d. Split the batch", len(data), MaxBatchBytes)
	case strict.Decode(&steps) != nil:
		return nil, errors.New(`wrong value type for field "steps" - should be a list of objects with "command", "params" and optionally "force"`)
	case len(steps) == 0:
		return nil, errors.New(`field "steps" is empty`)
	case len(steps) > command.MaxBatchSteps:
		return nil, fmt.Errorf("the batch has %d steps, and the limit is %d. Split the batch", len(steps), command.MaxBatchSteps)
	}
	return steps, nil
}

// decodeStep decodes a step of the batch that p belongs to, and records its command in p.steps.
func (p *decoder) decodeStep(step stepRequest) (command.Change, error) {
	errNotAnEdit := errors.New("the command is not a plain edit of the configuration, so it cannot be part of a batch. Run it on its own")
	c, known := p.find(step.Command)
	switch {
	case !known:
		return nil, errors.New("unknown command")
	case c.decode == nil || c.Name == "batch":
		return nil, errNotAnEdit
	}
	inner, err := param.Parse(c.parameters, step.Params)
	if err != nil {
		return nil, err
	}
	for _, option := range step.Force {
		if report.OverrideFlag(option) != report.Force {
			return nil, fmt.Errorf("invalid force option %q: use --force", option)
		}
		inner.Force = true
	}
	inner.MayRunAgents = p.MayRunAgents
	request := c.decode(&decoder{Values: inner})
	change, ok := request.(command.Change)
	if !ok || !command.IsConfigEdit(request) {
		return nil, errNotAnEdit
	}
	p.steps = append(p.steps, c)
	p.ValidationDenied = p.ValidationDenied || inner.ValidationDenied
	return change, inner.Err
}

// authorizeSteps checks that the caller may run each of a batch's commands on its own. It returns the request with the
// ACL checks that the caller needs. Any other request is returned unchanged.
func authorizeSteps(ctx context.Context, caller Caller, steps []Command, request command.Request) (command.Request, error) {
	batch, ok := request.(command.Batch)
	if !ok {
		return request, nil
	}
	batch.CheckEachStep = caller.Restricted(ctx)
	for i, c := range steps {
		switch {
		case !caller.Allowed(c.Need):
			return nil, fmt.Errorf("%suser %s does not have the '%s' permission", command.StepLabel(i, c.Name), caller.User.Name, c.Need)
		case c.NeedsWholeCIB && batch.CheckEachStep:
			return nil, errors.New(command.StepLabel(i, c.Name) + needsWholeCIB(caller))
		}
	}
	return batch, nil
}
