package daemons

import (
	"strings"
	"testing"
	"time"
)

func TestHang_EndsWithWatchdogReset(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.world.Quietly(r.a.Hang)
		r.expectReset(r.a, time.Now(), protectedWatchdogTimeout-time.Second, protectedWatchdogTimeout)
		r.awaitHolder(r.b)
	})
}

func TestFailedDisk_IsReportedAndTolerated(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.world.Quietly(func() { r.b.SetDiskFailed(true) })
		r.pcs(r.a, "resource meta vip priority=1")
		r.expectSteady(r.a)
		if got := r.pcs(r.a, "status"); !strings.Contains(got, "On node2: The configuration cannot be stored") {
			t.Errorf("pcs status = %s, want a warning about the disk of node2", got)
		}
		r.world.Quietly(func() { r.b.SetDiskFailed(false) })
		r.pcs(r.a, "resource meta vip priority=2")
		r.expectSteady(r.a)
	})
}
