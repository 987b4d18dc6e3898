package actions

import (
	"slices"
	"testing"
	"time"
)

// makeReporting waits until a node has left the synchronous set.
func (w *world) makeReporting(n *node) {
	w.reporting = n.name
	w.require("a smaller set", time.Minute, func() bool { return !slices.Contains(w.recorded.Standbys, n.name) && n.score() < 0 })
}

// The reporting standby has more WAL than the candidate, and a query or a delay holds up its replay.
func TestReportingStandby_KeepsRunningThroughFailover(t *testing.T) {
	for _, h := range []hold{paused, blocked, delayed} {
		runOnThree(t, func(w *world, a, b, c *node) {
			w.makeReporting(c)
			c.server.hold, b.isCut = h, true
			w.wait(time.Second)
			running := c.server
			w.powerOff(a, forever)
			b.isCut = false
			w.require("a primary", time.Minute, func() bool { return b.role == promoted })
			if h == delayed {
				w.wait(time.Minute)
			}
			if c.server != running || c.server.hold != h || w.recorded.Names(c.name) {
				w.failf("%s has ended, or the record names c: %s", h, w.recorded)
			}
			w.requireNoFailure()
			w.reporting = ""
		})
	}
}

func TestReportingStandby_IsNotPromoted(t *testing.T) {
	runOnThree(t, func(w *world, a, b, c *node) {
		w.makeReporting(c)
		w.stopInstances(a, b) // c gets the last WAL of a
		if w.await(time.Minute, func() bool { return c.role == promoted }) {
			w.failf("the reporting standby is the primary")
		}
		w.reporting = ""
	})
}
