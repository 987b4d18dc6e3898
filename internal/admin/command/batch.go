package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// MaxBatchSteps is the maximum number of steps in a Batch.
const MaxBatchSteps = 100

// CodeNotBatchable is the report code for a step that does more than edit the configuration.
const CodeNotBatchable = "COMMAND_NOT_ALLOWED_IN_BATCH"

// These are the bounds of Job.ConfirmWithin and --confirm-within. The minimum leaves time to check the result and
// confirm it. The maximum keeps users from forgetting that a change is pending.
const (
	MinConfirmTimeout = 5 * time.Second
	MaxConfirmTimeout = 7 * 24 * time.Hour
)

// Batch runs several edits on one copy of the CIB, and stores the result as one change. Each step sees the result of
// the steps before it. If a step fails, nothing is stored.
type Batch struct {
	Steps []BatchStep
	// CheckEachStep also applies the ACLs to the CIB after each step, not only to the final result.
	CheckEachStep bool
	// AfterStep, if not nil, is called with the CIB after each successful step. It must not change or keep the CIB.
	AfterStep func(*cib.Document) `json:"-"`
}

// BatchStep is one step of a Batch.
type BatchStep struct {
	Name   string // the API command, for messages
	Change Change
}

// StepLabel returns the prefix of the messages about a step. index counts from zero.
func StepLabel(index int, name string) string { return fmt.Sprintf("Step %d (%s): ", index+1, name) }

// Run implements Change. The steps run inside the edit, so after a conflict all of them run again on the newer CIB.
func (r Batch) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) (reports report.List) {
		d := &draft{outer: env, doc: doc}
		for i, step := range r.Steps {
			for _, stepReport := range r.runStep(ctx, d, markContinued(step.Change, r.Steps[i+1:])) {
				reports = append(reports, stepReport.At(StepLabel(i, step.Name), "batch_step", i+1))
			}
			if reports.Failed() { // info reports describe changes, but a failed batch changes nothing
				return slices.DeleteFunc(reports, func(r report.Report) bool { return r.Severity == report.Info })
			}
			if r.AfterStep != nil {
				r.AfterStep(doc)
			}
		}
		return reports
	})
}

// runStep runs one step on the draft and returns its reports, which contain an error if the step failed.
func (r Batch) runStep(ctx context.Context, d *draft, change Change) report.List {
	if !IsConfigEdit(change) {
		return report.List{report.Stop(CodeNotBatchable, errOutsideCIB.Error())}
	}
	d.reports = nil
	err := change.Run(ctx, d)
	if err == nil && r.CheckEachStep {
		err = d.outer.CheckEdit(ctx, d.replay)
	}
	var coded *Error
	switch {
	case err == nil || errors.Is(err, errReported):
		return d.reports
	case errors.As(err, &coded):
		return append(d.reports, coded.Report)
	}
	return append(d.reports, report.Stop("", err.Error()))
}

var _ = Declare(Reversible, func(r *Batch) Descriptor {
	return Descriptor{
		Print: r.print,
		API:   []API{NewAPI("batch", auth.Write, param.Custom("steps", api.ParamJSON, r.readSteps))},
	}
})

// print returns a summary. A batch has no single command line, so the worker joins the lines of the steps.
func (r *Batch) print() Line {
	l := NewLine("batch")
	for _, step := range r.Steps {
		l = l.Arg(step.Name)
	}
	return l
}

// encodedStep is a BatchStep as JSON.
type encodedStep struct {
	Name string
	Job  json.RawMessage
}

// MarshalJSON implements json.Marshaler.
func (s BatchStep) MarshalJSON() ([]byte, error) {
	job, err := Job{Request: s.Change}.Encode()
	if err != nil {
		return nil, err
	}
	return json.Marshal(encodedStep{s.Name, job})
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *BatchStep) UnmarshalJSON(data []byte) error {
	var encoded encodedStep
	if err := decodeStrictly(data, &encoded); err != nil {
		return err
	}
	job, err := DecodeJob(encoded.Job)
	if err != nil {
		return err
	}
	change, ok := job.Request.(Change)
	if !ok {
		return fmt.Errorf("request type %T cannot be a step of a batch", job.Request)
	}
	*s = BatchStep{encoded.Name, change}
	return nil
}

// Continuable is a Change whose checks depend on the later steps of its batch.
type Continuable interface {
	Change
	// FollowedBy returns the change to run in place of this one. ok is false if the later steps do not affect it.
	FollowedBy(later []BatchStep) (change Change, ok bool)
}

// markContinued returns the change to run for a step of a batch.
func markContinued(step Change, later []BatchStep) Change {
	if c, ok := step.(Continuable); ok {
		if continued, ok := c.FollowedBy(later); ok {
			return continued
		}
	}
	return step
}

// MustOnlyEditCIB reports whether the request is a step of a batch, or a change that the cluster may roll back.
func MustOnlyEditCIB(env Env) bool {
	_, isBatch := OutsideBatch(env)
	call, isCall := env.(Invocation)
	return isBatch || isCall && call.RollsBack()
}
