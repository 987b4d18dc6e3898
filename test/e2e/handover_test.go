package e2e

import (
	"strings"
	"testing"
)

// With no-quorum-policy=freeze, if stopping a node causes a loss of quorum, the remaining node takes over the resources
// before it freezes.
func TestClusterStop_HandsOverBeforeFreeze(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	sh(t, c, "node1", `set -e
pcs property set stonith-enabled=false no-quorum-policy=freeze
pcs cluster stop node3
pcs resource create a ocf:pacemaker:Dummy op_sleep=1 --group g --disabled
pcs resource create b ocf:pacemaker:Dummy --group g
pcs constraint location g prefers node2
pcs resource enable a --wait=30`)
	for _, stop := range []struct{ on, command string }{
		{"node1", "pcs cluster stop node2 --force"},
		{"node2", "pcs cluster stop --force"},
	} {
		sh(t, c, stop.on, stop.command)
		if out := sh(t, c, "node1", "crm_resource --locate -r b 2>&1"); !strings.Contains(out, "running on: node1") {
			t.Errorf("after %q on %s: %s, want b on node1", stop.command, stop.on, out)
		}
		sh(t, c, "node1", "pcs cluster start node2 --wait && pcs status wait 30")
	}
}
