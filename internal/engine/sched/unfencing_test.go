package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/sched"
)

// Neither node is recorded as unfenced, as after a restart of gpcsd.
func TestSchedule_WithheldUnfencing(t *testing.T) {
	const cluster = "fencing provides=unfencing; quorum lost; primitive db; db on n1; "
	for _, c := range []struct{ name, cluster, want string }{
		{"frozen resource is not restarted", "option no-quorum-policy=freeze", ""},
		{"frozen resource does not move", "option no-quorum-policy=freeze; location db n2=100", ""},
		{"resource without storage moves", "option no-quorum-policy=freeze; primitive web requires=quorum; web on n1; location web n2=100",
			"start web@n2 stop web@n1"},
		{"guest node", "option no-quorum-policy=freeze; primitive vm remote-node=g1; vm on n1; g1 on n1; primitive app; app on g1", ""},
		{"stops do not wait", "option no-quorum-policy=stop", "stop db@n1 stop fence@n1"},
	} {
		doc := model.WithholdUnfencing(clusterOf(t, cluster+c.cluster), func(string) bool { return true })
		if got := changesIn(t, doc); got != c.want {
			t.Errorf("%s: actions = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSchedule_UnfencingRestartsNothingOnNodeThatKeptItsResources(t *testing.T) {
	const cluster = "nodes n1; fencing provides=unfencing; primitive db; db on n1"
	for lines, want := range map[string]string{
		cluster: "start db@n1 start fence@n1 stonith-n1-on stop db@n1 stop fence@n1",
		cluster + "; node n1 " + ophistory.KeptResourcesAttribute + "=true": "stonith-n1-on",
	} {
		if got := changesIn(t, clusterOf(t, lines)); got != want {
			t.Errorf("%s: actions = %q, want %q", lines, got, want)
		}
	}
}

func TestSchedule_DueUnfencingNeverRunsUnderDependents(t *testing.T) {
	const (
		cluster = "nodes n1; fencing provides=unfencing; node n1 #kept-resources=true #node-unfenced=1 #unfencing-due="
		restart = "start db@n1 start fence@n1 stonith-n1-on stop db@n1 stop fence@n1"
	)
	for _, c := range []struct{ name, lines, want string }{
		{"outdated", "now; primitive db; db on n1", restart},
		{"outdated and unmanaged", "now; primitive db; db on n1; primitive fs is-managed=false; fs on n1", ""},
		{"outdated in maintenance", "now; primitive db; db on n1; option maintenance-mode=true", ""},
		{"no start while postponed", "now; primitive db is-managed=false; db on n1; primitive app", ""},
		{"confirmed", "idle; primitive db; db on n1", ""},
		{"confirmed, and changed since", "idle #digests-all=old; primitive db; db on n1", restart},
		{"confirmed, without dependents", "idle; primitive web requires=quorum; web on n1", "start fence@n1 stonith-n1-on stop fence@n1"},
	} {
		if got := changesIn(t, clusterOf(t, cluster+c.lines)); got != c.want {
			t.Errorf("%s: actions = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSchedule_DueUnfencingWaitsForProbes(t *testing.T) {
	doc := clusterOf(t, "nodes n1; fencing provides=unfencing; primitive db; node n1 #node-unfenced=1 #unfencing-due=now")
	for _, history := range doc.Root().FindElements("//lrm_resource[@id='db']") {
		history.Parent().RemoveChild(history)
	}
	result, err := sched.Schedule(doc, sched.Options{})
	if err != nil {
		t.Fatal(err)
	}
	ids, inputs := map[string]int{}, map[string][]int{}
	for _, s := range result.Graph.Synapses {
		ids[s.Actions[0].Key], inputs[s.Actions[0].Key] = s.Actions[0].ID, s.Inputs
	}
	if probe := "db_monitor_0"; !slices.Contains(inputs["stonith-n1-on"], ids[probe]) || len(inputs[probe]) > 0 {
		t.Errorf("inputs = %v of the actions %v, want the unfencing after the probe", inputs, ids)
	}
}

// changesIn lists the scheduled fencings, and the resource actions other than monitors.
func changesIn(t *testing.T, doc *cib.Document) string {
	t.Helper()
	result, err := sched.Schedule(doc, sched.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, s := range result.Graph.Synapses {
		switch a := s.Actions[0]; {
		case a.Operation == graph.Fence:
			list = append(list, a.Key)
		case a.Kind == graph.RscOp && a.Operation != ophistory.Monitor:
			list = append(list, a.Operation+" "+a.Rsc.ID+"@"+a.Node)
		}
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}
