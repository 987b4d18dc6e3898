package resourcecmd

import (
	"context"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/status"
)

// refreshRecorder is the environment of an empty cluster. It records the refresh requests.
type refreshRecorder struct {
	command.Env
	requests []api.RefreshRequest
}

func (*refreshRecorder) ClusterView(context.Context, error) (*status.View, error) {
	return &status.View{}, nil
}
func (*refreshRecorder) DryRun() bool            { return false }
func (*refreshRecorder) Report(...report.Report) {}
func (e *refreshRecorder) Refresh(_ context.Context, r api.RefreshRequest) error {
	e.requests = append(e.requests, r)
	return nil
}

func TestForgetHistory_SendsIntervalInMilliseconds(t *testing.T) {
	for interval, want := range map[string]string{"": "", "0": "0", "10": "10000", "10s": "10000", "1min": "60000", "500ms": "500"} {
		env := &refreshRecorder{}
		err := ForgetHistory{Operation: "monitor", Interval: interval, OnlyFailed: true}.Run(t.Context(), env)
		if err != nil || len(env.requests) != 1 || env.requests[0].Interval != want {
			t.Errorf("interval %q: Run() = %v and sent %+v, want one request with interval %q", interval, err, env.requests, want)
		}
	}
	for _, interval := range []string{"soon", "-5s"} {
		env := &refreshRecorder{}
		if err := (ForgetHistory{Operation: "monitor", Interval: interval}).Run(t.Context(), env); err == nil || len(env.requests) > 0 {
			t.Errorf("interval %q: Run() = %v and sent %+v, want an error and no request", interval, err, env.requests)
		}
	}
}
