package ophistory

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

// An earlier release let a pushed configuration remove the entry of a connected remote node.
func TestRemoteNodeChanges_ResumedConnectionRegistersNode(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0">
		<configuration><crm_config/><nodes/><resources/><constraints/></configuration>
		<status><node_state id="r" uname="r" remote_node="true" in_ccm="true" daemon="d"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	r := Result{Outcome: Outcome{ConnectionChange: Rejoined, RemoteProgress: RemoteProgress{Daemon: "d"}}}
	r.Op.Rsc.ID, r.EndsPause = "r", true
	if !ResumesHistory(doc, "r", r.Outcome) {
		t.Fatal("the connection does not count as resumed")
	}
	next, err := txn.Apply(doc, txn.Request{Ops: remoteNodeChanges(doc, r)}, "")
	if err != nil {
		t.Fatal(err)
	}
	if !remotenode.Registered(next, "r") {
		t.Errorf("the CIB is\n%s\nwant an entry for r in the nodes section", next.Bytes())
	}
}
