package controller

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// A lost node removes its virtual IPs when its lease ends. The functions in this file make a recovery that does not
// wait for a fencing wait for that release.

// viewConfirmation tracks a CIB request whose success proves that this DC still had quorum after the leases of the
// absent nodes had ended. Without that proof, a member could have formed a later view with an absent node and renewed
// that node's lease, while this DC's own lease is still valid.
type viewConfirmation struct {
	// confirmedAt is when the last successful request was submitted. This node was the DC of its view at some later
	// moment. recordResult sets it, and it is never cleared.
	confirmedAt time.Time
	// seq identifies the last request, and submittedAt is when it was submitted. submitConfirmation sets both.
	seq         int
	submittedAt time.Time
	// dueAt is when the starts that awaitRelease has delayed need a confirmation. It is zero if there are none. Each
	// scheduler run sets it.
	dueAt time.Time
	// remoteFencings holds the time since which the scheduler has been requesting the fencing of each remote node, by
	// name. Each scheduler run replaces it, and a change of the DC clears it.
	remoteFencings map[string]time.Time
}

// covers reports whether the view has been confirmed at the given time or later.
func (v *viewConfirmation) covers(at time.Time) bool { return !at.After(v.confirmedAt) }

// recordResult handles the result of a CIB request. If that is the last confirmation request and it succeeded, the view
// is confirmed.
func (v *viewConfirmation) recordResult(seq int, err error) {
	if seq == v.seq && err == nil {
		v.confirmedAt = v.submittedAt
	}
}

// releasedBy returns the time by which all lost nodes have released their virtual IPs. It returns the zero time if
// recovery does not have to wait for the release. An earlier recovery could bring up a virtual IP that a partitioned
// node still has.
func (c *Controller) releasedBy(now time.Time) (latest time.Time) {
	for _, n := range c.view.Nodes {
		isLost := !n.Online && !n.Left
		if isLost && n.ReleasedBy.After(latest) {
			latest = n.ReleasedBy
		}
	}
	if latest.IsZero() || c.options(now).skipsReleaseWait() {
		return time.Time{}
	}
	return latest
}

// confirmView reports whether the view has been confirmed since the release time of the lost nodes; see
// viewConfirmation. If it has not, confirmView submits a request to confirm it. It must not be called before the time
// that releasedBy returns.
func (c *Controller) confirmView(now time.Time) bool {
	needed := c.releasedBy(now)
	if !invariant.Check(!now.Before(needed), "without fencing, the scheduler waits for the release by lost nodes") {
		return false
	}
	// With fencing, the scheduler also runs before the release time. Only the starts wait for it then.
	if dueAt := c.confirmation.dueAt; dueAt.After(needed) && !now.Before(dueAt) {
		needed = dueAt
	}
	// A partition without quorum must still be able to apply no-quorum-policy.
	if !c.view.Quorate || c.confirmation.covers(needed) {
		return true
	}
	c.submitConfirmation(now)
	return false
}

// submitConfirmation submits an empty request, which succeeds only in the current view.
func (c *Controller) submitConfirmation(now time.Time) {
	c.confirmation.seq = c.submitInView()
	c.confirmation.submittedAt = now
}

// confirmRemoteFencings reports whether the view has been confirmed since the scheduler first requested each fencing of
// a remote node in g. If it has not, confirmRemoteFencings submits a request to confirm it. When a new DC connects to a
// remote node, a partitioned DC loses its connection, and cannot tell that from a failure of the remote node.
func (c *Controller) confirmRemoteFencings(now time.Time, g *graph.Graph) bool {
	earlier := c.confirmation.remoteFencings
	c.confirmation.remoteFencings = map[string]time.Time{}
	isConfirmed := true
	for _, s := range g.Synapses {
		a := s.Actions[0]
		isByDevice := a.Kind == graph.Cluster && isFencing(a) // the fencing of a guest node is a pseudo action
		if !isByDevice || c.view.named(a.Node).isClusterNode() {
			continue
		}
		since := cmp.Or(earlier[a.Node], now)
		c.confirmation.remoteFencings[a.Node] = since
		if !c.confirmation.covers(since) {
			isConfirmed = false
		}
	}
	if isConfirmed || !c.view.Quorate {
		return true
	}
	c.submitConfirmation(now)
	return false
}

// awaitRelease applies the wait of a cluster without fencing to the starts and promotions that require only quorum.
// Holding the scheduler would delay the fencing too. These actions are therefore ordered after the fencing of a lost
// node, until the view has been confirmed after that node's release time. The scheduler runs again at that time.
func (c *Controller) awaitRelease(now time.Time, g *graph.Graph) {
	var dueAt time.Time
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if !isFencing(a) || c.options(now).ignoresQuorum() { // with that policy, a lost node releases nothing
			continue
		}
		switch target := c.view.node(a.NodeID); {
		case c.fencing.isJoining(target): // the CIB shows the node as lost, but it has a lease again
			c.orderAfterFencing(now, g, a)
		case target.Online: // the scheduler does not expect a member to release anything
			c.orderConnectionsAfterFencing(g, a)
		case !c.confirmation.covers(target.ReleasedBy):
			delaysStart := c.orderAfterFencing(now, g, a)
			if delaysStart && target.ReleasedBy.After(dueAt) {
				dueAt = target.ReleasedBy
			}
		}
	}
	c.confirmation.dueAt = dueAt
	if !dueAt.IsZero() && c.view.Quorate && dueAt.Before(c.recheckAt) {
		c.recheckAt = now.Add(max(dueAt.Sub(now), time.Millisecond)) // only a future time wakes the controller
	}
}

// orderAfterFencing makes the starts and promotions in g wait for a fencing, and reports whether any did not already.
// Fence devices, remote connections and resources with requires=nothing do not wait. Neither do the resources that
// wait for the release by the same node.
func (c *Controller) orderAfterFencing(now time.Time, g *graph.Graph, fencing *graph.Action) (isChanged bool) {
	read := option.NewReader(c.doc)
	requiresNothing := map[string]bool{} // by primitive
	for _, p := range cib.AllPrimitives(c.doc) {
		meta := read.Inherited(p, cib.MetaAttributes, read.At(now.Unix()))
		requiresNothing[cib.ID(p)] = strings.EqualFold(meta.Get("requires"), "nothing")
	}
	release := releaseActions(g)[fencing.Node]
	for _, s := range g.Synapses {
		a := s.Actions[0]
		awaitsRelease := release != nil && slices.Contains(s.Inputs, release.ID)
		if !isOperation(a, ophistory.Start, ophistory.Promote) || awaitsRelease {
			continue
		}
		isExempt := a.Rsc.Class == "stonith" || a.Rsc.RemoteConnection() || requiresNothing[primitiveOf(a.Rsc.ID)]
		if !isExempt && !slices.Contains(s.Inputs, fencing.ID) {
			s.Inputs = append(s.Inputs, fencing.ID)
			isChanged = true
		}
	}
	return isChanged
}

// orderConnectionsAfterFencing makes the starts of the remote connections that a member holds wait for its fencing. The
// member would report a displaced connection as failed, and the healthy remote node would be fenced too.
func (c *Controller) orderConnectionsAfterFencing(g *graph.Graph, fencing *graph.Action) {
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.RscOp || !opensConnection(a) || slices.Contains(s.Inputs, fencing.ID) {
			continue
		}
		if history := cib.History(c.doc, fencing.NodeID, a.Rsc.ID); history != nil && cib.MayBeActive(history) {
			s.Inputs = append(s.Inputs, fencing.ID)
		}
	}
}
