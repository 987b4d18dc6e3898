package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
)

// WorkerFlag is the only argument of a worker: a gpcs process that reads one Job from standard input and writes one
// Result to standard output. Requests therefore never appear in a process list, and their memory, CPU time and
// panics do not affect gpcsd.
const WorkerFlag = "--worker"

// Job is a request for a worker process, together with its execution options.
type Job struct {
	Request Request `json:"-"`
	// Preview computes the effect of the request and changes nothing.
	Preview bool
	// Version is the configuration version ("admin_epoch.epoch") that the CIB must have at the job's first write.
	// If it is empty, the request applies to any version.
	Version string
	// Reason is recorded in the history.
	Reason string
	// ConfirmWithin, if not zero, makes the cluster roll the change back unless it is confirmed within this time.
	ConfirmWithin time.Duration `json:",omitempty"`
	// RequestTimeout limits each request to a daemon. Zero selects the default.
	RequestTimeout time.Duration
}

// Result is the outcome of a Job.
type Result struct {
	Reports report.List     // contains an error if the job failed
	Data    json.RawMessage `json:",omitempty"` // the result of a query
	Plan    *api.Plan       `json:",omitempty"` // the result of a preview
}

// CodeVersionConflict is the report code for a Job.Version that is out of date. Nothing was changed.
const CodeVersionConflict = "CIB_VERSION_CONFLICT"

// VersionConflict returns the error for a Job.Version that is out of date.
func VersionConflict(expected, actual string) error {
	return Errorf(CodeVersionConflict, report.Payload{"expected_version": expected, "actual_version": actual},
		"the configuration was changed after this change was planned: expected version %s, found %s. No changes were made", expected, actual)
}

// encodedJob is a Job as JSON. The format is private to one version of gpcs.
type encodedJob struct {
	Job
	Type   string
	Fields json.RawMessage
}

// Encode returns the job as the input of a worker.
func (j Job) Encode() ([]byte, error) {
	fields, err := json.Marshal(j.Request)
	if err != nil {
		return nil, fmt.Errorf("encode request: %w", err)
	}
	return json.Marshal(encodedJob{Job: j, Type: reflect.TypeOf(j.Request).Name(), Fields: fields})
}

// DecodeJob reads the input of a worker. It rejects unknown fields, so that a worker of another version does not
// ignore a condition.
func DecodeJob(data []byte) (Job, error) {
	var encoded encodedJob
	if err := decodeStrictly(data, &encoded); err != nil {
		return Job{}, fmt.Errorf("decode job: %w", err)
	}
	for _, declared := range declarations {
		if t := declared.request; t.Name() == encoded.Type {
			request := reflect.New(t)
			if err := decodeStrictly(encoded.Fields, request.Interface()); err != nil {
				return Job{}, fmt.Errorf("decode %s: %w", encoded.Type, err)
			}
			encoded.Request = request.Elem().Interface()
			return encoded.Job, nil
		}
	}
	return Job{}, fmt.Errorf("decode job: unknown request type %q", encoded.Type)
}

func decodeStrictly(data []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	return d.Decode(into)
}
