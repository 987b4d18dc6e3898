package simulator

import (
	"testing"

	"gpcs/test/safety/oracle"
)

// The cluster must recover if the DC's membership loop stalls permanently. The random faults do not cover this, because
// their stalls always end.
func TestStalledLoop_DCIsReplacedAndResourcesMove(t *testing.T) {
	c := startScripted(t, newWorld(Options{Engine: true}))
	stalled := c.quorateDC()
	c.forbidFencing = false
	c.fault(oracle.Loss, untilRest, c.lossOf(stalled.h)) // without fencing, its resources may then run twice
	stalled.loopStalled = true
	c.wait(loopLimit + recoveryLimit)
	if c.violation != nil {
		t.Fatal(c.violation)
	}
	if stalled.h.holdsLease() || stalled.h.machine.hasVirtualIP() {
		t.Errorf("%s still has its lease or a virtual IP, want neither", stalled.h.name)
	}
	if n := c.countActive("vip"); n != 1 {
		t.Errorf("vip is active on %d nodes, want 1", n)
	}
}
