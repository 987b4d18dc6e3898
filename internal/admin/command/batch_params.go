package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/base/report"
)

// MaxBatchBytes is the maximum size of the steps of a batch as JSON. It bounds the batch's entry in the history.
const MaxBatchBytes = 256 << 10

// stepRequest is one item of the parameter "steps".
type stepRequest struct {
	Command string                     `json:"command"`
	Params  map[string]json.RawMessage `json:"params"`
	Force   []string                   `json:"force"`
}

// readSteps decodes the parameter "steps".
func (r *Batch) readSteps(p *param.Values, _ string) {
	steps, err := stepRequests(p)
	p.Fail(err)
	for i, step := range steps {
		change, err := decodeStep(p, step)
		if err != nil {
			p.Fail(fmt.Errorf("%s%w", StepLabel(i, step.Command), err))
			return
		}
		r.Steps = append(r.Steps, BatchStep{Name: step.Command, Change: change})
	}
}

// stepRequests returns the parameter "steps", after checking its form and its size.
func stepRequests(p *param.Values) ([]stepRequest, error) {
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
		return nil, fmt.Errorf("the batch size is %d bytes, and the limit is %d. Split the batch",
			len(data), MaxBatchBytes)
	case strict.Decode(&steps) != nil:
		return nil, errors.New(`wrong value type for field "steps" - should be a list of objects with ` +
			`"command", "params" and optionally "force"`)
	case len(steps) == 0:
		return nil, errors.New(`field "steps" is empty`)
	case len(steps) > MaxBatchSteps:
		return nil, fmt.Errorf("the batch has %d steps, and the limit is %d. Split the batch",
			len(steps), MaxBatchSteps)
	}
	return steps, nil
}

// decodeStep decodes a step of the batch whose parameters are in p.
func decodeStep(p *param.Values, step stepRequest) (Change, error) {
	errNotAnEdit := errors.New("the command is not a plain edit of the configuration, so it cannot be part " +
		"of a batch. Run it on its own")
	c, known := FindEndpoint(step.Command)
	switch {
	case !known:
		return nil, errors.New("unknown command")
	case c.InDaemon || c.Name == "batch":
		return nil, errNotAnEdit
	}
	inner, err := param.Parse(c.Parameters, step.Params)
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
	request := c.Decode(inner)
	change, ok := request.(Change)
	if !ok || !IsConfigEdit(request) {
		return nil, errNotAnEdit
	}
	p.ValidationDenied = p.ValidationDenied || inner.ValidationDenied
	return change, inner.Err
}
