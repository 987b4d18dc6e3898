package actions

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// runOnPair runs a script on a pair with synchronous=if-possible, once the record has a nonce. a is the primary.
func runOnPair(t *testing.T, script func(w *world, a, b *node)) {
	t.Helper()
	s := setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible, storesNonces: true, releases: true}
	run(t, t.TempDir(), s, func(w *world) {
		w.requireNonce()
		script(w, w.nodes[0], w.nodes[1])
	})
}

func (w *world) requireNoCommit(d time.Duration) {
	before := w.commits
	if w.await(d, func() bool { return w.commits > before }) {
		w.failf("a commit has been acknowledged")
	}
}

func (w *world) requireNote(n *node, want string) {
	if !w.await(time.Minute, func() bool { return strings.Contains(n.status().Note, want) }) {
		w.failf("the note of %s is %q, want %q", n.name, n.status().Note, want)
	}
}

// lose powers a node off for good, and waits for its fencing.
func (w *world) lose(n *node) {
	w.powerOff(n, forever)
	w.await(time.Minute, func() bool { return !n.isMember && (!n.isUnclean || !w.hasQuorum()) })
}

// replacePausedPrimary returns once b has acknowledged commits alone, and has lost power. a is still paused.
func (w *world) replacePausedPrimary(a, b *node) {
	w.pause(a, forever)
	w.require("the failover", time.Minute, func() bool { return b.role == promoted })
	w.requireCommit()
	w.lose(b)
}

func TestNonce_PausedPrimaryDoesNotContinueAfterItsSuccessor(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.replacePausedPrimary(a, b)
		w.resume(a, 0)
		w.requireNoCommit(time.Minute)
		w.requireNote(a, "the witness shows that b has continued without a")
		if a.role == promoted {
			w.failf("the replaced primary still serves")
		}
	})
}

// b is a member again, but its instance has not restored the later record.
func TestNonce_OutdatedCIBOnBothNodesNeedsSwap(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.replacePausedPrimary(a, b)
		w.keepsRunningCIB = true
		w.resume(a, 0)
		w.requireAtOnce("the return of a", func() bool { return a.isMember })
		w.boot(b)
		b.bannedUntil = time.Now().Add(forever)
		w.requireNoCommit(time.Minute)
	})
}

func TestNonce_PausedStandbyDoesNotFollowLonePrimary(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.pause(b, forever)
		w.require("an empty set", time.Minute, func() bool { return len(w.recorded.Standbys) == 0 })
		w.requireCommit()
		w.lose(a)
		w.resume(b, 0)
		w.requireNoCommit(time.Minute)
		w.requireNote(b, "the witness shows that a has continued without b")
	})
}

// The pause begins after each step of a change that a has planned together with b.
func TestNonce_PauseWithinWrite(t *testing.T) {
	changes := map[string]func(*world, *node){
		"empty set": func(_ *world, b *node) { b.bannedUntil = time.Now().Add(3 * time.Second) },
		"renewal":   func(w *world, _ *node) { w.witness.erase() },
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			for step := 1; step <= 12; step++ {
				runOnPair(t, func(w *world, a, b *node) {
					w.keepsRunningCIB = true
					w.crashAt, w.crash = w.steps+step, func(*process) { w.pause(a, forever) }
					change(w, b)
					w.wait(20 * time.Second)
					w.lose(b)
					w.resume(a, 0)
					w.wait(10 * time.Second)
				})
			}
		})
	}
}

func TestNonce_LastPrimaryStartsAlone(t *testing.T) {
	outages := map[string]func(w *world, a, b *node){
		"peer lost while disabled": func(w *world, a, b *node) {
			w.stopInstances(a, b)
			w.lose(b)
			a.bannedUntil = time.Now()
		},
		"power loss of both": func(w *world, a, b *node) {
			w.powerOff(b, forever)
			w.powerOff(a, 10*time.Second)
		},
	}
	for name, outage := range outages {
		t.Run(name, func(t *testing.T) {
			runOnPair(t, func(w *world, a, b *node) {
				outage(w, a, b)
				w.requireCommit()
				w.requireNoFailure()
			})
		})
	}
}

