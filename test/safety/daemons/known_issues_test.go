package daemons

import (
	"strings"
	"testing"
	"time"
)

// Each script shows a fault that docs/known-issues.md lists. Once that is fixed, move the script to TestRestart.
func TestKnownIssues_StillOccur(t *testing.T) {
	for name, c := range map[string]struct {
		layout
		steps     []step
		violation string
	}{
		"a stop on a guest node is repeated": {layout{members: 2, guest: true},
			[]step{{event: func(*session) {}, restart: restart{nodes: []string{"node1"}}}, // node2 becomes the DC
				{event: temporarily("resource restart solo"), shell: 1, restart: restart{nodes: []string{"node2"}, at: "solo stop"}}},
			`solo on guest got ["stop mode=m0" "stop mode=m0" "start mode=m0"]`},
		"transient attributes are missing after a restart of all daemons": {layout{members: 3, fabric: true},
			[]step{{event: stopServices("node2", "--corosync"), restart: restart{at: "db post-stop", delay: time.Millisecond}}},
			"misses its score"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := compareRestarts(t, c.layout, 1, c.steps...); !strings.Contains(got, c.violation) {
				t.Errorf("violation = %q, want one with %q", got, c.violation)
			}
		})
	}
}

// A node fetches the records that it has missed only a few seconds after it has joined.
func TestKnownIssue_HistoryHasGapIfPeerIsLostAfterJoin(t *testing.T) {
	simulate(t, newTrace(t), layout{members: 2}, 1, func(c *cluster) {
		first, second := c.nodes[0], c.nodes[1]
		s := &session{cluster: c, on: first}
		c.settle()
		setMode("solo", "m1")(s)
		c.settle()
		stopServices(second.Name, "")(s)
		setMode("solo", "m2")(s)
		c.settle()
		startServices(second.Name)(s)
		time.Sleep(time.Second)
		setMode("solo", "m3")(s)
		time.Sleep(500 * time.Millisecond)
		c.powerOff(first)
		time.Sleep(time.Second)
		if output, ok := c.pcs(second, "history --verify"); ok || !strings.Contains(output, "does not match any earlier") {
			c.violate("pcs history --verify prints %q, want the gap", output)
		}
	})
}
