package coordinator

import (
	"testing"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
)

func TestMayFence(t *testing.T) {
	for _, tc := range []struct{ quorate, twoNode, holdsLease, want bool }{
		{quorate: true, holdsLease: true, want: true},
		{quorate: true, want: false},
		{quorate: true, twoNode: true, want: true},
		{quorate: false, want: true},
	} {
		s := node.Status{View: &membership.View{}, TwoNode: tc.twoNode}
		s.View.Quorum.Quorate = tc.quorate
		if got := MayFence(s, tc.holdsLease); got != tc.want {
			t.Errorf("%+v: MayFence() = %t", tc, got)
		}
	}
}
