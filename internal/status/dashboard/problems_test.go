package dashboard

import (
	"slices"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/status/finding"
)

func TestProblems_WarningSharesTheCauseOfItsResource(t *testing.T) {
	failure := finding.ResourceFailed.Warningf("bmc failed").ForResource("bmc").CausedBy("cleanup")
	got := Problems([]finding.Finding{failure}, []finding.Finding{
		finding.FenceDeviceFailing.Warningf("bmc does not work").ForResource("bmc"),
		finding.NodeWarning.Warningf("the disk is full"),
		finding.FencingFailed.Errorf("n2 could not be fenced").CausedBy("unfenced"),
	}, api.State{})
	var lines []string
	for _, p := range got {
		lines = append(lines, p.Code+" "+p.Severity+" "+p.Fault)
	}
	want := []string{"fencing-failed critical unfenced", "resource-failed warning cleanup", "fence-device-failing warning cleanup", "node-warning warning "}
	if !slices.Equal(lines, want) {
		t.Errorf("Problems() = %q, want %q", lines, want)
	}
}

// A failed link is reported as a separate fault only while the node is online.
func TestProblems_LinkOfDownNode(t *testing.T) {
	for _, online := range []bool{false, true} {
		var state api.State
		state.View.Members = []api.Member{{Name: "n2", Online: online}}
		got := Problems([]finding.Finding{{Nodes: []string{"n2"}, Cause: "node"}}, []finding.Finding{{Code: finding.LinkDown, Nodes: []string{"n2"}}}, state)
		if merged := got[1].Fault == got[0].Fault; merged == online {
			t.Errorf("problems with online=%t: same fault = %t, want %t", online, merged, !online)
		}
	}
}
