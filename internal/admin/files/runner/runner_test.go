package runner

import (
	"context"
	"encoding/gob"
	"errors"
	"io"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
)

func TestSummarize_ReturnsProblemOfEachFailedWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sets []files.Set
		want := map[string]string{"fine": "", "broken": "cannot start", "hung": TooSlow}
		for id := range want {
			sets = append(sets, files.Set{Resource: id, Paths: []string{"/srv/" + id}})
		}
		worker := Worker(func(ctx context.Context, job Job) (Result, error) {
			switch job.Sets[0].Resource {
			case "broken":
				return Result{}, errors.New("cannot start")
			case "hung":
				<-ctx.Done()
				return Result{}, ctx.Err()
			}
			return Result{Summaries: []Summary{{FileSummary: api.FileSummary{Resource: "fine"}}}}, nil
		})
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		got := map[string]string{}
		for _, s := range worker.Summarize(ctx, sets) {
			got[s.Resource] = s.Problem
		}
		if !maps.Equal(got, want) {
			t.Errorf("problems = %q, want %q", got, want)
		}
	})
}

// slowMachine starts a worker that makes progress for some minutes, and then hangs or succeeds.
type slowMachine struct {
	machine.Machine
	minutes int
	hangs   bool
	cmd     *launch.Cmd
}

func (m slowMachine) Start(_ context.Context, cmd *launch.Cmd) (machine.Child, error) {
	m.cmd = cmd
	return m, nil
}

func (slowMachine) PID() int { return 0 }

func (m slowMachine) Wait(ctx context.Context) error {
	for minute := 0; minute < m.minutes || m.hangs; minute++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Minute):
		}
		if minute < m.minutes {
			_, _ = io.WriteString(m.cmd.Stderr, Progress)
		}
	}
	return gob.NewEncoder(m.cmd.Stdout).Encode(Result{})
}

func TestProcess_EndsOnlyWorkerThatStalls(t *testing.T) {
	for m, want := range map[slowMachine]error{{minutes: 20}: nil, {minutes: 20, hangs: true}: errStalled, {hangs: true}: errStalled} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Duration(m.minutes)*time.Minute+StallTimeout+time.Second) // simulated
			defer cancel()
			began := time.Now()
			_, err := Process("", m)(ctx, Job{Request: &api.FileRequest{Action: api.FilesInstall}})
			if err != want || time.Since(began) < time.Duration(m.minutes)*time.Minute {
				t.Errorf("%+v: error = %v after %v, want %v", m, err, time.Since(began), want)
			}
		})
	}
}
