package postgresql

import "testing"

func TestCluster_SettledMembership(t *testing.T) {
	const alone = "Nodes:            1\nRing ID:          2.a\nQuorate:          Yes\n"
	for _, tt := range []struct {
		name         string
		peer         Node
		output, want string
	}{
		{"the peer is fenced", Node{}, alone, "x 2.a"},
		{"the peer may still run", Node{Unclean: true}, alone, ""},
		{"the CIB lacks the loss", Node{Online: true}, alone, ""},
		{"no quorum", Node{}, alone + "Quorate: No\n", ""},
		{"no output", Node{}, "", ""},
	} {
		c := Cluster{Quorate: true, Record: Record{ID: "x"}, Nodes: []Node{tt.peer, {Online: true}}}
		if got := c.SettledMembership(tt.output); got != tt.want {
			t.Errorf("%s: SettledMembership = %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestLacksDeviceVote(t *testing.T) {
	for output, want := range map[string]bool{
		"Nodes: 2\nQuorum: 2  \n 1 1 A,NV,NMW a\n 2 1 A,V,NMW b (local)\n": false,
		"Nodes: 2\nQuorum: 2  \n 1 1 A,V,NMW a\n 2 1 A,NV,NMW b (local)\n": true,
		"Nodes: 2\nQuorum: 2  \n 2 1 NR b (local)\n":                       true,
		"Nodes: 4\nQuorum: 3  \n 2 1 A,NV,NMW b (local)\n":                 false,
		"": false,
	} {
		if LacksDeviceVote(output) != want {
			t.Errorf("LacksDeviceVote(%q) = %t", output, !want)
		}
	}
}

func TestCluster_PermitsSuccessor(t *testing.T) {
	alone, stopped := Record{Primary: "a"}, Record{Primary: "a", Final: 100}
	c := Cluster{Nodes: []Node{{Name: "a", Started: true}, {Name: "b"}}}
	if c.PermitsSuccessor(alone) || c.PermitsSuccessor(stopped) {
		t.Error("a node that is down counts as a successor")
	}
	if c.Nodes[1].Started = true; c.PermitsSuccessor(alone) || !c.PermitsSuccessor(stopped) {
		t.Error("want a successor exactly after the shutdown")
	}
}
