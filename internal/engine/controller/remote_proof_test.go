package controller

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
)

// A member that has fenced a remote node for a lost DC reports the result to the next DC. The result does not count if
// the node has reconnected since.
func TestRemote_ProofSurvivesDCChange(t *testing.T) {
	for incarnation, want := range map[uint64]bool{7: true, 6: false} {
		b := newTestBed(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<resources>
			<primitive id="far" class="ocf" provider="pacemaker" type="remote"/></resources>`})
		b.change(cib.Op{Kind: cib.Modify, XML: `<status>
			<node_state id="far" uname="far" remote_node="true" incarnation="7"/></status>`})
		b.do(b.c.Fenced(b.now, FencingResult{Target: "far", Action: fence.Reboot,
			Proven: fence.Proven{Proof: "off", Devices: []string{"f"}, TargetIncarnation: incarnation}}))
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		if got := remotenode.WasFenced(b.doc, "far"); got != want {
			t.Errorf("result for incarnation %d: WasFenced() = %t, want %t", incarnation, got, want)
		}
	}
}
