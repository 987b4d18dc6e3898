package actions

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// runOnThree runs a script on three nodes with synchronous=always. a is the primary.
func runOnThree(t *testing.T, script func(w *world, a, b, c *node)) {
	t.Helper()
	run(t, t.TempDir(), setup{seed: *firstSeed, size: 3, mode: postgresql.Always}, func(w *world) {
		script(w, w.nodes[0], w.nodes[1], w.nodes[2])
	})
}

// runOnAll runs a script with each size and mode. A pair also runs with a nonce.
func runOnAll(t *testing.T, script func(w *world, a, b *node)) {
	t.Helper()
	dir := t.TempDir()
	for i := range uint64(6) {
		run(t, dir, setupFor(*firstSeed+i), func(w *world) { script(w, w.nodes[0], w.nodes[1]) })
		if s := setupFor(*firstSeed + i); s.size == 2 {
			s.storesNonces, s.releases = true, true
			run(t, dir, s, func(w *world) {
				w.requireNonce()
				script(w, w.nodes[0], w.nodes[1])
			})
		}
	}
}

func (w *world) requireNoFailure() {
	if w.failures > 0 {
		w.failf("%d actions have failed", w.failures)
	}
}

// requireConfirmation waits until the record covers a new commit.
func (w *world) requireConfirmation() {
	const monitors = 6 * time.Second
	w.wait(time.Second)
	last := positionOf(w.owed[len(w.owed)-1].index)
	w.require("a confirmed position", postgresql.ConfirmInterval+monitors, func() bool { return w.recorded.Confirmed > last })
}

func (w *world) takeSnapshots() {
	for _, n := range w.nodes {
		n.snapshot = n.volume.clone()
	}
}

func TestUpgrade_LeavesHealthyClusterAlone(t *testing.T) {
	runOnAll(t, func(w *world, _, _ *node) {
		before := w.recorded.Decision()
		w.wait(time.Second)
		if w.await(10*time.Second, func() bool { return !w.isHealthy() || w.recorded.Decision() != before }) {
			w.failf("the cluster has changed without a fault")
		}
	})
}

// Release 0.4.0 has marked every record as written by its primary, and has recorded no confirmed position.
func TestUpgrade_StartsFromFilesOfRelease040(t *testing.T) {
	runOnAll(t, func(w *world, a, b *node) {
		record := w.recorded.Decision()
		for _, n := range w.nodes {
			w.powerOff(n, 5*time.Second)
			n.stored.text = record
			n.agentFiles[n.agentDir()+"/record.json"] = fmt.Appendf(nil, `{"record":%q,"written":%t}`, record, n == a)
		}
		w.requireCommit()
		w.switchOverTo(b)
		w.requireNoFailure()
	})
}

func TestFailover_NeedsNoOldPrimary(t *testing.T) {
	runOnAll(t, func(w *world, a, b *node) {
		w.wait(5 * time.Second)
		if w.powerOff(a, forever); w.size == 2 && w.mode == postgresql.Always { // commits wait for a standby
			w.require("a primary", time.Minute, func() bool { return b.role == promoted })
		} else {
			w.requireCommit()
		}
		w.requireNoFailure()
	})
}

func TestFailover_SkipsServerThatCannotStart(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		a.isCut = true
		w.wait(time.Second)
		a.server, a.cannotStart = nil, true
		if w.requireCommit(); w.failures > 3 { // its monitor, its promotion and its start
			w.failf("the broken server was chosen again")
		}
	})
}

func TestFailover_FetchesFromRecoveredPrimary(t *testing.T) {
	runOnThree(t, func(w *world, a, b, _ *node) {
		a.isCut = true
		w.wait(time.Second)
		a.server, a.isCut, a.hasFailed, w.preferred = nil, false, true, b
		w.requireCommit()
		w.requireNoFailure()
	})
}

func TestPrimary_ReportsCommitsThatWait(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		isStalled := func() bool { return a.status().StalledSinceMS != 0 }
		if w.await(20*time.Second, isStalled) {
			w.failf("a healthy primary reports a stall")
		}
		a.isCut = true
		w.require("a reported stall", 10*time.Second, isStalled)
		a.isCut = false
		w.requireCommit()
		w.require("the end of the stall", 10*time.Second, func() bool { return !isStalled() })
	})
}

