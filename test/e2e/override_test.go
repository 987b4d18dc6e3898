package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// An override expires after the duration given with --for, even after a restart of all nodes and after the loss of the
// DC.
func TestOverrides_ExpireAcrossRestartAndNewDC(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	prints := func(node, line, want string) {
		t.Helper()
		eventually(t, func() error {
			if out := sh(t, c, node, line+" 2>&1 || true"); !strings.Contains(out, want) {
				return fmt.Errorf("%s printed:\n%s\nwant %q", line, out, want)
			}
			return nil
		})
	}
	const settings = "cibadmin --query --scope configuration | grep -cE 'standby|maintenance|Stopped|is-managed|enabled=.false|cli-ban' | sed 's/.*/[&]/'"
	sh(t, c, "node1", "pcs resource create a ocf:heartbeat:Dummy && pcs resource create b ocf:heartbeat:Dummy")
	prints("node1", "pcs node standby node3 --for 2h --reason 'new disk'", "The standby of node node3 ends in 2h, at ")
	prints("node2", "pcs why node3", "(set by root: new disk)")
	prints("node2", "pcs config export", "but not its expiry")
	sh(t, c, "node1", "pcs resource disable a --for 1h && pcs undo --yes && pcs resource disable b --for 1h")
	prints("node1", "pcs resource disable b", "The disabled state of b no longer expires")
	prints("node1", "pcs resource disable b --for 1h", "already in effect without an expiry")
	sh(t, c, "node1", "pcs resource enable b && pcs node maintenance node2 --for 1h && pcs node unmaintenance node2")
	prints("node1", "pcs status --output-format=json | grep -c seconds_left | sed 's/.*/[&]/'", "[1]")

	sh(t, c, "node1", "pcs resource ban a node1 --for 10s && pcs cluster stop --all && pcs cluster start --all --wait")
	prints("node2", "pcs history", "ban of a from node node1 ended after 10s")
	prints("node3", "pcs status", "Expiring Overrides:\n  * standby of node node3 ends in 1h5")

	dc := strings.TrimSpace(sh(t, c, "node1", "crmadmin -D | awk '{print $NF}'"))
	other := map[string]string{"node1": "node2", "node2": "node3", "node3": "node1"}[dc]
	sh(t, c, dc, "pcs node standby node3 --for 8s && pcs resource disable a --for 8s && pcs resource unmanage b --monitor --for 8s && "+
		"pcs property set maintenance-mode=true --for 8s")
	if _, err := c.Kill(dc); err != nil {
		t.Fatal(err)
	}
	prints(other, settings, "[0]")
	prints(other, "pcs history", "standby of node node3 ended after 8s")
	t.Log(sh(t, c, other, "pcs history --kind change"))
}
