package doctor

import (
	"testing"

	"gpcs/internal/api"
)

func TestCheckPacketLoss(t *testing.T) {
	for percent, want := range map[int]int{0: 0, 3: 0, 30: 1} {
		state := api.State{Links: []api.Link{{Peer: 2, Up: true, LossPercent: percent}}, View: api.View{Members: []api.Member{{ID: 1}, {ID: 2}}}}
		if got := checkPacketLoss(Node{Name: "n1", Facts: &api.NodeFacts{State: state}}); len(got) != want {
			t.Errorf("checkPacketLoss(%d%%) = %v, want %d findings", percent, got, want)
		}
	}
}

func TestCheckAgentFiles(t *testing.T) {
	node := func(key, digest string) Node {
		return Node{Name: key + digest, Facts: &api.NodeFacts{KeyDigest: key, AgentFiles: []api.FileFact{{Resource: "db", Path: "/agent", Digest: digest}}}}
	}
	for name, c := range map[string]struct {
		other Node
		want  int
	}{"the same file": {node("k", "a"), 0}, "another file": {node("k", "b"), 1}, "another cluster key": {node("x", "b"), 0}} {
		if got := checkAgentFiles([]Node{node("k", "a"), c.other}); len(got) != c.want {
			t.Errorf("%s: checkAgentFiles() = %v, want %d findings", name, got, c.want)
		}
	}
}
