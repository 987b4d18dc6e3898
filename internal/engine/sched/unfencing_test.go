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
