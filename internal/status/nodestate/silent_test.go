package nodestate

import (
	"testing"

	"gpcs/internal/api"
)

func TestSilentMembers(t *testing.T) {
	for _, tc := range []struct {
		name           string
		online, linkUp bool
		silentMS       int64
		want           int
	}{
		{"silent", true, false, 3000, 1},
		{"between two heartbeats", true, false, 500, 0},
		{"another link works", true, true, 3000, 0},
		{"not a member", false, false, 3000, 0},
	} {
		s := api.State{Timing: api.Timing{ToleranceMS: 30000}, Links: []api.Link{{Peer: 2}, {Peer: 2, Number: 1, Up: tc.linkUp}},
			View: api.View{Members: []api.Member{{ID: 1, Online: true}, {ID: 2, Online: tc.online, SilentMS: tc.silentMS}}}}
		if got := SilentMembers(s); len(got) != tc.want {
			t.Errorf("%s: SilentMembers() = %q, want %d names", tc.name, got, tc.want)
		}
	}
}
