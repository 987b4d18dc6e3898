package runner

import (
	"context"
	"slices"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// A node that loses quorum closes its remote node connections and rejects earlier requests to connect, because the
// other partition takes over these connections.
func TestWithdraw_ClosesRemoteConnections(t *testing.T) {
	var actions []string
	r, err := New(Options{Root: paths.Root(t.TempDir()), NoCgroups: true, DisconnectRemotes: func() []string { return []string{"r1"} },
		Connections: func(_ context.Context, req Request) ophistory.Outcome {
			actions = append(actions, req.Action)
			return ophistory.Outcome{}
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	run := func(action string, epoch int64) ophistory.Outcome {
		return r.Run(t.Context(), Request{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"},
			Action: action, Timeout: time.Minute, Epoch: epoch})
	}
	before := r.Epoch()
	run(ophistory.Start, before)
	if withdrawn, err := r.Withdraw(); err != nil || !slices.Equal(withdrawn, []string{"r1"}) {
		t.Errorf("Withdraw() = %q, %v, want [r1]", withdrawn, err)
	}
	for _, action := range []string{ophistory.Start, ophistory.MigrateFrom} {
		if out := run(action, before); out != ophistory.NotStarted(staleStartReason) {
			t.Errorf("%s requested before the withdrawal = %+v, want it rejected", action, out)
		}
	}
	run(ophistory.Stop, before)
	run(ophistory.Start, r.Epoch())
	if want := []string{ophistory.Start, ophistory.Stop, ophistory.Start}; !slices.Equal(actions, want) {
		t.Errorf("actions run = %q, want %q", actions, want)
	}
}
