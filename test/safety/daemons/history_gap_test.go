package daemons

import (
	"strings"
	"testing"
)

// docs/reference/known-issues.md lists this fault. A node fetches the records that it has missed only a few seconds after it has joined.
func TestKnownIssue_HistoryHasGapIfPeerIsLostAfterJoin(t *testing.T) {
	simulate(t, layout{members: 2}, func(c *cluster) {
		c.do("settle", "node1: pcs resource update solo mode=m1", "settle", "node2: pcs cluster stop", "node1: pcs resource update solo mode=m2",
			"settle", "node2: pcs cluster start", "wait 1s", "node1: pcs resource update solo mode=m3", "wait 500ms", "poweroff node1", "wait 1s")
		if output, ok := c.pcs(c.nodes[1], "history --verify"); ok || !strings.Contains(output, "does not match any earlier") {
			c.violate("pcs history --verify prints %q, want the gap", output)
		}
	})
}