func TestPrimary_ReportsExhaustedConnectionsWithoutRecovery(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		full, isReported := a.server, func() bool { return a.status().FullSinceMS != 0 }
		if full.isFull = true; w.await(2*time.Second, isReported) {
			w.failf("a short peak is reported")
		}
		w.require("a report", 10*time.Second, isReported)
		if w.await(time.Minute, func() bool { return a.server != full || !isReported() }) {
			w.failf("the server was restarted, or the report has ended")
		}
		full.isFull = false
		w.require("the end of the report", 10*time.Second, func() bool { return !isReported() })
	})
}

func TestNotify_DoesNotDelayRecoveryOfHungPrimary(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		hung := a.server
		hung.isHung = true
		w.require("a failed monitor", 2*time.Minute, func() bool { return w.failures > 0 })
		w.require("the shutdown", 10*time.Second, func() bool { return hung.isStopping })
	})
}

func TestPromote_ReplaysAllWAL(t *testing.T) {
	for _, h := range holds {
		t.Run(string(h), func(t *testing.T) {
			runOnThree(t, func(w *world, a, b, _ *node) {
				b.server.hold = h
				w.wait(time.Second)
				w.preferred = b
				w.require("the demotion", time.Minute, func() bool { return a.role != promoted })
				if w.requireCommit(); h != stuck {
					w.requireNoFailure()
				}
			})
		})
	}
}

// PostgreSQL reconnects only after it has replayed all of its WAL.
func TestReconnect_ReleasesReplayOnlyForWaitingCommits(t *testing.T) {
	for _, h := range []hold{paused, blocked, delayed} {
		t.Run(string(h)+" on all standbys", func(t *testing.T) {
			runOnThree(t, func(w *world, _, b, c *node) {
				b.server.hold, c.server.hold = h, h
				w.wait(time.Second)
				b.server.source, c.server.source = nil, nil
				w.wait(time.Second)
				w.requireCommit()
				w.requireNoFailure()
			})
		})
		t.Run(string(h)+" on one standby", func(t *testing.T) {
			runOnThree(t, func(w *world, _, b, _ *node) {
				b.server.hold = h
				w.wait(time.Second)
				b.server.source = nil
				if w.wait(30 * time.Second); b.server.hold != h {
					w.failf("the agent has ended %s, although no commit waited", h)
				} else if note := b.status().Note; !strings.Contains(note, "replay") {
					w.failf("the note of %s is %q, want the reason for which it does not reconnect", b.name, note)
				}
			})
		})
	}
}

// A seal stops a server whose replay is held up. If it would not start again, no commit may depend on it.
func TestStandby_WithHeldReplayAndInvalidFileLeavesSet(t *testing.T) {
	for _, h := range []hold{paused, blocked, delayed} {
		runOnThree(t, func(w *world, _, b, _ *node) {
			b.cannotStart = true
			if w.wait(10 * time.Second); !b.status().SurvivesFailover() {
				w.failf("%s counts as fragile, although it would keep running", b.name)
			}
			b.server.hold = h
			w.require("a set without "+b.name, time.Minute, func() bool {
				return !b.status().SurvivesFailover() && !slices.Contains(w.recorded.Standbys, b.name)
			})
		})
	}
}

func TestStandby_RestartsOnlyIfManaged(t *testing.T) {
	for name, change := range map[string]func(*postmaster){
		"started by hand":   func(s *postmaster) { s.isStartedByHand = true },
		"a recovery target": func(s *postmaster) { s.hold = atTarget },
	} {
		t.Run(name, func(t *testing.T) {
			runOnThree(t, func(w *world, _, b, _ *node) {
				original := b.server
				w.isUnmanaged = true
				change(original)
				if w.wait(15 * time.Second); b.server != original {
					w.failf("the agent has restarted an unmanaged server")
				}
				w.isUnmanaged = false
				w.require("a restart", 15*time.Second, func() bool { return b.server != nil && b.server != original })
			})
		})
	}
}

func TestPrimary_StartedByHandIsOnlyReported(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		original := a.server
		original.isStartedByHand = true
		if w.wait(10 * time.Second); a.server != original || !strings.Contains(a.status().Note, "pcs postgresql restart db a") {
			w.failf("the note is %q, want advice to restart the server, and no restart", a.status().Note)
		}
	})
}

