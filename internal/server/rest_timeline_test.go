package server

import (
	"slices"
	"testing"

	"gpcs/internal/api"
)

// The timeline combines the last saved CIB with the later records, and omits the resources that ACLs hide.
func TestGetTimeline(t *testing.T) {
	n := startSampleNode(t, true)
	n.recordHistory()
	amy := n.login("amy")
	for _, c := range []struct {
		query, token string
		want         []string
	}{
		{"?since=20s", n.token, []string{"hidden", "ip", "web"}},
		{"?since=20s", amy, []string{"ip", "web"}},
		{"?since=20s&resource=ip", n.token, []string{"ip"}},
		{"?since=20s&resource=hidden", amy, nil},
	} {
		var got []string
		for _, s := range getJSON[api.Timeline](n, api.PathTimeline+c.query, c.token).Spans {
			got = append(got, s.Resource)
		}
		if got = slices.Compact(got); !slices.Equal(got, c.want) {
			t.Errorf("resources in timeline%s = %v, want %v", c.query, got, c.want)
		}
	}
}
