package e2e

import "testing"

func TestNewCluster_MovesResourcesOnlyForPreference(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	locate := func(change string) string {
		return sh(t, c, "node1", "set -e\n{ "+change+"; pcs status wait 60; } >/dev/null\n"+
			"echo $(crm_resource --locate --quiet --resource a) $(crm_resource --locate --quiet --resource b)")
	}
	sh(t, c, "node1", `set -e; pcs property set stonith-enabled=false; pcs node standby node2
for id in a b; do pcs resource create $id ocf:pacemaker:Dummy --wait; done`)
	if got := locate("pcs node unstandby node2"); got != "node1 node1" {
		t.Errorf("after the return of node2, the resources run on %q, want both on node1", got)
	}
	if got := locate("pcs constraint location b prefers node2=2"); got != "node1 node2" {
		t.Errorf("after a preference of b for node2, the resources run on %q, want node1 and node2", got)
	}
}
