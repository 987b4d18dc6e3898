package actions

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// writeUnloggedRows lets the clients write to an unlogged table for a moment.
func (w *world) writeUnloggedRows() {
	w.hasUnloggedTable = true
	w.wait(5 * time.Second)
}

func TestRestart_KeepsUnloggedTables(t *testing.T) {
	runOnAll(t, func(w *world, a, _ *node) {
		w.writeUnloggedRows()
		before := w.recorded.Timeline
		for range 2 {
			w.restartInstances()
			w.require("a primary", time.Minute, func() bool {
				if !a.data.hasUnloggedRows {
					w.failf("the unlogged table has been emptied")
				}
				return a.role == promoted
			})
			w.requireCommit()
		}
		if w.requireNoFailure(); w.recorded.Timeline != before {
			w.failf("the timeline is %v, want %v", w.recorded.Timeline, before)
		}
	})
}

// b needs WAL that only the stopped server has.
func TestRestart_WithUnloggedTablesPermitsAnotherPrimary(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.writeUnloggedRows()
		w.stopInstances(b, c)
		w.stopInstances(a)
		w.isHeldBack = true
		a.bannedUntil, b.bannedUntil = time.Now(), time.Now()
		w.require("a score", time.Minute, func() bool { return a.score() > 0 && b.score() > 0 })
		w.preferred, w.isHeldBack = b, false
		w.require("the promotion", time.Minute, func() bool { return b.role == promoted })
		w.requireNoFailure()
	})
}

func TestRestart_BeginsTimelineIfArchiveIsAhead(t *testing.T) {
	runOnThree(t, func(w *world, _, _, _ *node) {
		w.writeUnloggedRows()
		before := w.recorded.Timeline
		w.archive.hasLaterWAL = true
		w.restartInstances()
		if w.requireCommit(); w.recorded.Timeline == before {
			w.failf("the primary continues timeline %d, of which the archive has later WAL", before.ID)
		}
	})
}

// a goes back to its shutdown while b, which has WAL from after that, is down.
func TestRestore_ToCleanShutdownContinuesNoTimeline(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.writeUnloggedRows()
		w.stopInstances(a, b, c)
		w.takeSnapshots()
		a.bannedUntil, b.bannedUntil, w.preferred = time.Now(), time.Now(), a
		w.requireCommit()
		w.powerOff(b, forever)
		w.restore(a, 0)
		c.bannedUntil = time.Now()
		w.wait(15 * time.Second)
	})
}

func TestFirstStart_KeepsUnloggedTables(t *testing.T) {
	dir := t.TempDir()
	for i := range uint64(6) {
		s := setupFor(*firstSeed + i)
		s.isNew, s.hasUnloggedTable = true, true
		run(t, dir, s, func(w *world) {
			a := w.nodes[0]
			w.require("a primary", time.Minute, func() bool {
				if !a.data.hasUnloggedRows {
					w.failf("the unlogged table has been emptied")
				}
				return a.role == promoted
			})
			w.require("the standbys", recoveryTime, w.isHealthy)
			w.switchOverTo(w.nodes[1])
			w.requireNoFailure()
		})
	}
}

// b has the data with which the cluster began, and has since run as a primary on its own.
func TestJoin_CopiesDataThatWasWrittenOutsideTheCluster(t *testing.T) {
	for _, hasUnloggedTable := range []bool{false, true} {
		s := setup{seed: *firstSeed, size: 3, mode: postgresql.Always, isNew: true, hasUnloggedTable: hasUnloggedTable}
		run(t, t.TempDir(), s, func(w *world) {
			a, b := w.nodes[0], w.nodes[1]
			clone := a.volume.clone()
			for range 3 {
				clone.data.write(clone.data.last().timeline)
			}
			clone.data.checkpoint = len(clone.data.log) - 1
			w.require("the standbys", recoveryTime, w.isHealthy)
			w.wait(5 * time.Second)
			b.snapshot = clone
			w.restore(b, 0)
			w.require("a standby", recoveryTime, func() bool { return b.streamsFrom(a) })
		})
	}
}

// writeOutside does what a start of a stopped standby without its signal file does.
func (n *node) writeOutside(records int) {
	for range records {
		n.data.write(n.data.last().timeline)
	}
	n.data.state, n.data.checkpoint, n.data.isStandby = "shut down", len(n.data.log)-1, false
}

func TestJoin_CopiesStandbyThatHasRunAsPrimary(t *testing.T) {
	for name, disguise := range map[string]func(*world, *node){
		"as it was shut down":        func(*world, *node) {},
		"after a start as a standby": func(_ *world, b *node) { b.data.state = "shut down in recovery" },
		"after a switchover":         func(w *world, _ *node) { w.restartInstance(w.nodes[0]) },
	} {
		t.Run(name, func(t *testing.T) {
			runOnThree(t, func(w *world, _, b, _ *node) {
				w.wait(5 * time.Second)
				w.stopInstances(b)
				b.writeOutside(3)
				w.wait(5 * time.Second)
				disguise(w, b)
				b.bannedUntil = time.Now()
				w.require("the standbys", recoveryTime, w.isHealthy)
			})
		})
	}
}

// restartInstance stops and starts the instance of one node, and waits for a commit.
func (w *world) restartInstance(n *node) {
	w.stopInstances(n)
	n.bannedUntil = time.Now()
	w.requireCommit()
}

// b has more WAL than the primary, but lacks its last commits.
func TestElection_IgnoresStandbyThatHasRunAsPrimary(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.wait(5 * time.Second)
		w.stopInstances(b)
		w.wait(5 * time.Second)
		w.stopInstances(a, c)
		b.writeOutside(len(a.data.log))
		a.bannedUntil, b.bannedUntil, c.bannedUntil = time.Now(), time.Now(), time.Now()
		w.requireCommit()
	})
}
