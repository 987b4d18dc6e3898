package controller

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// startAndConnect returns a graph that starts a resource and, independently, a connection to a remote node.
func startAndConnect() *graph.Graph {
	g := starts("1", "1")
	g.Synapses[1].Inputs = nil
	a := g.Synapses[1].Actions[0]
	a.Key, a.Rsc = "far_start_0", &graph.Resource{ID: "far", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	return g
}

func TestPostpone_AbortsDoNotExtendTheDelay(t *testing.T) {
	b := newTestBed(t, startAndConnect(), startAndConnect())
	b.do(b.c.View(b.now, view(1, node(1))))
	deadline := b.now.Add(maxConnectionDelay)
	b.now = b.now.Add(maxConnectionDelay / 2)
	b.do(b.c.View(b.now, view(2, node(1))))
	if len(b.sent) != 1 || b.schedulerRuns != 2 || !b.wake.Equal(deadline) {
		t.Fatalf("sent %v after %d scheduler runs with a wake at %v, want one action, 2 runs and %v", b.sent, b.schedulerRuns, b.wake, deadline)
	}
	b.now = deadline
	b.do(b.c.Tick(b.now))
	if len(b.sent) != 2 {
		t.Fatalf("sent %v at the deadline, want the connection too", b.sent)
	}

	b.result(0, 0)
	b.result(1, 0)
	b.graphs = []*graph.Graph{startAndConnect()}
	b.do(b.c.View(b.now, view(3, node(1))))
	if len(b.sent) != 3 {
		t.Errorf("sent %v in the next recovery, want its connection to wait again", b.sent)
	}
}

func TestPostpone_NotWithWatchdogs(t *testing.T) {
	for timeout, want := range map[string]int{"0": 1, "10s": 2, "-1": 2} {
		b := newTestBed(t, startAndConnect())
		b.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="s">
			<nvpair id="w" name="stonith-watchdog-timeout" value="` + timeout + `"/></cluster_property_set></crm_config>`})
		b.do(b.c.View(b.now, view(1, node(1))))
		if len(b.sent) != want {
			t.Errorf("stonith-watchdog-timeout=%s: sent %d actions, want %d", timeout, len(b.sent), want)
		}
	}
}
