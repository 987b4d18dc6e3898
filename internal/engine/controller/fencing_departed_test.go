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
