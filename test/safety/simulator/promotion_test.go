package simulator

import "testing"

// A promotion must wait for the probe of a node whose cluster services have begun a new run. The node is in
// maintenance, so no instance starts there and only an explicit ordering can make the promotion wait.
func TestWorkloads_PromotionWaitsForProbeOfRestartedNode(t *testing.T) {
	c := newWorkloadCluster(t)
	promoted := c.hostOf(promotedRole)
	c.modify(nodeMaintenanceXML(promoted))
	c.wait(token)
	before := c.stats.Promotions
	promoted.machine.runID = ""
	c.restart(promoted, token/10)
	c.wait(5 * token)
	if c.violation != nil || c.stats.Promotions != before {
		t.Errorf("got %d promotions and violation %v, want none", c.stats.Promotions-before, c.violation)
	}
}
