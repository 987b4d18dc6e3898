package nodesettings

import (
	"fmt"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster"
)

// joinedNode is a node that has submitted its operation record.
type joinedNode struct {
	doc   *cib.Document
	state cluster.State
}

func (n joinedNode) Document() *cib.Document    { return n.doc }
func (n joinedNode) CachedState() cluster.State { return n.state }
func (joinedNode) Joined() bool                 { return true }

func TestStartState_StaysPendingWhileCIBMayBeReplaced(t *testing.T) {
	for _, tc := range []struct {
		name, standby, controller string
		peerOnline, wantPending   bool
	}{
		{"with all nodes", "on", "online", true, false},
		{"alone", "on", "online", false, true},
		{"alone, and changed by an administrator", "off", "online", false, false},
		{"with the peer's CIB, before the join", "off", "offline", true, true},
	} {
		doc, err := cib.Parse(fmt.Appendf(nil, `<cib have-quorum="1"><configuration><nodes><node id="1" uname="n1">
<instance_attributes id="a"><nvpair id="s" name="standby" value="%s"/></instance_attributes></node></nodes></configuration>
<status><node_state id="1" uname="n1" crmd="%s"/></status></cib>`, tc.standby, tc.controller))
		if err != nil {
			t.Fatal(err)
		}
		n := joinedNode{doc, cluster.State{Members: []cluster.Member{{Online: true}, {Online: tc.peerOnline}}}}
		s := NewStartState(StartStateOptions{Node: ophistory.Node{ID: "1", Name: "n1"}, State: "standby", Cluster: n, Executor: n})
		if s.Settle(); s.Pending() != tc.wantPending {
			t.Errorf("%s: Pending() = %v, want %v", tc.name, s.Pending(), tc.wantPending)
		}
	}
}
