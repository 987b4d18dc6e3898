package actions

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

// requireRemovalBeforeStop waits until the server of b has stopped, and requires that a had ended the wait of its
// commits before. The judge checks that the record has permitted that.
func (w *world) requireRemovalBeforeStop(b *node) {
	stopping := b.server
	w.require("the stop of the standby", time.Minute, func() bool { return b.server != stopping })
	lineWith := func(text string) int {
		return slices.IndexFunc(w.trace, func(line string) bool { return strings.Contains(line, text) })
	}
	if removal := lineWith(`: wait for "",`); removal < 0 || removal > lineWith(": stop the server") {
		w.failf("the standby has stopped while commits were waiting for it")
	}
}

func TestLeaving_LastStandbyIsRemovedBeforeItStops(t *testing.T) {
	for name, leave := range map[string]func(*world, *node){
		"stop":    func(_ *world, b *node) { b.bannedUntil = time.Now().Add(forever) },
		"restart": func(w *world, b *node) { w.request(b, postgresql.Restart) },
		"rebuild": func(w *world, b *node) { w.request(b, postgresql.Rebuild) },
	} {
		t.Run(name, func(t *testing.T) {
			runOnPair(t, func(w *world, _, b *node) {
				w.witness.isDown = true // both disks store the change
				leave(w, b)
				w.requireRemovalBeforeStop(b)
				w.requireCommit()
				w.requireNoFailure()
			})
		})
	}
}

func TestLeaving_AnnouncedStopLastsForLimitedTime(t *testing.T) {
	runOnPair(t, func(w *world, _, b *node) {
		isMember := func() bool { return slices.Contains(w.recorded.Standbys, b.name) }
		w.admin.notify("pre", "stop", map[string]string{"notify_stop_uname": b.name})
		if w.await(stopTime-5*time.Second, isMember) {
			w.failf("the standby is synchronous, although it is about to stop")
		}
		w.require("the return of the standby that has not stopped", 15*time.Second, isMember)
	})
}

func TestLeaving_RestartDoesNotWaitForeverForPrimary(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		original := b.server
		a.server.isHung = true
		w.request(b, postgresql.Restart)
		w.require("the restart", 20*time.Second, func() bool { return b.server != original })
	})
}

// In a node standby, the old primary's instance stops between the demotion and the promotion. Clients wait meanwhile.
func TestLeaving_SuccessorOfStoppedPrimaryReportsOnlyForPromotion(t *testing.T) {
	runOnPair(t, func(w *world, a, b *node) {
		before := len(w.trace)
		a.bannedUntil = time.Now().Add(forever)
		w.require("the promotion", time.Minute, func() bool { return b.role == promoted })
		for _, line := range w.trace[before:] {
			isEarly := strings.Contains(line, b.name+" post-demote:") || strings.Contains(line, b.name+" post-stop:")
			if isEarly && !strings.HasSuffix(line, "write record.json") { // every action keeps a copy of a new record
				w.failf("this step has delayed the promotion: %s", line)
			}
		}
		w.requireCommit()
		w.requireNoFailure()
	})
}
