package library

import (
	"context"
	"encoding/json"
	"log/slog"
	"reflect"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
)

func TestRunner_RemoveNodesChecksCIBFirst(t *testing.T) {
	for flags, force := range map[string]bool{`[]`: false, `["FORCE"]`: true} {
		var got command.Request
		worker := func(_ context.Context, _ auth.User, input []byte) ([]byte, error) {
			job, err := command.DecodeJob(input)
			if err != nil {
				return nil, err
			}
			got = job.Request
			return json.Marshal(command.Result{Reports: report.List{report.NewError("RESOURCES_STILL_ON_NODE", "refused")}})
		}
		c, _ := Find("cluster.remove_nodes")
		caller := Caller{User: auth.User{Name: auth.Superuser}, Allowed: func(auth.Level) bool { return true }}
		outcome := NewRunner(paths.Root(t.TempDir()), slog.New(slog.DiscardHandler), worker).Run(t.Context(), caller, c,
			Call{Params: map[string]json.RawMessage{"node_list": json.RawMessage(`["n2"]`), "force_flags": json.RawMessage(flags)}})
		if want := (clustercmd.CheckNodeRemoval{Nodes: []string{"n2"}, Force: force}); !reflect.DeepEqual(got, want) {
			t.Errorf("force_flags %s: the worker received %+v, want %+v", flags, got, want)
		}
		if outcome.Finish != Fail || len(outcome.Reports) != 1 {
			t.Errorf("force_flags %s: outcome = %+v, want only the report of the check", flags, outcome)
		}
	}
}
