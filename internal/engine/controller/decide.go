package controller

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/transition"
)

// decide runs the scheduler and begins a transition, if a scheduler run is needed and no delay is in effect.
func (c *Controller) decide(now time.Time) {
	if !now.Before(c.recheckAt) {
		c.mustSchedule = true
		c.addReason(reason{Cause: Cause{Text: "the recheck timer expired"}})
	}
	if !c.mustSchedule || now.Before(c.holdUntil(now)) {
		return
	}
	if isConfirmed := c.confirmView(now); !isConfirmed {
		return // the outcome of the confirmation is the next event
	}
	if !c.maySchedule() {
		return
	}
	c.mustSchedule = false
	c.recheckAt = now.Add(c.options(now).recheck)
	// reconcile must know the previous DC's actions, or the new transition would send them again.
	c.inheritPendingActions(now)
	for _, tr := range c.draining { // the new graph may restart a guest node, whose history must then not be erased
		tr.WithholdFunc((*graph.Action).NeedsCIBUpdate)
	}
	g, err := c.nextGraph(now)
	if err == nil && !c.confirmRemoteFencings(now, g) {
		c.mustSchedule = true // discard g, and schedule again after the confirmation
		return
	}
	c.latest = nil
	c.schedulerFailed = err != nil
	drainGates := c.planDrains(now, g) // also ends the drains if there is nothing to execute
	if err != nil {
		c.log(noTransition, "scheduler failed to process the configuration: "+err.Error())
		return
	}
	if g.RecheckByS > 0 {
		c.recheckBy(time.Unix(g.RecheckByS, 0))
	}
	if !hasRealActions(g) {
		c.reasons = nil
		c.dropIdleSeries()
		return
	}
	c.beginTransition(now, g, drainGates)
}

// beginTransition makes g the current transition, and starts its first actions. drainGates is the result of planDrains.
// DESIGN.md describes each pass.
func (c *Controller) beginTransition(now time.Time, g *graph.Graph, drainGates map[int][]drainKey) {
	causes := c.takeCauses()
	c.transitionNum++

	// The passes that edit g precede transition.New, which indexes it.
	keepFencingNotifications(g)
	c.setLimits(now, g)
	reconciled := c.reconcile(now, g)
	planned := c.planSeries(now, g, reconciled)
	announced := c.announceFencing(g, reconciled)
	c.tr = transition.New(g, c.transitionNum, c.cfg.UUID, c.load)
	c.latest = c.tr

	// The other passes adopt, withhold or defer actions of the transition.
	c.adopt(now, reconciled.adopted)
	c.tr.WithholdFunc(func(a *graph.Action) bool {
		if announced.added[a] { // deferAnnouncements makes it wait for the actions in flight instead
			return false
		}
		return announced.replaced[a] || reconciled.withholds(a)
	})
	c.deferReleases(g)
	c.deferAnnouncements(announced)
	c.deferForDrains(drainGates)
	c.promoteAfterReconnection(now, g)
	c.stayForNotifications(g, reconciled)
	c.withholdUntilRecorded(g)
	c.settleClaims()
	c.runSeries(planned)

	c.logf("transition started with %d actions on CIB version %s", len(g.Synapses), c.doc.Version())
	c.out = append(c.out, Began{Number: c.transitionNum, Document: c.doc.Version(), Causes: causes})
	c.runTransitions(now)
}

// nextGraph returns the graph that the next transition executes. It is the scheduler's graph with adjusted orderings,
// some of which use DC state that is not in the CIB. No action is added or removed.
func (c *Controller) nextGraph(now time.Time) (*graph.Graph, error) {
	input, err := c.schedulerInput(now)
	if err != nil {
		return nil, err
	}
	g, err := c.cfg.Schedule(input, now.Unix())
	if err != nil {
		return nil, err
	}
	c.awaitRelease(now, g)
	c.startUnaffected(now, g)
	notifyAfterConnectionMoves(g)
	return g, nil
}

// schedulerInput returns the CIB with the DC's knowledge that is never stored. It does not modify c.doc.
func (c *Controller) schedulerInput(now time.Time) (*cib.Document, error) {
	doc := c.withQuorumLoss(now, c.doc)
	doc = c.withoutUnfencing(now, doc)
	doc, err := renumbered(doc, c.view)
	if err != nil {
		return nil, err
	}
	doc, err = c.withDueSeries(doc)
	if err != nil {
		return nil, err
	}
	if c.view.Frozen != "" {
		doc = option.Frozen(doc, now.Unix())
	}
	return doc, nil
}

// hasRealActions reports whether a graph contains anything other than pseudo actions without effect. The scheduler
// emits some of those on every run, for example for node utilization.
func hasRealActions(g *graph.Graph) bool {
	hasEffect := func(a *graph.Action) bool { return a.Kind != graph.Pseudo || a.NeedsCIBUpdate() }
	return slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
		return slices.ContainsFunc(s.Actions, hasEffect)
	})
}

// holdUntil returns the earliest time for the next scheduler run.
func (c *Controller) holdUntil(now time.Time) time.Time {
	return slices.MaxFunc([]time.Time{
		c.notBefore,             // a request has failed, or a command was refused
		c.recordDeadline(),      // a member has not yet said what it is running
		c.view.NotBefore,        // an absent node may turn out to run Corosync
		c.delayUntil,            // transition-delay
		c.unseenUntil(now),      // a node that would get startup fencing may still join
		c.renumberDeadline(now), // a node is restarting to take a new ID
		c.releasedBy(now),       // without fencing, a lost node may still have its virtual IPs
	}, time.Time.Compare)
}
