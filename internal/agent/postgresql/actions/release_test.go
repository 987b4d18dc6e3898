package actions

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// runReleaseStep runs ActionLeave or ActionRelease.
func (w *world) runReleaseStep(n *node, action string, deletion postgresql.Deletion) (result postgresql.Release) {
	text, _ := json.Marshal(deletion) // it has only strings
	environ := map[string]string{"OCF_RESOURCE_INSTANCE": resourceID, "OCF_RESKEY_CRM_meta_on_node": n.name,
		"OCF_RESKEY_" + postgresql.DeletionParameter: string(text)}
	var output strings.Builder
	w.admin.join(w.startProcess(n, action, func(p *process) {
		Call{Action: action, Getenv: func(name string) string { return environ[name] }, Root: n.root,
			Stdout: &output, Stderr: p, Tool: p.runTool, host: p}.Run(p.ctx)
	}))
	if err := json.Unmarshal([]byte(output.String()), &result); err != nil {
		w.failf("%s on %s printed %q: %v", action, n.name, &output, err)
	}
	return result
}

// deleteStopped does what "pcs resource delete" does, and returns why it has not released the primary, or "".
func (w *world) deleteStopped() (problem string) {
	w.stopInstances(w.nodes...)
	w.isDeleted = true
	last := w.find(isMember).stored.text
	record, _ := postgresql.ParseRecord(last)
	deletion := postgresql.Deletion{Record: last, Others: map[string]postgresql.Release{}}
	for _, n := range w.nodesThat(func(n *node) bool { return n.isMember && n.name != record.Primary }) {
		deletion.Others[n.name] = w.runReleaseStep(n, postgresql.ActionLeave, postgresql.Deletion{Record: last})
	}
	return w.runReleaseStep(w.named(record.Primary), postgresql.ActionRelease, deletion).Problem
}

// deleteRunning does what a pushed CIB does.
func (w *world) deleteRunning() (problem string) {
	w.isDeleted = true
	w.stopInstances(w.nodes...)
	return ""
}

// bringBack makes the CIB have the resource again, with the given record.
func (w *world) bringBack(record string) {
	w.isDeleted = false
	w.version++
	for _, n := range w.nodes {
		n.stored, n.bannedUntil = storedRecord{record, w.version}, time.Now()
	}
}

// requireWritable checks on which of the members a start by hand would give a server that acknowledges commits.
func (w *world) requireWritable(want ...*node) {
	for _, n := range w.nodesThat(isMember) {
		if got := !n.data.isStandby && n.settings.standbyNames == ""; got != slices.Contains(want, n) {
			w.failf("%s would start as a writable server: %t, want %t", n.name, got, !got)
		} else if got && len(w.lackedBy(&n.data)) > 0 {
			w.failf("%s has been released, but lacks commits", n.name)
		}
	}
}

func (w *world) switchOverTo(n *node) {
	w.wait(5 * time.Second)
	w.preferred = n
	w.require("the switchover", time.Minute, func() bool { return n.role == promoted && w.isHealthy() })
	w.requireCommit()
}

var deletions = map[string]func(*world) string{"stopped": (*world).deleteStopped, "running": (*world).deleteRunning}

// The undo at the end must lead to a healthy cluster with all commits.
func TestDeletion_ReleasesOnlyTheLastPrimary(t *testing.T) {
	for name, deleteResource := range deletions {
		t.Run(name, func(t *testing.T) {
			runOnAll(t, func(w *world, _, b *node) {
				w.switchOverTo(b)
				if problem := deleteResource(w); problem != "" {
					w.failf("the release has failed: %s", problem)
				}
				w.requireWritable(b)
				w.requireNoFailure()
				w.bringBack("id=again")
			})
		})
	}
}

func TestDeletion_UndoKeepsUnloggedTables(t *testing.T) {
	for name, deleteResource := range deletions {
		t.Run(name, func(t *testing.T) {
			runOnAll(t, func(w *world, a, _ *node) {
				w.writeUnloggedRows()
				deleteResource(w)
				w.bringBack("id=again")
				w.require("a primary", time.Minute, func() bool {
					if !a.data.hasUnloggedRows {
						w.failf("the unlogged table has been emptied")
					}
					return a.role == promoted
				})
				w.requireCommit()
				w.requireNoFailure()
			})
		})
	}
}

func TestDeletion_ReleasesPrimaryWithoutItsPeer(t *testing.T) {
	for name, deleteResource := range deletions {
		t.Run(name, func(t *testing.T) {
			runOnAll(t, func(w *world, a, b *node) {
				w.wait(5 * time.Second)
				w.powerOff(b, forever)
				w.wait(20 * time.Second)
				if problem := deleteResource(w); problem != "" {
					w.failf("the release has failed: %s", problem)
				}
				w.requireWritable(a)
				w.bringBack("id=again")
			})
		})
	}
}

// In maintenance mode, an administrator may have stopped the server and promoted another one.
func TestDeletion_ReleasesNoServerThatHadStopped(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		w.wait(5 * time.Second)
		a.server = nil
		w.deleteRunning()
		w.requireWritable()
		w.bringBack("id=again")
	})
}

// The released primary may have acknowledged commits that the record in a backup of the CIB knows nothing about.
func TestDeletion_OldRecordPromotesNoOtherNode(t *testing.T) {
	for name, deleteResource := range deletions {
		t.Run(name, func(t *testing.T) {
			runOnThree(t, func(w *world, a, _, _ *node) {
				w.wait(5 * time.Second)
				backup := a.stored.text
				deleteResource(w)
				w.powerOff(a, forever)
				w.bringBack(backup)
				if w.await(time.Minute, func() bool { return w.recorded.Primary != a.name }) {
					w.failf("%s has been promoted", w.recorded.Primary)
				}
			})
		})
	}
}

// a returns with a CIB that still names it, after b has run alone.
func TestDeletion_RefusesOutdatedRecord(t *testing.T) {
	for _, peerReturns := range []bool{false, true} {
		run(t, t.TempDir(), setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible}, func(w *world) {
			a, b := w.nodes[0], w.nodes[1]
			w.wait(5 * time.Second)
			w.powerOff(a, forever)
			w.require("the failover", time.Minute, func() bool { return b.role == promoted })
			w.requireCommit()
			w.stopInstances(b)
			w.powerOff(b, forever)
			a.bootAt, w.keepsRunningCIB = time.Now().Add(5*time.Second), true
			w.wait(30 * time.Second)
			want := "b may have accepted commits"
			if w.stopInstances(a); peerReturns {
				w.boot(b)
				b.bannedUntil, want = time.Now().Add(forever), "recorded b as a later primary"
			}
			if problem := w.deleteStopped(); !strings.Contains(problem, want) {
				w.failf("the problem is %q, want %q", problem, want)
			}
			w.requireWritable()
			w.bringBack(a.stored.text)
		})
	}
}

func TestDeletion_RefusesRestoredPrimary(t *testing.T) {
	runOnThree(t, func(w *world, a, _, _ *node) {
		w.takeSnapshots()
		w.wait(5 * time.Second)
		w.stopInstances(w.nodes...)
		intact := a.volume.clone()
		a.volume = *a.snapshot.clone()
		if problem := w.deleteStopped(); problem == "" {
			w.failf("a has been released with the data of its snapshot")
		}
		a.volume = *intact
		w.bringBack("id=again")
	})
}
