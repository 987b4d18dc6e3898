package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
)

// A node that has just rejoined and wants to shut down is probed first. If the probe finds an active resource, the
// transition is aborted and the shutdown is not sent.
func TestController_ProbesNodeBeforeShutdown(t *testing.T) {
	leaving := func() *graph.Graph {
		g := starts("2")
		probe := g.Synapses[0].Actions[0]
		probe.Operation, probe.Key = "monitor", "r_monitor_0"
		probe.Attrs = append(probe.Attrs, value.Attr{Name: "CRM_meta_op_target_rc", Value: "7"})
		g.Synapses = append(g.Synapses, &graph.Synapse{ID: 1, Inputs: []int{probe.ID}, Actions: []*graph.Action{
			{ID: 2, Kind: graph.Cluster, Operation: "do_shutdown", Key: "do_shutdown-n2", Node: "n2", NodeID: "2"}}})
		return g
	}
	for _, c := range []struct {
		rc   int
		sent int
		what string
	}{{7, 2, "nothing runs"}, {0, 1, "something runs"}} {
		b := newTestBed(t, leaving())
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		if len(b.sent) != 1 || b.sent[0].Act.Operation != "monitor" {
			t.Fatalf("sent %v, want only the probe", b.sent)
		}
		b.result(0, c.rc)
		if len(b.sent) != c.sent {
			t.Errorf("%s: sent %d commands, want %d", c.what, len(b.sent), c.sent)
		}
	}
}

func TestActionTimeout(t *testing.T) {
	for _, c := range []struct {
		timeout, delay string
		want           time.Duration
	}{
		{"", "", 20 * time.Second},
		{"90000", "", 90 * time.Second},
		{"90000", "300000", 390 * time.Second}, // start-delay
		{"0", "1000", 21 * time.Second},
	} {
		a := &graph.Action{Attrs: []value.Attr{{Name: "CRM_meta_start_delay", Value: c.delay}, {Name: "CRM_meta_timeout", Value: c.timeout}}}
		if got := actionTimeout(a); got != c.want {
			t.Errorf("timeout %q, delay %q: actionTimeout() = %v, want %v", c.timeout, c.delay, got, c.want)
		}
	}
}

// The DC must not rewrite its own properties repeatedly if a user-defined property set has a different value.
func TestBootstrapOptions_WritesOnce(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.1")
	mine := cib.NewElement("cluster_property_set", "id", "mine")
	mine.AddChild(cib.NewElement("nvpair", "id", "n", "name", "cluster-name", "value", "other"))
	doc.Section("crm_config").AddChild(mine)
	own := bootstrapOptions(Config{ClusterName: "c"}, doc)
	if own == nil {
		t.Fatal("bootstrapOptions() = nil, want operations")
	}
	doc, err := txn.Apply(doc, txn.Request{Ops: own}, "")
	if err != nil {
		t.Fatal(err)
	}
	if again := bootstrapOptions(Config{ClusterName: "c"}, doc); again != nil {
		t.Errorf("bootstrapOptions() after its own change = %v, want nil", again)
	}
}

func TestController_BacksOffAfterRepeatedRefusals(t *testing.T) {
	b := newTestBed(t, starts("2"), starts("2"), starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	for i := range 2 {
		b.do(b.c.Refused(b.now, b.sent[i].Key))
	}
	if len(b.sent) != 2 {
		t.Fatalf("sent %d commands without delay, want 2", len(b.sent))
	}
	b.do(b.c.Tick(b.wake))
	if len(b.sent) != 3 {
		t.Errorf("sent %d commands after the delay, want 3", len(b.sent))
	}
}
