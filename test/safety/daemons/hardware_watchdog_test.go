package daemons

import (
	"strings"
	"testing"
	"time"
)

// The watchdog is last fed when the lease ends. The lease was renewed up to a second before the fault.
const (
	latestReset   = rigTolerance + protectedWatchdogTimeout
	earliestReset = latestReset - time.Second
)

func TestWatchdog_ResetsIsolatedNode(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.expectSteady(r.a)
		r.isolate(r.a)
		r.expectReset(r.a, time.Now(), earliestReset, latestReset)
		r.awaitHolder(r.b)
	})
}

func TestWatchdog_ProcessResetsNodeIfDeviceIsBroken(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.a.SetWatchdogBroken(true)
		r.isolate(r.a)
		r.expectReset(r.a, time.Now(), earliestReset+protectedWatchdogTimeout/20, latestReset+time.Second)
	})
}

func TestWatchdog_OutlivesKilledDaemon(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.crashDaemon(r.a)
		time.Sleep(time.Second)
		r.startDaemon(r.a)
		r.expectSteady(r.a)
		r.a.KillWatchdogProcess()
		r.expectSteady(r.a)
		r.crashDaemon(r.a)
		r.expectReset(r.a, time.Now(), earliestReset, latestReset)
		r.awaitHolder(r.b)
	})
}

func TestWatchdog_StopsOnlyWithClusterServices(t *testing.T) {
	runRig(t, true, func(r *rig) {
		r.crashDaemon(r.b) // an idle daemon that is killed must not disarm the watchdog
		if time.Sleep(time.Second); !r.b.IsWatchdogRunning() {
			t.Error("the watchdog of node2 has stopped after SIGKILL, want it running")
		}
		r.startDaemon(r.b)
		time.Sleep(5 * time.Second)
		r.pcs(r.a, "cluster stop")
		if r.expectSteady(r.b); r.a.IsWatchdogRunning() {
			t.Error("the watchdog of node1 runs after 'pcs cluster stop', want it stopped")
		}
	})
}

func TestWitness_IsNeededOnlyWithoutPeer(t *testing.T) {
	runRig(t, true, func(r *rig) {
		if got := r.pcs(r.a, "quorum status"); !strings.Contains(got, "Total votes:      3") {
			t.Errorf("pcs quorum status = %s, want 3 votes", got)
		}
		r.world.Quietly(r.witness.PowerOff)
		r.expectSteady(r.a)
		r.world.Quietly(r.b.PowerOff)
		r.expectReset(r.a, time.Now(), protectedWatchdogTimeout, time.Minute)
	})
}
