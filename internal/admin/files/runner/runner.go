package runner

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

// Worker runs a job. It abandons the job when ctx ends.
type Worker func(context.Context, Job) (Result, error)

// Process returns the Worker that starts a process for each job.
func Process(root paths.Root, m machine.Machine) Worker { return process{root, m}.run }

type process struct {
	root    paths.Root
	machine machine.Machine
}

// Sets returns the sets of a node according to doc, which it does not change.
func Sets(doc *cib.Document, node string) ([]files.Set, error) {
	if doc = doc.Copy(); !files.MayExist(doc) {
		return nil, nil
	}
	c, err := files.Unpack(doc, time.Now().Unix())
	if err != nil {
		return nil, err
	}
	return files.SetsOn(c, doc, node), nil
}

func (p process) run(ctx context.Context, job Job) (result Result, err error) {
	self, err := os.Executable()
	if err != nil {
		return result, err
	}
	var in, out bytes.Buffer
	var messages progressFilter
	if job.Request != nil { // the caller of a scan decides how long it waits
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		messages.timer = time.AfterFunc(StallTimeout, func() { cancel(errStalled) })
		defer messages.timer.Stop()
	}
	if err := gob.NewEncoder(&in).Encode(job); err != nil {
		return result, err
	}
	cmd := launch.Command(filepath.Join(filepath.Dir(self), "gpcs"), WorkerFlag)
	cmd.Env = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "GOMAXPROCS=1", paths.Env + "=" + string(p.root)}
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.Setsid, cmd.ResetOOMScore = "/", &in, &out, &messages, true, true
	if err = machine.Run(ctx, machine.Or(p.machine), cmd); err == nil {
		err = gob.NewDecoder(&out).Decode(&result)
	}
	switch {
	case err != nil && context.Cause(ctx) == errStalled:
		return result, errStalled
	case err != nil:
		return result, fmt.Errorf("the process that accesses the files has failed: %w %.500s", err, messages.String())
	case result.Error != "":
		return result, errors.New(result.Error)
	}
	return result, nil
}

// StallTimeout is how long the worker for a request may make no progress before it is killed. That has the effect of a crash: each file is
// old or new. The value exceeds the timeouts of a service's test and reload.
const StallTimeout = 150 * time.Second

var errStalled = fmt.Errorf("the process that accesses the files has made no progress for %d seconds, and was killed. A disk may hang",
	StallTimeout/time.Second)

// progressFilter collects a worker's standard error. Each Progress byte restarts the timer instead.
type progressFilter struct {
	timer *time.Timer // may be nil
	mu    sync.Mutex
	text  []byte
}

func (f *progressFilter) Write(p []byte) (int, error) {
	if f.timer != nil && bytes.Contains(p, []byte(Progress)) {
		f.timer.Reset(StallTimeout)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.text = append(f.text, bytes.ReplaceAll(p, []byte(Progress), nil)...)
	return len(p), nil
}

func (f *progressFilter) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return string(f.text)
}

// Batches divides sets among workers. Only the sets that have nothing but unit files share one, because they are on one disk.
func Batches(sets []files.Set) (batches [][]files.Set) {
	var units []files.Set
	for _, s := range sets {
		if s.HasOnlyUnitFiles() {
			units = append(units, s)
		} else {
			batches = append(batches, []files.Set{s})
		}
	}
	if units != nil {
		batches = append(batches, units)
	}
	return batches
}

// MaxWait is how long a caller waits for one worker before it starts the next one too.
const MaxWait = time.Second

// Summarize returns a summary for each set. If a worker fails or has not finished when ctx ends, its summaries have only a problem.
func (w Worker) Summarize(ctx context.Context, sets []files.Set) (summaries []api.FileSummary) {
	var workers sync.WaitGroup
	var mu sync.Mutex
	for _, batch := range Batches(sets) {
		done := make(chan struct{})
		workers.Go(func() {
			defer close(done)
			results := w.Scan(ctx, Job{Sets: batch})
			mu.Lock()
			defer mu.Unlock()
			for _, s := range results {
				summaries = append(summaries, s.FileSummary)
			}
		})
		select {
		case <-done:
		case <-time.After(MaxWait):
		}
	}
	workers.Wait()
	return summaries
}

// TooSlow is the problem of a scan that has not finished in time.
const TooSlow = "reading the files takes too long; the disk may be slow or hung"

// Scan runs a job without a request, and returns a summary for each of its sets. A failure of the worker becomes their problem.
func (w Worker) Scan(ctx context.Context, job Job) (summaries []Summary) {
	result, err := Result{}, ctx.Err()
	if err == nil {
		result, err = w(ctx, job)
	}
	problem := TooSlow
	switch {
	case err == nil && len(result.Summaries) == len(job.Sets):
		return result.Summaries
	case err == nil:
		problem = "the process that accesses the files has returned an incomplete result"
	case ctx.Err() == nil:
		problem = strings.TrimSpace(err.Error())
	}
	for _, set := range job.Sets {
		summaries = append(summaries, Summary{FileSummary: api.FileSummary{Resource: set.Resource, Problem: problem}})
	}
	return summaries
}
