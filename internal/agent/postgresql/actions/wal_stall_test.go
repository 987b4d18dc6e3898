package actions

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func TestPrimary_FrozenDiskIsNamedAtOnceAndRecoveredLate(t *testing.T) {
	runOnPair(t, func(w *world, a, _ *node) {
		frozen, isReported := a.server, func() bool { return a.status().WALStalledSinceMS != 0 }
		frozen.isDiskFrozen = true
		w.require("a report", 8*time.Second, isReported)
		w.wait(45 * time.Second) // as in a backup
		frozen.isDiskFrozen = false
		w.require("the end of the report", 5*time.Second, func() bool { return !isReported() })

		frozen.isDiskFrozen = true
		w.wait(55 * time.Second)
		w.requireNoFailure()
		w.require("a recovery", time.Minute, func() bool { return a.server != frozen })
		w.requireCommit()
	})
}

func TestPrimary_FrozenDiskIsNoFailureWithoutSuccessor(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.stopInstances(b)
		a.server.isDiskFrozen = true
		w.wait(2 * time.Minute)
		w.requireNoFailure()
		a.server.isDiskFrozen = false
	})
}

// A clean shutdown sends the last WAL to the standbys, so another failure must not skip it.
func TestHasFailedDisk_IsFalseForABusyServer(t *testing.T) {
	busy := postgresql.WALStall{}.Next(1, 2, true, time.Now())
	if i := (instance{session: &session{IsPrimary: true, HasFailed: true, WALStall: busy}}); i.hasFailedDisk() {
		t.Error("hasFailedDisk() = true after one reading with a pending write, want false")
	}
}
