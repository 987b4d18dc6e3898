package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/stateless"
)

// A lost node that has announced releasable resources stops them when its lease ends, or its watchdog resets it. The
// scheduler orders their recovery after the pseudo action graph.Release instead of the fencing. The functions in this
// file hold that action back until the lease is certain to have ended, and then record the resources as stopped. As
// after a fencing, the notifications about them follow, and the next transition recovers them.

// releaseActions returns the releases in g, by node name.
func releaseActions(g *graph.Graph) map[string]*graph.Action {
	actions := map[string]*graph.Action{}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == graph.Release {
			actions[a.Node] = a
		}
	}
	return actions
}

// releasedPrimitives returns the primitives that a release stops.
func releasedPrimitives(release *graph.Action) []string {
	return strings.Fields(release.Attr(graph.ReleasedAttr))
}

// deferReleases makes each release of the current transition, whose graph is g, wait for hasReleased.
func (c *Controller) deferReleases(g *graph.Graph) {
	c.releasing = nil
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == graph.Release {
			c.releasing = append(c.releasing, a.NodeID)
			c.tr.Defer(a.ID, func() bool { return c.hasReleased(c.view.node(a.NodeID)) })
		}
	}
}

// mayRelease reports whether the lease of n is running out. A node that has returned has a lease again, and without
// quorum, this node does not know who grants one. A node that runs Corosync has none to lose.
func (c *Controller) mayRelease(n Node) bool {
	return !n.Online && c.view.Quorate && c.view.Frozen == ""
}

// hasReleased reports whether the lease and the guard time of n have ended, and a quorum has confirmed the view since.
func (c *Controller) hasReleased(n Node) bool {
	return c.mayRelease(n) && c.confirmation.covers(n.ReleasedBy)
}

// releaseTimes returns the times from which the releases of the current transition only need a confirmation of the view.
func (c *Controller) releaseTimes() (times []time.Time) {
	if c.tr == nil {
		return nil
	}
	for _, id := range c.releasing {
		if n := c.view.node(id); c.mayRelease(n) && !c.hasReleased(n) {
			times = append(times, n.ReleasedBy)
		}
	}
	return times
}

// confirmReleases submits a confirmation of the view if a release is waiting for one.
func (c *Controller) confirmReleases(now time.Time) {
	_, isConfirming := c.pendingSubmits[c.confirmation.seq]
	isDue := slices.ContainsFunc(c.releaseTimes(), func(at time.Time) bool { return !now.Before(at) })
	if isDue && !isConfirming && !now.Before(c.notBefore) {
		c.submitConfirmation(now)
	}
}

// recordRelease executes a release. The transition continues when the stops are stored.
func (c *Controller) recordRelease(now time.Time, current step, release *graph.Action) {
	n := c.view.node(release.NodeID)
	isOver := !n.Online && !now.Before(n.ReleasedBy)
	if !invariant.Check(isOver, "a release is recorded only after the lease and the guard time of its node") {
		current.release()
		return
	}
	primitives := releasedPrimitives(release)
	c.logf("the lease of %s has ended, so it has released %s", n.Name, strings.Join(primitives, ", "))
	ops := slices.Concat(
		[]cib.Op{unlessRejoined(c.doc, release.NodeID, "")},
		stateless.RecordRelease(c.doc, c.stateOf(n), primitives, now.Unix()),
	)
	c.submitRequest(current, c.requestInView(ops))
}
