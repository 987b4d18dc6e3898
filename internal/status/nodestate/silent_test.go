package nodestate

import (
	"testing"

	"gpcs/internal/api"
)

func TestSilentMembers(t *testing.T) {
	for _, tc := range []struct {
		name           string
		level          int
		online, linkUp bool
		silentMS       int64
		want           int
	}{
		{"silent", 6, true, false, 3000, 1},
		{"another link works", 6, true, true, 3000, 0},
		{"not a member", 6, false, false, 3000, 0},
		{"between two heartbeats of release 0.2", 5, true, false, 3000, 0},
		{"release 0.2 is silent", 5, true, false, 9000, 1},
	} {
		s := api.State{Timing: api.Timing{ToleranceMS: 30000}, Links: []api.Link{{Peer: 2}, {Peer: 2, Number: 1, Up: tc.linkUp}},
			View: api.View{Level: tc.level, Members: []api.Member{{ID: 1, Online: true}, {ID: 2, Online: tc.online, SilentMS: tc.silentMS}}}}
		if got := SilentMembers(s); len(got) != tc.want {
			t.Errorf("%s: SilentMembers() = %q, want %d names", tc.name, got, tc.want)
		}
	}
}
