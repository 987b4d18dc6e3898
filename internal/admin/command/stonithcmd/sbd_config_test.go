package stonithcmd

import (
	"testing"
	"time"

	"gpcs/internal/api"
)

func TestSetFencingTimeouts(t *testing.T) {
	for _, c := range []struct {
		first, second string // SBD_WATCHDOG_TIMEOUT of the two nodes
		active        time.Duration
		want          string
	}{
		{"2", "2", 0, "4s"},
		{"2", "2", 5 * time.Second, "10s"},
		{"30", "30", 5 * time.Second, "60s"},
		{"2", "8", 0, "16s"},
		{"2", "", 0, "10s"},
	} {
		var nodes []api.SBDNode
		for _, timeout := range []string{c.first, c.second} {
			nodes = append(nodes, api.SBDNode{Enabled: true, Options: map[string]string{"SBD_WATCHDOG_TIMEOUT": timeout}})
		}
		if setFencingTimeouts(nodes, c.active); nodes[0].FencingTimeout != c.want {
			t.Errorf("setFencingTimeouts(%q, %q, active %v) = %q, want %q", c.first, c.second, c.active, nodes[0].FencingTimeout, c.want)
		}
	}
}
