package actions

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func TestMaintenance_CommitsContinueWithoutStoppedStandby(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.isInMaintenance = true
		w.wait(5 * time.Second)
		primary := a.server
		b.server = nil
		w.require("an empty set", 20*time.Second, func() bool { return len(w.recorded.Standbys) == 0 })
		if w.requireCommit(); a.server != primary || b.server != nil {
			w.failf("a server has been started or stopped")
		}
		w.requireNoFailure()
		w.isInMaintenance = false
	})
}

func TestMaintenance_ReportsCommitsThatMustWait(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.setMode(postgresql.Always)
		w.isInMaintenance = true
		w.wait(5 * time.Second)
		b.server = nil
		w.require("a report", 15*time.Second, func() bool { return a.status().StalledSinceMS != 0 })
		w.requireNoCommit(30 * time.Second)
		w.isInMaintenance = false
	})
}

func TestMaintenance_ExcusesStoppedPrimaryUntilItEnds(t *testing.T) {
	runOnPair(t, func(w *world, a, _ *node) {
		w.isInMaintenance = true
		w.wait(5 * time.Second)
		a.server = nil
		if w.wait(30 * time.Second); a.server != nil {
			w.failf("the agent has started the server")
		}
		w.requireNoFailure()
		w.isInMaintenance = false
		w.require("a failed monitor", 5*time.Second, func() bool { return w.failures > 0 })
	})
}