func TestNonce_StandbyDoesNotStartAlone(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.powerOff(a, forever)
		w.powerOff(b, 10*time.Second)
		w.requireNoCommit(time.Minute)
		w.requireNote(b, "b is a standby, and has not met the last primary a since it booted")
	})
}

func TestNonce_WitnessProblemBlocksUntilForced(t *testing.T) {
	for problem, inject := range map[postgresql.WitnessProblem]func(*modelWitness){
		postgresql.WitnessCannotStore: func(m *modelWitness) { m.isFull = true },
		postgresql.WitnessUnreachable: func(m *modelWitness) { m.isDown = true },
		postgresql.WitnessLost:        (*modelWitness).erase,
	} {
		for survivor := range 2 {
			t.Run(string(problem), func(t *testing.T) {
				runOnPair(t, func(w *world, a, _ *node) {
					n := w.nodes[survivor]
					inject(&w.witness)
					if problem != postgresql.WitnessLost { // that would be repaired
						w.require("the report", 5*time.Second, func() bool { return a.status().Witness == problem })
					}
					w.lose(w.peerOf(n))
					w.requireNoCommit(30 * time.Second)
					if n != a {
						w.requireNote(n, "so it cannot confirm that a has not continued")
					} else if s := a.status(); s.Witness != problem || s.Note != "" {
						w.failf("the status of a is %q, want the problem %q and no note", s, problem)
					}
					w.isForcing = true
					w.request(n, postgresql.ForcePromotion(w.recorded))
					if w.requireCommit(); n == a { // the scheduler has already planned the promotion of b, which fails
						w.requireNoFailure()
					}
				})
			})
		}
	}
}

// The refused promotion restarts the instance before the old primary has been fenced.
func TestNonce_FailoverContinuesWhenWitnessReturns(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.witness.isDown = true
		w.holdUnfenced(a)
		w.requireNoCommit(10 * time.Second)
		w.witness.isDown = false
		w.requireCommit()
		a.dueAt = time.Now()
	})
}

// a has the sole claim, which would be enough without a nonce.
func TestNonce_ForcedPromotionStopsLonePrimary(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.lose(b)
		w.requireCommit()
		w.lose(a)
		b.bootAt = time.Now()
		w.requireNote(b, "a has continued without b")
		w.isForcing, w.owed = true, w.owed[:len(w.owed)-len(w.lackedBy(&b.data))]
		w.request(b, postgresql.ForcePromotion(b.record()))
		w.requireCommit()
		w.lose(b)
		a.bootAt = time.Now()
		w.requireNoCommit(time.Minute)
		w.requireNote(a, "b has continued without a")
	})
}

func TestNonce_PairWorksWithoutWitness(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.witness.isDown = true
		w.switchOverTo(b)
		w.restartInstances()
		w.require("a healthy cluster", time.Minute, w.isHealthy)
		w.stopInstances(w.peerOf(w.named(w.recorded.Primary)))
		w.requireCommit()
		w.requireNoFailure()
	})
}

func TestNonce_FailedDiskOfPeerNeedsSwap(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.failSystemDisk(b)
		w.stopInstances(b)
		w.requireCommit()
		w.requireNoFailure()
	})
}

func TestNonce_IsRepairedWhileBothRun(t *testing.T) {
	runOnPair(t, func(w *world, _, _ *node) {
		first := w.witness.stored
		for _, found := range []string{"", first, "99-other-node"} {
			w.witness.stored = found
			w.wait(5 * time.Second)
			if w.requireNonce(); w.witness.stored == found {
				w.failf("the record has copied the nonce %q from the witness", found)
			}
		}
		w.requireNoFailure()
	})
}

func TestNonce_LonePrimaryRepairsRevertedWitness(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		backup := w.witness.stored
		w.pause(b, forever)
		w.require("an empty set", time.Minute, func() bool { return len(w.recorded.Standbys) == 0 })
		w.witness.stored = backup
		w.wait(3 * time.Second)
		w.lose(a)
		w.resume(b, 0)
		w.requireNoCommit(time.Minute)
	})
}

