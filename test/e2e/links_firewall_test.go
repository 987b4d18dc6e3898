package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// A firewall closes TCP 2224 between running nodes, and then the only link begins to drop large frames.
// CIB changes are still replicated without a membership change, and pcs status names each fault.
func TestLinks_ReplicationSurvivesClosedPortAndBlackHole(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	view := viewCounter(t, c, "node1")
	for _, fault := range []struct{ rule, warning string }{
		{"tcp dport 2224", "The cluster uses QUIC"},
		{"meta length gt 1000", "has an MTU problem"},
	} {
		for _, node := range c.Nodes() {
			sh(t, c, node, "nft add table inet fw; nft 'add chain inet fw in { type filter hook input priority 0; }'; "+
				"nft add rule inet fw in iifname != lo "+fault.rule+" drop")
		}
		for _, node := range c.Nodes() {
			must(t, c, node, "pcs", "node", "attribute", node, "note="+strings.Repeat(fault.rule, 200))
		}
		eventually(t, func() error {
			if out := must(t, c, "node2", "pcs", "status", "--full"); !strings.Contains(out, fault.warning) {
				return fmt.Errorf("with %q dropped, status lacks %q:\n%s", fault.rule, fault.warning, out)
			}
			return nil
		})
	}
	if got := viewCounter(t, c, "node1"); got != view {
		t.Errorf("view counter = %d, want %d as before the faults", got, view)
	}
}
