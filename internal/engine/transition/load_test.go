package transition

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
)

// independentActions returns a graph of actions without inputs. Each argument has the form "OPERATION NODE" or
// "OPERATION SOURCE TARGET".
func independentActions(actions ...string) *graph.Graph {
	g := &graph.Graph{}
	for i, text := range actions {
		a := &graph.Action{ID: i + 1, Kind: graph.RscOp, Key: fmt.Sprintf("a%d", i+1)}
		var from, to string
		fmt.Sscan(text, &a.Operation, &from, &to)
		a.Node = from
		if to != "" {
			a.Attrs = []value.Attr{{Name: "CRM_meta_migrate_source", Value: from}, {Name: "CRM_meta_migrate_target", Value: to}}
		}
		if a.Operation == "stonith" {
			a.Kind = graph.Cluster
		}
		g.Synapses = append(g.Synapses, &graph.Synapse{ID: i, Actions: []*graph.Action{a}})
	}
	return g
}

func TestLoad_PerNodeLimit(t *testing.T) {
	load := NewLoad()
	load.Node = func(name string) int { return map[string]int{"big": 3, "small": 1, "none": 0}[name] }
	g := independentActions("start big", "start small", "start small", "start big", "monitor big", "start big", "start none", "start none", "stonith small")
	tr := New(g, 1, "u", load)
	if got := started(tr.Next()); got != "a1 a2 a4 a5 a7 a9" {
		t.Fatalf("first Next() = %q, want a1 a2 a4 a5 a7 a9", got)
	}
	tr.Confirm(2, true)
	tr.Confirm(9, true)
	if got := started(tr.Next()); got != "a3" {
		t.Fatalf("second Next() = %q, want a3", got)
	}
	tr.Confirm(5, true)
	tr.Confirm(7, true)
	if got := started(tr.Next()); got != "a6 a8" {
		t.Fatalf("third Next() = %q, want a6 a8", got)
	}
}

// Actions in flight from an earlier transition count against the limits. A transition that waits for them is running,
// not stuck.
func TestLoad_SharedBetweenTransitions(t *testing.T) {
	load := NewLoad()
	load.Node = func(string) int { return 1 }
	before, after := New(independentActions("start n"), 1, "u", load), New(independentActions("start n"), 2, "u", load)
	before.Next()
	if got := started(after.Next()); got != "" || after.Outcome() != Running {
		t.Fatalf("Next() = %q with outcome %d, want no actions and Running", got, after.Outcome())
	}
	before.Confirm(1, true)
	if got := started(after.Next()); got != "a1" {
		t.Fatalf("Next() after the earlier transition finished = %q, want a1", got)
	}
}

func TestLoad_MigrationCountsOnBothNodes(t *testing.T) {
	load := NewLoad()
	load.Migrations = 1
	tr := New(independentActions("migrate_to a b", "migrate_to c b", "start b", "migrate_to c d", "migrate_to e d"), 1, "u", load)
	if got := started(tr.Next()); got != "a1 a3 a4" {
		t.Fatalf("first Next() = %q, want a1 a3 a4", got)
	}
	tr.Confirm(1, true)
	if got := started(tr.Next()); got != "" {
		t.Fatal("a node has two migrations:", got)
	}
	tr.Confirm(4, true)
	if got := started(tr.Next()); got != "a2" && got != "a2 a5" {
		t.Fatalf("last Next() = %q, want a2 and optionally a5", got)
	}
}

// withNotifyPriority gives the synapses with the given indices the priority of post-notifications.
func withNotifyPriority(g *graph.Graph, synapses ...int) *graph.Graph {
	for _, i := range synapses {
		g.Synapses[i].Priority = Infinity
	}
	return g
}

// notifyGraph returns a graph in which actions 1 and 2 start clone instances, 3 marks their completion, and 4 is the
// post-notification. Action 5 is an ordinary dependent of 1.
func notifyGraph() *graph.Graph {
	return withNotifyPriority(parseGraph("1 op", "2 op", "3 pseudo 1 2", "4 op 3", "5 op 1"), 2, 3)
}

func TestTransition_PostNotificationsRunAfterAbort(t *testing.T) {
	for _, c := range []struct {
		name     string
		priority int
		ok       bool
		want     string
	}{
		{"configuration changed", Infinity, true, "a4"},
		{"configuration changed, a start failed", Infinity, false, "a4"},
		{"a start failed", 0, false, "a4"},
		{"membership changed", Always, true, ""},
	} {
		tr := New(notifyGraph(), 1, "u", NewLoad())
		tr.Next()
		if c.priority > 0 {
			tr.Abort("x", c.priority)
		}
		tr.Confirm(1, true)
		if got := started(tr.Next()); got != "" && c.priority > 0 {
			t.Errorf("%s: started %s after the abort, want nothing", c.name, got)
		}
		tr.Confirm(2, c.ok)
		if got := started(tr.Next()); got != c.want {
			t.Errorf("%s: started %q, want %q", c.name, got, c.want)
		}
		tr.Confirm(4, true)
		tr.Confirm(5, true)
		if tr.Next(); tr.Outcome() != Stopped {
			t.Errorf("%s: outcome = %d, want Stopped", c.name, tr.Outcome())
		}
	}
}