func TestSwitchover_KeepsWarningAboutRefusedFiles(t *testing.T) {
	runOnThree(t, func(w *world, a, b, _ *node) {
		a.hasRefusedFiles, w.preferred = true, b
		w.require("the warning on the former primary", time.Minute, func() bool {
			return a.status().State == postgresql.Streaming && strings.Contains(a.status().Note, "the archive has refused")
		})
	})
}

func TestPromote_RejectsEarlyFork(t *testing.T) {
	runOnAll(t, func(w *world, _, b *node) {
		w.wait(2 * time.Second)
		b.forksEarly, w.preferred = true, b
		w.require("a failed promotion", time.Minute, func() bool { return w.failures > 0 })
	})
}

func TestPromote_ToleratesRejectedRoleChange(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		w.wait(time.Second)
		w.rejectsPassword = true
		w.powerOff(a, forever)
		w.requireCommit()
		w.requireNoFailure()
	})
}

func TestRestore_AfterCleanStopLosesNothing(t *testing.T) {
	runOnAll(t, func(w *world, a, _ *node) {
		w.wait(5 * time.Second)
		w.takeSnapshots()
		w.wait(time.Second)
		w.stopInstances(w.nodes...)
		for _, n := range w.nodes[1:] {
			w.restore(n, 0)
		}
		w.wait(10 * time.Second)
	})
}

func TestRestore_AfterCrashKeepsConfirmedCommits(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.takeSnapshots()
		w.requireConfirmation()
		w.requireConfirmation()
		w.powerOff(a, forever)
		w.restore(b, 0)
		w.restore(c, 0)
		w.wait(15 * time.Second)
	})
}

func TestRestore_CreatesNoTimelineTwice(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.stopInstances(a, b, c)
		w.takeSnapshots()
		a.bannedUntil, b.bannedUntil, w.preferred = time.Now(), time.Now(), a
		w.requireCommit()
		w.powerOff(b, forever)
		w.restore(a, 0)
		w.wait(15 * time.Second)
	})
}

// If a majority goes back in time together with its CIBs, nothing can prevent its promotion.
func TestRestore_OfMajorityRewindsNoIntactNode(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.takeSnapshots()
		oldCIB, oldJudge := a.stored, w.judge
		w.requireConfirmation()
		w.wait(4 * time.Second) // c copies the record
		w.powerOff(c, forever)
		last := c.data.last()
		w.restore(a, 0)
		w.restore(b, 0)
		a.stored, b.stored, w.judge = oldCIB, oldCIB, oldJudge
		w.requireCommit()
		c.bootAt = time.Now()
		w.require("a refused rewind", time.Minute, func() bool {
			return strings.Contains(c.status().Note, "pcs postgresql rebuild") && c.data.holds(last)
		})
		w.request(c, postgresql.Rebuild)
	})
}

// The scheduler takes a reloaded primary for a standby until its next monitor, and may promote it again.
func TestNotify_RepeatedPromotionDisconnectsNoStandby(t *testing.T) {
	runOnAll(t, func(w *world, a, b *node) {
		w.wait(5 * time.Second)
		before := w.recorded.Decision()
		w.admin.runTransition(transition{"promote": {a}})
		if w.await(10*time.Second, func() bool { return !b.streamsFrom(a) || w.recorded.Decision() != before }) {
			w.failf("the promotion of the running primary has disconnected b, or has changed the record")
		}
	})
}

func TestDemote_RecordsShutdownAfterWriteWithUnknownResult(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		w.wait(5 * time.Second)
		w.isHeldBack, a.bannedUntil = true, time.Now().Add(forever)
		w.require("the demotion", time.Minute, func() bool {
			for name, text := range a.runFiles {
				a.runFiles[name] = writtenField.ReplaceAll(text, []byte(`"Written":""`))
			}
			return a.role != promoted
		})
		if w.isHeldBack = false; w.recorded.Final == 0 {
			w.failf("the record %s lacks the position of the shutdown", w.recorded)
		}
	})
}

var writtenField = regexp.MustCompile(`"Written":"[^"]*"`)
