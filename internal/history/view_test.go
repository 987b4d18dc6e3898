package history

import (
	"fmt"
	"testing"

	"gpcs/internal/cluster/membership"
)

func TestView_NamesChangesOfTheQuorumDevicesVote(t *testing.T) {
	view := func(ring uint64, hasVote bool, ids ...uint32) *membership.View {
		v := &membership.View{DC: ids[0], Ring: membership.Ballot{Counter: ring}, Ballot: membership.Ballot{Counter: 9}}
		v.Quorum.Device, v.Quorum.Quorate = hasVote, hasVote || len(ids) > 1
		for _, id := range ids {
			v.Members = append(v.Members, membership.Peer{ID: id})
		}
		return v
	}
	for _, c := range []struct {
		before, after *membership.View
		want          string
	}{
		{view(1, true, 1, 2), view(1, false, 1, 2), "node1 and node2 lost the quorum device's vote"},
		{view(1, false, 1, 2), view(1, true, 1, 2), "the quorum device voted for node1 and node2"},
		{view(1, true, 1), view(1, false, 1), "node1 lost the quorum device's vote; there is no quorum"},
		{view(1, true, 1, 2), view(2, false, 1), "node2 was lost; there is no quorum"},
		{view(1, true, 1, 2), view(2, false, 1, 2), "the members are node1 and node2"},
		{view(1, true, 1, 2), view(1, true, 1, 2), "the members are node1 and node2"},
	} {
		change := ViewChange{Before: c.before, View: c.after, Name: func(id uint32) string { return fmt.Sprint("node", id) }}
		if got := new(Recorder).View(change, Attribution{}).Text; got != c.want {
			t.Errorf("the text of the change from %+v to %+v is %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
