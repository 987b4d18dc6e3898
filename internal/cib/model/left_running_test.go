package model

import (
	"testing"

	"gpcs/internal/cib"
)

// The daemon's CIB is shared, so its elements do not know their positions.
func TestLeftRunning_ReplacesStoppedHistoryInSharedDocument(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
		<resources><primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/></configuration>
		<status><node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="down"><lrm id="1"><lrm_resources>
		<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="db_last_0" operation="stop"
		operation_key="db_stop_0" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>
		<left_running><departure node="n1" node-id="1" stamp="a">
		<kept_resource resource="db" class="ocf" provider="heartbeat" type="Dummy"/></departure></left_running></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Share()
	c, err := UnpackForExecution(doc, 0)
	if err != nil {
		t.Fatal(err)
	}
	if on := c.Find("db").RunningOn; len(on) != 1 || on[0].Name != "n1" {
		t.Errorf("db runs on %d nodes, want n1", len(on))
	}
}
