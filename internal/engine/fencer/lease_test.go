package fencer

import (
	"testing"
	"time"
)

func TestCore_DelayedJobWaitsForLease(t *testing.T) {
	pause := func(t *testing.T) *testCluster {
		c := newTestCluster(t, 3, board, "")
		c.lose(2)
		c.fence("n2", 1000)
		c.noLease = true
		c.pass(2 * time.Second)
		c.wantLog()
		return c
	}
	t.Run("lease is granted", func(t *testing.T) {
		c := pause(t)
		if wait := c.wakes[0].Sub(c.now); wait <= 0 || wait > leasePollInterval {
			t.Errorf("the next tick is due in %v, want at most %v", wait, leasePollInterval)
		}
		c.noLease = false
		c.pass(leasePollInterval)
		c.wantLog("n1 off n2 with board")
	})
	t.Run("the wait counts towards the timeout", func(t *testing.T) {
		c := pause(t)
		timeoutMS := c.cores[0].jobs[0].Job.TimeoutMS
		c.pass(3 * time.Second)
		c.noLease = false
		c.pass(leasePollInterval)
		if got := c.running[0].Job.TimeoutMS; got <= 0 || got > timeoutMS-3000 {
			t.Errorf("agent timeout = %d ms, want a maximum of %d ms", got, timeoutMS-3000)
		}
	})
	t.Run("lease is never granted", func(t *testing.T) {
		c := pause(t)
		c.pass(time.Duration(c.cores[0].jobs[0].Job.TimeoutMS) * time.Millisecond)
		if len(c.running) > 0 || len(c.cores[0].jobs) > 0 {
			t.Errorf("%d devices run and %d jobs wait, want none; log: %q", len(c.running), len(c.cores[0].jobs), c.log)
		}
	})
	t.Run("another node is the DC", func(t *testing.T) {
		c := pause(t)
		c.dc, c.noLease = 3, false
		c.pass(time.Second)
		if len(c.running) > 0 {
			t.Errorf("the job was executed: %q", c.log)
		}
	})
}

func TestCore_InForceRequiresLease(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.lose(2)
	c.fence("n2", 0)
	for _, noLease := range []bool{false, true} {
		if c.noLease = noLease; c.inForce(1) == noLease {
			t.Errorf("NoLease = %t: InForce = %[1]t", noLease)
		}
	}
}