func TestNonce_IsRemoved(t *testing.T) {
	for name, change := range map[string]func(*world){
		"parameter":     func(w *world) { w.witness.isTurnedOff = true },
		"other witness": func(w *world) { w.storesNonces = false },
		"no witness": func(w *world) {
			w.storesNonces, w.configuration = false, []byte(strings.Replace(string(w.configuration), "device {", "other {", 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			runOnPair(t, func(w *world, a, _ *node) {
				change(w)
				w.require("a record without a nonce", 10*time.Second, func() bool { return w.recorded.Nonce == "" })
				w.witness.isDown = true
				w.lose(a)
				w.requireCommit()
				w.requireNoFailure()
			})
		})
	}
}

func TestNonce_AwaitsUpgradeOfAllNodes(t *testing.T) {
	s := setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible, storesNonces: true}
	run(t, t.TempDir(), s, func(w *world) {
		w.witness.isNodeOutdated = true
		if w.await(20*time.Second, func() bool { return w.recorded.Nonce != "" }) {
			w.failf("the record has a nonce, although a node is outdated")
		}
		w.witness.isNodeOutdated = false
	})
}

func TestNonce_IsDeletedWithDatabase(t *testing.T) {
	for name, deleteResource := range deletions {
		t.Run(name, func(t *testing.T) {
			runOnPair(t, func(w *world, _, _ *node) {
				if problem := deleteResource(w); problem != "" || w.witness.stored != "" {
					w.failf("the witness has the nonce %q after the release: %s", w.witness.stored, problem)
				}
				w.bringBack("id=again")
			})
		})
	}
}

// holdUnfenced powers a node off, and keeps it unclean after its release.
func (w *world) holdUnfenced(n *node) {
	w.powerOff(n, forever)
	w.requireAtOnce("the release", func() bool { return n.hasReleased })
	n.dueAt = time.Now().Add(forever)
}

func TestRelease_ReplacesFencingOnlyIfRecordIsSafe(t *testing.T) {
	for _, c := range []struct {
		s        setup
		isEnough bool
	}{
		{setup{size: 2, mode: postgresql.IfPossible, storesNonces: true}, true},
		{setup{size: 3, mode: postgresql.IfPossible}, true},
		{setup{size: 2, mode: postgresql.IfPossible}, false},
		{setup{size: 2, mode: postgresql.Never, storesNonces: true}, false},
	} {
		for lost := range 2 {
			c.s.seed, c.s.releases = *firstSeed, true
			run(t, t.TempDir(), c.s, func(w *world) {
				w.wait(5 * time.Second)
				w.requireNonce()
				n, before := w.nodes[lost], w.recorded.Decision()
				w.holdUnfenced(n)
				hasContinued := func() bool { return !w.recorded.Names(n.name) && w.recorded.Decision() != before }
				if got := w.await(5*time.Second, hasContinued); got != c.isEnough {
					w.failf("continued without %s before its fencing: %t, want %t", n.name, got, c.isEnough)
				}
				n.dueAt = time.Now()
			})
		}
	}
}

func TestRelease_OfStandbyEndsWaitInNotification(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		for _, p := range w.processes {
			if p.node == a && p.name == "monitors" {
				p.kill()
			}
		}
		w.holdUnfenced(b)
		w.requireCommit()
		b.dueAt = time.Now()
		w.startProcess(a, "monitors", w.runMonitors)
	})
}

func TestRelease_DoesNotPermitForcedPromotion(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		w.witness.isFull = true
		w.holdUnfenced(a)
		w.requireNote(b, "cannot write to its disk")
		w.isForcing = true
		w.request(b, postgresql.ForcePromotion(w.recorded))
		w.requireNoCommit(20 * time.Second)
		a.dueAt = time.Now()
		w.requireCommit()
	})
}

func TestStart_RecoversPrimaryThatItsNodeHasKilled(t *testing.T) {
	runOnPair(t, func(w *world, a, _ *node) {
		w.requireAtOnce("the end of the monitor", func() bool { return !a.action.isAlive() })
		a.server, a.role = nil, stopped
		w.requireCommit()
		w.requireNoFailure()
	})
}
