package controller

import (
	"slices"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestDeparted(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration/><status>
		<node_state id="1" in_ccm="false" expected="down"/>
		<node_state id="2" in_ccm="false" expected="down"/>
		<node_state id="3" in_ccm="false" expected="member"/>
		<node_state id="4" in_ccm="false" expected="down" fenced="7-1"/>
		<node_state id="far" remote_node="true" in_ccm="false" expected="down"/>
		</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	member := func(id uint32, incarnation uint64) Node { return Node{ID: id, Online: true, Incarnation: incarnation} }
	for _, tc := range []struct {
		name    string
		members []Node
		want    []string
	}{
		{"no view yet", nil, []string{"2", "4"}},
		{"the fenced daemon is still in the view", []Node{member(4, 7)}, []string{"2", "4"}},
		{"both have rejoined, but the CIB does not show it yet", []Node{member(2, 8), member(4, 8)}, nil},
	} {
		var got []string
		for _, state := range Departed(doc, View{Self: 1, Nodes: tc.members}) {
			got = append(got, cib.ID(state))
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: Departed() = %q, want %q", tc.name, got, tc.want)
		}
	}
	for downtime, want := range map[time.Duration]bool{time.Second: true, 20 * time.Second: false, -time.Second: false} {
		if got := DepartedStillValid(doc, time.Unix(1000, 0), downtime); got != want {
			t.Errorf("DepartedStillValid(downtime %v) = %t, want %t", downtime, got, want)
		}
	}
}

func TestDeparted_IncludesDepartureThatDCHasNotRecorded(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration/><status>
		<node_state id="2" uname="n2" in_ccm="true" crmd="online" expected="member" incarnation="7-3">
		<transient_attributes id="2"/><lrm id="2"/></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name        string
		peer        Node
		leftMembers []uint32
		wantStopped bool
	}{
		{"the view lacks the node", Node{Left: true, LeftAs: 7}, nil, true},
		{"the view still has the node", Node{Online: true, Incarnation: 7}, []uint32{2}, true},
		{"it was the DC", Node{Left: true, LeftAs: 7, Unrecorded: Membership{7, 5}}, nil, true},
		{"a member", Node{Online: true, Incarnation: 7}, nil, false},
		{"a lost node", Node{}, nil, false},
		{"an earlier daemon has left", Node{Left: true, LeftAs: 6}, nil, false},
		{"a daemon that the CIB does not show has left", Node{Online: true, Incarnation: 8}, []uint32{2}, false},
		{"a later daemon may have been admitted", Node{Left: true, LeftAs: 7, Unrecorded: Membership{8, 5}}, nil, false},
	} {
		tc.peer.ID, tc.peer.Name = 2, "n2"
		got := Departed(doc, View{Self: 1, Nodes: []Node{node(1), tc.peer}}.AfterDepartures(tc.leftMembers))
		if (len(got) == 1) != tc.wantStopped {
			t.Errorf("%s: Departed() = %v, want the node = %t", tc.name, got, tc.wantStopped)
		}
		for _, state := range got {
			isStopped := cib.RecordedDown(state) && cib.ExpectedDown(state)
			if !isStopped || state.SelectElement("transient_attributes") != nil || state.SelectElement("lrm") == nil {
				t.Errorf("%s: Departed() = %s, want a stopped node with only its history", tc.name, cib.Print(state))
			}
		}
	}
	if !cib.RecordedUp(cib.NodeState(doc, "2")) {
		t.Error("Departed() modified the CIB")
	}
}

func TestDeparted_IncludesNodeThatIsBeingFenced(t *testing.T) {
	b, _ := newFenceBed(t, fenceThenStart())
	for _, quorate := range []bool{true, false} {
		v := b.c.view
		if v.Quorate = quorate; (len(Departed(b.doc, v)) == 1) != quorate {
			t.Errorf("quorate=%t: Departed() = %v, want the lost node only with quorum", quorate, Departed(b.doc, v))
		}
	}
}

func TestDeparted_CutOffNodeIsLostWithoutMajority(t *testing.T) {
	event := func(id, devices string) string {
		return `<fence_event id="` + id + `" target="n2" action="off" state="success" device="` + devices + `"/>`
	}
	pair := []Node{node(1), lost(2)}
	for _, tc := range []struct {
		name, events string
		nodes        []Node
		wantLost     bool
	}{
		{"cut off", event("a", "san"), pair, true},
		{"majority", event("a", "san"), []Node{node(1), lost(2), node(3)}, false},
		{"also powered off", event("a", "san,bmc"), pair, false},
		{"also a device that is not known to remove power", event("a", "san,ping"), pair, true},
		{"confirmed later", event("a", "san") + event("b", ""), pair, false},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration>` + fabricDevice + `</configuration><status>
			<node_state id="2" in_ccm="false" expected="down" fenced="7-1"/><fence_history id="fence-history">` + tc.events + `</fence_history></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		got := Departed(doc, View{Self: 1, Nodes: tc.nodes})
		if len(got) != 1 || cib.ExpectedDown(got[0]) == tc.wantLost || isFenced(got[0], 7) == tc.wantLost {
			t.Errorf("%s: Departed() = %v, want one node with lost = %t", tc.name, got, tc.wantLost)
		}
	}
}
