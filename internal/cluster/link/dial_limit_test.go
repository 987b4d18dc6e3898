package link

import "testing"

func TestMustDialSerially(t *testing.T) {
	const size, member, grantor = 32, 20, 2
	for _, tc := range []struct {
		name       string
		self, peer uint32
		lost       []uint32 // the first and the last peer that are heard but not up
		want       bool
	}{
		{"few streams are missing", member, 30, []uint32{25, 32}, false},
		{"many streams are missing", member, 10, []uint32{1, 19}, true},
		{"the peer is still up", member, 30, []uint32{1, 19}, false},
		{"the peer is a grantor", member, grantor, []uint32{1, 19}, false},
		{"this node is a grantor", grantor, 10, []uint32{4, 32}, false},
	} {
		n := newDetectorNet(t, size)
		j := n.nodes[tc.self-1]
		for id := tc.lost[0]; id <= tc.lost[1]; id++ {
			j.peers[id].up = 0
		}
		if got := j.mustDialSerially(tc.peer, n.now); got != tc.want {
			t.Errorf("%s: mustDialSerially() = %t, want %t", tc.name, got, tc.want)
		}
	}
}
