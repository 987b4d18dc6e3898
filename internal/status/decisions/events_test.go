package decisions_test

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/decisions"
)

// Like a real cleanup, a simulated cleanup keeps the history of resources that may be running on a disconnected remote
// node.
func TestCleanup_KeepsHistoryOfDisconnectedRemoteNode(t *testing.T) {
	for operation, kept := range map[string]int{"start": 0, "stop": 1} {
		doc, err := cib.Parse([]byte(`<cib crm_feature_set="3.16.1" have-quorum="1"><configuration><crm_config/><nodes><node ` +
			`id="1" uname="n1"/></nodes><resources>` + onRemote +
			`</resources><constraints/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" ` +
			`join="member" expected="member"><lrm id="1"><lrm_resources>` +
			`<lrm_resource id="far" class="ocf" provider="pacemaker" type="remote"><lrm_rsc_op id="far_last_0" operation_key="far_` +
			operation + `_0" operation="` + operation +
			`" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="1" rc-code="0" op-status="0" interval="0"/>` +
			`</lrm_resource></lrm_resources></lrm></node_state>` +
			`<node_state remote_node="true" id="far" uname="far" in_ccm="true" node_fenced="0"><lrm id="far"><lrm_resources>` +
			`<lrm_resource id="web" class="ocf" provider="heartbeat" type="apache">` +
			`<lrm_rsc_op id="web_last_0" operation_key="web_stop_0" operation="stop" transition-key="2:1:0:x" ` +
			`transition-magic="0:1;2:1:0:x" call-id="2" rc-code="1" op-status="0" interval="0"/>` +
			`</lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		decisions.Cleanup("", "", true)(doc, now)
		if left := len(cib.Histories(cib.NodeState(doc, "far"))); left != kept {
			t.Errorf("after the connection's %s: %d histories, want %d", operation, left, kept)
		}
	}
}
