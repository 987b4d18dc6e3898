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
	var messages strings.Builder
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
	case err != nil:
		return result, fmt.Errorf("the process that accesses the files has failed: %w %.500s", err, messages.String())
	case result.Error != "":
		return result, errors.New(result.Error)
	}
	return result, nil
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

// Summarize returns the summaries that are complete before ctx ends.
func (w Worker) Summarize(ctx context.Context, sets []files.Set) (summaries []api.FileSummary) {
	var workers sync.WaitGroup
	var mu sync.Mutex
	for _, batch := range Batches(sets) {
		if ctx.Err() != nil {
			break
		}
		done := make(chan struct{})
		workers.Go(func() {
			defer close(done)
			result, _ := w(ctx, Job{Sets: batch}) // the caller falls back to the background comparison
			mu.Lock()
			defer mu.Unlock()
			for _, s := range result.Summaries {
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
