package runner

import (
	"context"
	"errors"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/api"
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
