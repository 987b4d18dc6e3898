package daemons

import (
	"strings"
	"testing"
	"time"
)

// runOnRemote runs script on a pair whose resource solo runs on a remote node. It then checks the fail count of solo there, which
// is "" if there must be none.
func runOnRemote(t *testing.T, want string, script func(*cluster)) {
	simulate(t, layout{members: 2, remote: true}, func(c *cluster) {
		c.settle()
		script(c)
		time.Sleep(3 * monitorInterval)
		output, ok := c.pcs(c.nodes[1], "resource failcount show solo")
		if _, got, _ := strings.Cut(output, remoteNode+": "); !ok || got != want {
			c.violate("fail counts = %q, want %q on %s", output, want, remoteNode)
		}
	})
}

// The remote node repeats its failures to each new router.
func TestRemoteNode_MoveOfConnectionCountsNoFailureAgain(t *testing.T) {
	runOnRemote(t, "1", func(c *cluster) {
		c.do("node2: pcs resource update solo op monitor interval=4s on-fail=ignore", "wait 12s", "crash solo", "wait 12s",
			"node2: pcs resource ban far node1")
	})
}

func TestRemoteNode_MoveOfConnectionReportsNoToleratedFailure(t *testing.T) {
	runOnRemote(t, "", func(c *cluster) {
		c.do("node2: pcs resource update solo op monitor interval=20s failure-threshold=3 --wait", "crash solo", "wait 25s", // one monitor fails
			"node2: pcs resource ban far node1 --wait")
		c.locked(func() { c.setInstanceLocked(c.node(remoteNode), "solo", &instance{mode: firstMode}) })
	})
}

func TestRemoteNode_MoveOfConnectionRepeatsNoClearedFailure(t *testing.T) {
	runOnRemote(t, "", func(c *cluster) {
		c.do("node2: pcs resource update solo op monitor interval=4s on-fail=block", "wait 12s", "crash solo", "wait 12s",
			"node2: pcs resource disable solo", "wait 12s", "node2: pcs resource cleanup solo", "wait 12s", "node2: pcs resource ban far node1")
	})
}
