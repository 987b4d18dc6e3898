package rollout

import (
	"strings"
	"testing"
)

func TestNeighbors(t *testing.T) {
	for _, tc := range []struct{ members, name, want string }{
		{"abcdefghijklmno", "c", ""},
		{"abcdefghijklmnop", "e", "cdefg"},
		{"abcdefghijklmnop", "a", "opabc"},
		{"abcdefghijklmnop", "p", "nopab"},
		{"abcdefghijklmnop", "z", ""},
	} {
		if got := strings.Join(neighbors(strings.Split(tc.members, ""), tc.name), ""); got != tc.want {
			t.Errorf("neighbors(%s, %s) = %q, want %q", tc.members, tc.name, got, tc.want)
		}
	}
}
