package command_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

// stalledCluster never completes an action of the resource "slow".
type stalledCluster struct{ *commandtest.Cluster }

func (c stalledCluster) WaitIdle(context.Context, time.Duration) (bool, error) {
	r, err := sched.Schedule(c.Doc, sched.Options{Now: c.Clock().Unix()})
	if err != nil {
		return false, err
	}
	// Each call runs only the starts or only the stops, so that a command which returns too early sees a wrong state.
	has := func(s *graph.Synapse, operation string) bool { return s.Actions[0].Operation == operation }
	synapses := slices.DeleteFunc(r.Graph.Synapses, func(s *graph.Synapse) bool {
		return s.Actions[0].Rsc != nil && s.Actions[0].Rsc.ID == "slow"
	})
	if slices.ContainsFunc(synapses, func(s *graph.Synapse) bool { return has(s, "stop") }) {
		synapses = slices.DeleteFunc(synapses, func(s *graph.Synapse) bool { return !has(s, "stop") })
	}
	r.Graph.Synapses = synapses
	simulate.RunFailing(c.Doc, r.Graph, func(id string) bool { return r.Cluster.Named(id) != nil }, c.Clock().Unix(), c.Failing)
	return false, nil
}

func TestWait_IgnoresOnlyUnrelatedBusyResources(t *testing.T) {
	const stopped, timeout = "target-role=Stopped", 5 * time.Second
	enable := resourcecmd.EnableResources{IDs: []string{"b"}, Wait: command.WaitFor(timeout)}
	for _, tc := range []struct {
		name, constraints string
		change            command.Change
		want              string // in the output, or in the error if it is a timeout
	}{
		{"enable", "", enable, "resource 'b' is running on"},
		{"move", "", resourcecmd.MoveResource{Placement: resourcecmd.Placement{Resource: "a", Node: "n2"}, Timeout: timeout},
			"resource 'a' is running on node 'n2'"},
		{"dependent", `<rsc_order id="o" first="b" then="slow" kind="Optional"/>`, enable, "waiting timeout"},
		{"chain through a set", `<rsc_order id="o" first="b" then="a" kind="Optional"/><rsc_order id="s" kind="Optional">` +
			`<resource_set id="s1"><resource_ref id="a"/><resource_ref id="slow"/></resource_set></rsc_order>`, enable, "waiting timeout"},
		{"slow is part of the command", "", resourcecmd.EnableResources{IDs: []string{"b", "slow"}, Wait: command.WaitFor(timeout)}, "waiting timeout"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := commandtest.NewCluster(t, commandtest.Dummy("a", "resource-stickiness=100")+commandtest.Dummy("b", stopped)+commandtest.Dummy("slow", stopped),
				commandtest.Location("a", "n1", "1")+tc.constraints)
			resource.Enable(c.Doc, []string{"slow"})
			err := tc.change.Run(t.Context(), stalledCluster{c})
			got := c.Output.String()
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, tc.want) {
				t.Errorf("Run() gave %q (output %q), want %q", got, c.Output.String(), tc.want)
			}
		})
	}
}
