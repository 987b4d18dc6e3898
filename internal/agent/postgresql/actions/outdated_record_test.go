package actions

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// This file has the scenarios in which a node's copy of the record is out of date.

// requireAtOnce is like require, but returns before any other process has made a second step.
func (w *world) requireAtOnce(what string, condition func() bool) {
	for began := time.Now(); w.violation == "" && !condition(); w.admin.sleep(0) {
		if time.Since(began) > time.Minute {
			w.failf("waited a minute for %s", what)
		}
	}
}

// interruptTwoPromotions takes snapshots of the stopped instances, and then cuts the power of a twice, when its server has
// written nothing but the history file of a new timeline. The second promotion skips the ID of the first one. It returns
// while a is down, and the other nodes have copied the pending record.
func (w *world) interruptTwoPromotions(a *node) {
	w.wait(time.Second)
	w.stopInstances(w.nodes...)
	w.takeSnapshots()
	for _, n := range w.nodes {
		n.bannedUntil = time.Now()
	}
	w.preferred = a
	for range 2 {
		w.requireAtOnce("a history file", func() bool { return a.server != nil && a.server.isPromoting })
		w.powerOff(a, 10*time.Second)
	}
	if w.wait(8 * time.Second); !w.recorded.IsPending || w.recorded.Timeline.ID != 4 {
		w.failf("the record is %s, want the pending timeline 4", w.recorded)
	}
}

func TestPendingRecord_ReplacesNoLaterOne(t *testing.T) {
	runOnAll(t, func(w *world, a, _ *node) {
		w.interruptTwoPromotions(a)
		w.restore(a, 0) // it has no history file, and begins timeline 3
		w.requireCommit()
		w.wait(500 * time.Millisecond)
		w.restore(a, 0) // under a pending record, it would begin that timeline again
		w.wait(10 * time.Second)
	})
}

func TestLonePrimary_WaitsForItsSuccessor(t *testing.T) {
	// Each handover returns when b can be promoted, and before a has seen the record of that promotion.
	handovers := map[string]func(w *world, a, b *node){
		"clean shutdown": func(w *world, a, b *node) {
			for _, p := range w.processes {
				if p.node == a && p.name == "monitors" { // the next one could add b to the set
					p.kill()
				}
			}
			b.isCut = false
			w.requireAtOnce("a stream", func() bool { return b.streamsFrom(a) && b.status().State != postgresql.Stuck })
			a.bannedUntil = time.Now().Add(forever)
			w.require("the stop", time.Minute, func() bool { return !isStarted(a) })
		},
		"sealed report": func(w *world, a, b *node) {
			a.server, a.hasFailed, b.isCut, w.preferred = nil, true, false, b
			w.requireAtOnce("the election", func() bool { return b.status().State == postgresql.Promoting })
		},
	}
	for name, handOver := range handovers {
		t.Run(name, func(t *testing.T) {
			run(t, t.TempDir(), setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible}, func(w *world) {
				a, b := w.nodes[0], w.nodes[1]
				b.isCut = true
				w.require("an empty set", 2*time.Minute, func() bool { return len(w.recorded.Standbys) == 0 })
				w.requireCommit()
				handOver(w, a, b)
				w.powerOff(a, forever)
				if r, _ := postgresql.ParseRecord(a.stored.text); r.Primary != a.name || len(r.Standbys) > 0 {
					w.failf("a has the record %s, want that of a lone primary", r)
				}
				w.requireCommit()
				w.powerOff(b, forever)
				w.require("the loss of b", time.Minute, func() bool { return !b.isMember })
				a.bootAt = time.Now()
				w.wait(30 * time.Second)
			})
		})
	}
}