func TestTransition_WithheldIsNotStuck(t *testing.T) {
	tr := New(parseGraph("1 op", "2 op 1", "3 op"), 1, "u", NewLoad())
	tr.Withhold(1)
	if got := started(tr.Next()); got != "a3" {
		t.Fatalf("Next() = %q, want a3", got)
	}
	tr.Confirm(3, true)
	if tr.Next(); tr.Outcome() != Held {
		t.Fatalf("outcome = %d, want Held", tr.Outcome())
	}
}

func TestTransition_HasRemainingDependents(t *testing.T) {
	for _, c := range []struct {
		name  string
		graph *graph.Graph
		want  bool
	}{
		{"all instances start", notifyGraph(), true},
		{"one instance did not start", withNotifyPriority(parseGraph("1 op", "2 op 5", "3 pseudo 1 2", "4 op 3", "5 op 1"), 2, 3), false},
		{"two paths to the notification", withNotifyPriority(parseGraph("1 op", "2 pseudo 1", "3 pseudo 2", "4 op 2 3"), 1, 2, 3), true},
		{"no notifications", parseGraph("1 op", "2 op", "3 pseudo 1 2", "4 op 3"), false},
	} {
		tr := New(c.graph, 1, "u", NewLoad())
		tr.Next()
		tr.Abort("x", Infinity)
		if got := tr.HasRemainingDependents(1); got != c.want {
			t.Errorf("%s: HasRemainingDependents(1) = %v, want %v", c.name, got, c.want)
		}
	}
}

// A slow start occupies the only slot of a node. A virtual IP that the daemon manages itself does not wait for the
// slot, but one that needs the agent does.
func TestLoad_BuiltinVirtualIPIsNotThrottled(t *testing.T) {
	load := NewLoad()
	load.Node = func(string) int { return 1 }
	g := independentActions("start n", "start n", "start n")
	for _, s := range g.Synapses[1:] {
		s.Actions[0].Rsc = &graph.Resource{ID: "vip", Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}
		s.Actions[0].Attrs = []value.Attr{{Name: "ip", Value: "192.168.1.100"}}
	}
	needsAgent := g.Synapses[1].Actions[0]
	needsAgent.Attrs = append(needsAgent.Attrs, value.Attr{Name: "network_namespace", Value: "blue"})
	tr := New(g, 1, "u", load)
	if got := started(tr.Next()); got != "a1 a3" {
		t.Fatalf("first Next() = %q, want a1 a3", got)
	}
	tr.Confirm(3, true)
	if got := started(tr.Next()); got != "" {
		t.Fatalf("second Next() = %q, want no actions", got)
	}
	tr.Confirm(1, true)
	if got := started(tr.Next()); got != "a2" {
		t.Fatalf("third Next() = %q, want a2", got)
	}
}

func TestLoad_ConnectionsHaveTheirOwnLimit(t *testing.T) {
	load := NewLoad()
	load.Node = func(string) int { return 1 }
	g := independentActions(slices.Repeat([]string{"start n"}, connectionLimit+3)...)
	for _, s := range g.Synapses[:connectionLimit+1] {
		s.Actions[0].Rsc = &graph.Resource{ID: "r", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	}
	tr := New(g, 1, "u", load)
	if got := tr.Next(); len(got) != connectionLimit+1 || got[connectionLimit].ID != connectionLimit+2 {
		t.Fatalf("first Next() = %q, want %d connections and the first agent", started(got), connectionLimit)
	}
	tr.Confirm(1, true)
	if got := tr.Next(); len(got) != 1 || got[0].ID != connectionLimit+1 {
		t.Fatalf("Next() after a connection = %q, want only the last connection", started(got))
	}
	tr.Confirm(connectionLimit+2, true)
	if got := tr.Next(); len(got) != 1 || got[0].ID != connectionLimit+3 {
		t.Fatalf("Next() after the first agent = %q, want the second agent", started(got))
	}
}

// Actions 1 and 2 fail each time, and there is one slot.
func TestLoad_RepeatedActionsDoNotStarveOthers(t *testing.T) {
	load := NewLoad()
	load.Batch = 1
	first := func() string {
		tr := New(parseGraph("1 op", "2 op", "3 op"), 1, "u", load)
		actions := tr.Next()
		tr.Confirm(actions[0].ID, false)
		return started(append(actions, tr.Next()...))
	}
	for i, want := range []string{"a1", "a2", "a3", "a1"} {
		if got := first(); got != want {
			t.Errorf("transition %d starts %q, want %s", i, got, want)
		}
	}
	New(parseGraph(), 1, "u", load).Next()
	if got := first(); got != "a1" {
		t.Errorf("after a complete transition, the next one starts %q, want a1", got)
	}
}
