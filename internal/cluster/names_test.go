package cluster

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/membership"
)

func TestStatedNames_Resolve(t *testing.T) {
	const both = `<node id="1" uname="a"/><node id="2" uname="b"/>`
	for _, tc := range []struct {
		name            string
		configured      string // name of node 1 in corosync.conf
		stated          statedNames
		online          []uint32
		entries, states string
		want            string // the names of nodes 1 to 3, and the duplicates
	}{
		{"new cluster", "", statedNames{"ip1": "a", "ip2": "b"}, []uint32{1, 2}, "", "", "a b 3 []"},
		{"before the first view", "", statedNames{"ip1": "a"}, nil, `<node id="2" uname="b"/>`, "", "a b 3 []"},
		{"corosync.conf takes precedence", "x", statedNames{"ip1": "a"}, []uint32{1}, both, "", "x b 3 []"},
		{"renamed host", "", statedNames{"ip1": "a", "ip2": "new"}, []uint32{1, 2}, both, "", "a new 3 []"},
		{"renamed in another partition", "", statedNames{"ip1": "a", "ip2": "old"}, []uint32{1}, both, "", "a b 3 []"},
		{"a member has the ID of an absent node", "", statedNames{"ip1": "b"}, []uint32{1}, both, "", "b 2 3 []"},
		{"renumbered while absent", "", statedNames{"ip1": "a", "ip3": "b"}, []uint32{1}, both, "", "a 2 b []"},
		{"lost node without an entry", "", statedNames{"ip1": "a"}, []uint32{1}, "", `<node_state id="2" uname="b"/>`, "a b 3 []"},
		{"cloned host", "", statedNames{"ip1": "B", "ip2": "b"}, []uint32{1, 2}, `<node id="2" uname="b"/>`,
			`<node_state id="1" uname="B"/>`, "1 b 3 [b]"},
		{"clone of an absent host", "", statedNames{"ip1": "a", "ip2": "b", "ip3": "b"}, []uint32{1, 3}, both, "", "a b 3 [b]"},
	} {
		doc, err := cib.Parse([]byte("<cib><configuration><nodes>" + tc.entries + "</nodes></configuration><status>" + tc.states + "</status></cib>"))
		must(t, err)
		nodes := []Node{{ID: 1, Name: tc.configured, Addresses: []string{"ip1"}}, {ID: 2, Addresses: []string{"ip2"}}, {ID: 3, Addresses: []string{"ip3"}}}
		var v *membership.View
		if tc.online != nil {
			v = &membership.View{}
		}
		for _, id := range tc.online {
			v.Members = append(v.Members, membership.Peer{ID: id})
		}
		names, duplicates := tc.stated.resolve(nodes, v, doc)
		if got := strings.Join([]string{names[1], names[2], names[3], fmt.Sprint(duplicates)}, " "); got != tc.want {
			t.Errorf("%s: resolve() = %s, want %s", tc.name, got, tc.want)
		}
	}
}
