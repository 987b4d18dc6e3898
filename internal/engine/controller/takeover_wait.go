package controller

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
)

// viewConfirmation tracks a CIB request whose success proves that this DC still had quorum after the leases of the
// absent nodes had ended. Without that proof, a member could have formed a later view with an absent node and renewed
// that node's lease, while this DC's own lease is still valid.
type viewConfirmation struct {
	// confirmedAt is when the last successful request was submitted.
	confirmedAt time.Time
	// seq identifies the last request, and submittedAt is when it was submitted.
	seq         int
	submittedAt time.Time
	// dueAt is when the starts that awaitRelease has delayed need a confirmation. It is zero if there are none.
	dueAt time.Time
	// remoteFencings holds the time since which the scheduler has been requesting the fencing of each remote node, by name.
	remoteFencings map[string]time.Time
}

// recordResult handles the result of a CIB request. If that is the last confirmation request and it succeeded, the view
// is confirmed.
func (v *viewConfirmation) recordResult(seq int, err error) {
	if seq == v.seq && err == nil {
		v.confirmedAt = v.submittedAt
	}
}

// releasedBy returns the time by which all lost nodes have released their virtual IPs.
// It returns the zero time if recovery does not have to wait for the release.
func (c *Controller) releasedBy(now time.Time) (latest time.Time) {
	for _, n := range c.view.Nodes {
		if !n.Online && !n.Left && n.ReleasedBy.After(latest) {
			latest = n.ReleasedBy
		}
	}
	if latest.IsZero() || c.options(now).skipsReleaseWait() {
		return time.Time{}
	}
	return latest
}

// confirmView reports whether the view is confirmed; see viewConfirmation. If it is not, confirmView submits a request
// to confirm it. It must not be called before the time that releasedBy returns.
func (c *Controller) confirmView(now time.Time) bool {
	due := c.releasedBy(now)
	if at := c.confirmation.dueAt; at.After(due) && !now.Before(at) {
		due = at
	}
	if !c.view.Quorate || !due.After(c.confirmation.confirmedAt) {
		return true
	}
	c.confirmation.seq, c.confirmation.submittedAt = c.submitInView(), now
	return false
}

// confirmRemoteFencings reports whether the view has been confirmed since the scheduler first requested each fencing of a
// remote node in g. If it has not, confirmRemoteFencings submits a request to confirm it. When a new DC connects to a remote
// node, a partitioned DC loses its connection, and cannot tell that from a failure of the remote node.
func (c *Controller) confirmRemoteFencings(now time.Time, g *graph.Graph) bool {
	before, isConfirmed := c.confirmation.remoteFencings, true
	c.confirmation.remoteFencings = map[string]time.Time{}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.Cluster || a.Operation != graph.Fence || a.Attr("CRM_meta_stonith_action") == fence.On || c.view.named(a.Node).ID != 0 {
			continue
		}
		since := cmp.Or(before[a.Node], now)
		c.confirmation.remoteFencings[a.Node] = since
		isConfirmed = isConfirmed && !since.After(c.confirmation.confirmedAt)
	}
	if isConfirmed || !c.view.Quorate {
		return true
	}
	c.confirmation.seq, c.confirmation.submittedAt = c.submitInView(), now
	return false
}

// awaitRelease applies the wait of a cluster without fencing to the starts and promotions that require only quorum. Holding
// the scheduler would delay the fencing too. These actions are therefore ordered after the fencing of a lost node, until
// the view has been confirmed after that node's release time. The scheduler runs again at that time.
func (c *Controller) awaitRelease(now time.Time, g *graph.Graph) {
	c.confirmation.dueAt = time.Time{}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Operation != graph.Fence || a.Attr("CRM_meta_stonith_action") == fence.On || c.options(now).policy == "ignore" {
			continue
		}
		switch n := c.view.node(a.NodeID); {
		case c.fencing.isJoining(n): // the CIB shows the node as lost, but it has a lease again
			c.orderAfterFencing(now, g, a)
		case n.Online:
			c.orderConnectionsAfterFencing(g, a)
		case n.ReleasedBy.After(c.confirmation.confirmedAt):
			if c.orderAfterFencing(now, g, a) && n.ReleasedBy.After(c.confirmation.dueAt) {
				c.confirmation.dueAt = n.ReleasedBy
			}
		}
	}
	if at := c.confirmation.dueAt; !at.IsZero() && c.view.Quorate && at.Before(c.recheckAt) {
		c.recheckAt = now.Add(max(at.Sub(now), time.Millisecond)) // only a future time wakes the controller
	}
}

// orderAfterFencing makes the starts and promotions in g wait for a fencing, and reports whether any did not already. Fence
// devices, remote connections and resources with requires=nothing do not wait.
func (c *Controller) orderAfterFencing(now time.Time, g *graph.Graph, fencing *graph.Action) (isChanged bool) {
	read, requiresNothing := option.NewReader(c.doc), map[string]bool{}
	for _, p := range cib.AllPrimitives(c.doc) {
		meta := read.Inherited(p, cib.MetaAttributes, read.At(now.Unix()))
		requiresNothing[cib.ID(p)] = strings.EqualFold(meta.Get("requires"), "nothing")
	}
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.RscOp || a.Operation != ophistory.Start && a.Operation != ophistory.Promote {
			continue
		}
		id, _, _ := strings.Cut(a.Rsc.ID, ":")
		isExempt := a.Rsc.Class == "stonith" || a.Rsc.RemoteConnection() || requiresNothing[id]
		if !isExempt && !slices.Contains(s.Inputs, fencing.ID) {
			s.Inputs, isChanged = append(s.Inputs, fencing.ID), true
		}
	}
	return isChanged
}

// orderConnectionsAfterFencing makes the starts of the remote connections that a member holds wait for its fencing. The member would
// report a displaced connection as failed, and the healthy remote node would be fenced too.
func (c *Controller) orderConnectionsAfterFencing(g *graph.Graph, fencing *graph.Action) {
	for _, s := range g.Synapses {
		a := s.Actions[0]
		if a.Kind != graph.RscOp || a.Operation != ophistory.Start || !a.Rsc.RemoteConnection() || slices.Contains(s.Inputs, fencing.ID) {
			continue
		}
		if history := cib.History(c.doc, fencing.NodeID, a.Rsc.ID); history != nil && cib.MayBeActive(history) {
			s.Inputs = append(s.Inputs, fencing.ID)
		}
	}
}
