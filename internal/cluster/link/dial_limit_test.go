package link

import (
	"testing"
	"time"
)

func TestMustDialSerially(t *testing.T) {
	for _, tc := range []struct {
		name string
		peer uint32
		lost []uint32 // the first and the last peer that are heard but not up
		want bool
	}{
		{"few streams are missing", 30, []uint32{25, 32}, false},
		{"many streams are missing", 10, []uint32{2, 19}, true},
		{"the peer is still up", 30, []uint32{2, 19}, false},
	} {
		n := newDetectorNet(32, time.Second)
		j := n.nodes[0]
		for id := tc.lost[0]; id <= tc.lost[1]; id++ {
			j.peers[id].up = 0
		}
		if got := j.mustDialSerially(tc.peer, n.now); got != tc.want {
			t.Errorf("%s: mustDialSerially() = %t, want %t", tc.name, got, tc.want)
		}
	}
}
