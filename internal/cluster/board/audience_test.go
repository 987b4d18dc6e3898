package board

import (
	"slices"
	"testing"

	"gpcs/internal/cluster"
)

// This node's state is resent only to members that may have missed it. Nothing is sent when a member leaves.
func TestAudience_NewRecipients(t *testing.T) {
	const down = 0
	audience := Audience{}
	for _, step := range []struct {
		what   string
		since  [3]uint64 // for nodes 1 (this node), 2 and 3
		missed uint32
		want   []uint32
	}{
		{"all are new", [3]uint64{1, 1, 1}, 0, []uint32{2, 3}},
		{"the same view", [3]uint64{1, 1, 1}, 0, nil},
		{"node 3 dies", [3]uint64{1, 1, down}, 0, nil},
		{"node 3 rejoins", [3]uint64{1, 1, 3}, 0, []uint32{3}},
		{"node 3 was down briefly", [3]uint64{1, 1, 4}, 3, []uint32{3}},
		{"the send to node 3 failed", [3]uint64{1, 1, 4}, 0, []uint32{3}},
		{"this node rejoined", [3]uint64{5, 1, 4}, 0, []uint32{2, 3}},
	} {
		var v cluster.State
		v.Self.ID = 1
		for n, since := range step.since {
			v.Members = append(v.Members, cluster.Member{ID: uint32(n + 1), Online: since != down, Since: since})
		}
		if got := audience.NewRecipients(v); !slices.Equal(got, step.want) {
			t.Errorf("%s: recipients = %v, want %v", step.what, got, step.want)
		}
		audience.Missed(step.missed)
	}
}
