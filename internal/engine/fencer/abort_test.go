package fencer

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestCore_AbortsDiskJobIfTargetRejoinsAndIsLostAgain(t *testing.T) {
	join := func(c *testCluster, incarnation uint64) {
		c.alive[1] = incarnation
		c.lastView++
		c.tickAll()
	}
	for _, tc := range []struct {
		name, agent string
		wasMember   bool
		after       func(c *testCluster)
		wantAbort   bool
	}{
		{"stays lost", "fence_sbd", false, func(c *testCluster) { c.lose(3) }, false},
		{"rejoins", "fence_sbd", false, func(c *testCluster) { join(c, 20) }, false},
		{"rejoins and is lost", "fence_sbd", false, func(c *testCluster) { join(c, 20); c.lose(2) }, true},
		{"rejoins in an unseen view", "fence_sbd", false, func(c *testCluster) { join(c, 0) }, true},
		{"member is reset", "fence_sbd", true, func(c *testCluster) { join(c, 11); c.lose(2) }, false},
		{"member reboots and is lost", "fence_sbd", true, func(c *testCluster) { join(c, 20); c.lose(2) }, true},
		{"rejoins and leaves", "fence_sbd", false, func(c *testCluster) { join(c, 20); c.left = true; c.lose(2) }, false},
		{"power device", "fence_x", false, func(c *testCluster) { join(c, 20); c.lose(2) }, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newTestCluster(t, 3, strings.Replace(board, "fence_x", tc.agent, 1), "")
			if !tc.wasMember {
				c.lose(2)
			}
			c.fence("n2", 0)
			if !c.inForce(1) {
				t.Fatal("the job is not in force")
			}
			c.log = nil
			tc.after(c)
			c.finishDevice(1, true)
			if tc.wantAbort {
				c.wantLog("n1 abort", "n1 ended: false off of n2 with device board on n1: "+lostAgainReason)
			} else {
				c.wantLog("n1 proven: off verified by status", "n1 ended: true ")
			}
		})
	}
}

func TestCore_DoesNotAbortDiskJobAfterOtherDevices(t *testing.T) {
	disk := `<primitive id="disk" class="stonith" type="fence_sbd"/>`
	c := newTestCluster(t, 3, board+disk, "")
	level := cib.NewElement("fencing-level", "id", "l", "target", "n2", "index", "1", "devices", "board,disk")
	c.doc.Section("resources").Parent().CreateElement("fencing-topology").AddChild(level)
	c.lose(2)
	c.fence("n2", 0)
	c.runDevice(1, true)
	c.inForce(1)
	c.lastView++
	c.tickAll()
	c.wantLog("n1 off n2 with board", "n1 off n2 with disk")
}
