package transition

import (
	"strings"
	"testing"

	"gpcs/internal/cib/graph"
)

// graphWithConnections is like parseGraph, but KIND may also be an operation, optionally with the prefix "connection-".
func graphWithConnections(lines ...string) *graph.Graph {
	g := parseGraph(lines...)
	for i, line := range lines {
		a := g.Synapses[i].Actions[0]
		operation, isConnection := strings.CutPrefix(strings.Fields(line)[1], "connection-")
		a.Operation, a.Node = operation, "n"
		if isConnection {
			a.Rsc = &graph.Resource{ID: "r", Class: "ocf", Provider: "pacemaker", Type: "remote"}
		}
		if operation == graph.Shutdown {
			a.Kind = graph.Cluster
		}
	}
	return g
}

func TestPostpone_ConnectionsWaitForUnrelatedResources(t *testing.T) {
	for name, c := range map[string]struct {
		graph []string
		want  []string // the results of Next, if all actions are confirmed after each call
	}{
		"chain of starts":     {[]string{"1 connection-start", "2 pseudo", "3 start 2", "4 start 3", "5 monitor 4"}, []string{"a3", "a4", "a5 a1"}},
		"migration":           {[]string{"1 connection-migrate_to", "2 connection-migrate_from 1", "3 stop"}, []string{"a3", "a1", "a2"}},
		"monitors depend":     {[]string{"1 connection-start", "2 monitor 1", "3 start"}, []string{"a3", "a1", "a2"}},
		"start depends":       {[]string{"1 connection-start", "2 monitor 1", "3 start 2", "4 start"}, []string{"a1 a4", "a2", "a3"}},
		"shutdown depends":    {[]string{"1 connection-migrate_to", "2 do_shutdown 1", "3 stop"}, []string{"a1 a3", "a2"}},
		"only a probe runs":   {[]string{"1 connection-start", "2 monitor"}, []string{"a2 a1"}},
		"stop of connections": {[]string{"1 connection-stop", "2 start"}, []string{"a1 a2"}},
	} {
		load := NewLoad()
		load.PostponeConnections = true
		tr := New(graphWithConnections(c.graph...), 1, "u", load)
		for step, want := range append(c.want, "") {
			actions := tr.Next()
			if got := started(actions); got != want {
				t.Errorf("%s: call %d of Next() = %q, want %q", name, step+1, got, want)
			}
			for _, a := range actions {
				tr.Confirm(a.ID, true)
			}
		}
		if tr.Outcome() != Complete {
			t.Errorf("%s: outcome = %d, want Complete", name, tr.Outcome())
		}
	}
}

func TestPostpone_WaitForEarlierTransitionEndsWithAbort(t *testing.T) {
	load := NewLoad()
	load.PostponeConnections = true
	New(graphWithConnections("1 start"), 1, "u", load).Next()
	tr := New(graphWithConnections("1 connection-start"), 2, "u", load)
	if got := started(tr.Next()); got != "" || tr.Outcome() != Running {
		t.Fatalf("Next() = %q with outcome %d, want no actions and Running", got, tr.Outcome())
	}
	tr.Abort("test", Infinity)
	if got := started(tr.Next()); got != "" || tr.Outcome() != Stopped {
		t.Errorf("Next() after an abort = %q with outcome %d, want no actions and Stopped", got, tr.Outcome())
	}
}
