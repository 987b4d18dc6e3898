package web

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

// awaitPowerOff waits until a node has powered off. A sandbox node does that in place of a reboot.
func awaitPowerOff(t *testing.T, node string) {
	t.Helper()
	if err := wait.Poll(3*stepTimeout, 100*time.Millisecond, func() error {
		if state, _ := fixture.Sandbox.State(node); state != sandbox.Off {
			return fmt.Errorf("%s has not powered off", node)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestRollingReboot_StartAbortResume(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	const status = "pcs cluster reboot --status 2>&1 || true"
	cleanUp(t, "pcs cluster reboot --abort 2>&1; pcs node unstandby --all")
	t.Cleanup(func() { powerOn(t, "node3") })
	s.navigate("#/nodes/reboot")
	s.press("checkbox", "^node1$")
	s.press("checkbox", "^node2$")
	s.press("button", "^Preview the reboot$")
	s.awaitText("node3: put in standby")
	s.apply()
	awaitPowerOff(t, "node3")
	s.awaitText(`0 of 1 nodes rebooted(?s).*node3\s+Rebooting`)
	s.navigate("#/constraints")
	s.awaitText(`A rolling reboot is in progress\. 0 of 1 nodes rebooted\. node3: rebooting`)
	s.checkAudit("reboot banner")
	s.press("button", "^Abort$")
	s.apply()
	awaitMatch(t, status, "aborted", true)
	s.awaitNoText("A rolling reboot is in progress")
	powerOn(t, "node3")

	// The job halts, because the node stays off for longer than the step timeout.
	sh(t, "node1", "pcs node unstandby --all; setsid pcs cluster reboot --rolling node3 --step-timeout 20s --yes >/dev/null 2>&1 </dev/null &")
	awaitPowerOff(t, "node3")
	awaitNodeOutput(t, fixture.Cluster, "node2", status, "halted")
	s.awaitText(`The rolling reboot is halted.*timed out`)
	powerOn(t, "node3")
	s.followLink("^Show progress$")
	s.awaitText("Halted")
	s.checkAudit("reboot progress")
	s.press("button", "^Resume$")
	s.apply()
	s.awaitText(`Completed(?s).*node3\s+Rebooted`)
	awaitMatch(t, status, "node3: done", true)
}
