package runner

import (
	"strings"
	"testing"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

func TestUnusualOutput(t *testing.T) {
	r, rsc := &Runner{}, graph.Resource{ID: "web"}
	r.rememberUsualOutput(Request{Rsc: rsc, Action: ophistory.Monitor}, ophistory.Outcome{RC: ophistory.RCNotRunning, Stderr: "noise\nstopped\n"})
	r.rememberUsualOutput(Request{Rsc: rsc, Action: ophistory.Monitor, IntervalMS: 1}, ophistory.Outcome{Stderr: "noise\n"})
	for operation, want := range map[string]string{ophistory.Start: "cause", ophistory.Monitor: "stopped\ncause"} {
		failure := ophistory.Result{Op: ophistory.Op{Rsc: rsc, Operation: operation}, Outcome: ophistory.Outcome{RC: 1, Stderr: "noise\nstopped\ncause"}}
		if got := strings.TrimSpace(r.UnusualOutput(failure)); got != want {
			t.Errorf("UnusualOutput(%s) = %q, want %q", operation, got, want)
		}
	}
}
