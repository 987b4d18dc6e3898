package dashboard

import (
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/status"
	"gpcs/internal/status/explain"
)

func TestWarningProblem(t *testing.T) {
	found := []explain.Problem{{Resource: "bmc", Fault: "pcs resource cleanup bmc"}}
	for _, c := range []struct {
		code                                       status.WarningCode
		subject, warning, summary, severity, fault string
	}{
		{"", "", "the disk is full", "the disk is full", "warning", ""},
		{status.WarnNoFenceDevice, "", "No stonith devices and stonith-enabled is not false",
			"Fencing is enabled, but there is no fence device", "warning", explain.FaultNoFenceDevice},
		{status.WarnUnfenced, "n2", "Node 'n2' could not be fenced (timed out): its resources are not recovered.\nFix it",
			"Node 'n2' could not be fenced", "critical", "unfenced n2"},
		{status.WarnFenceDevice, "bmc", "Fence device 'bmc' does not work on any node, so it cannot fence its targets.\nFix it",
			"Fence device 'bmc' does not work on any node", "warning", found[0].Fault},
	} {
		if p := warningProblem(status.Warning{Code: c.code, Subject: c.subject, Text: c.warning}, found); p.Summary != c.summary ||
			p.Severity != c.severity || p.Fault != c.fault {
			t.Errorf("warningProblem(%q) = %+v, want summary %q, severity %s and fault %q", c.warning, p, c.summary, c.severity, c.fault)
		}
	}
}

// A failed link is reported as a separate fault only while the node is online.
func TestProblems_LinkOfDownNode(t *testing.T) {
	for _, online := range []bool{false, true} {
		var state api.State
		state.View.Members = []api.Member{{Name: "n2", Online: online}}
		got := Problems([]explain.Problem{{Node: "n2", Fault: "node"}}, []status.Warning{{Code: status.WarnLink, Subject: "n2"}}, state)
		if merged := got[1].Fault == got[0].Fault; merged == online {
			t.Errorf("problems with online=%t: same fault = %t, want %t", online, merged, !online)
		}
	}
}
