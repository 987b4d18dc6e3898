package controller

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/transition"
)

// decide runs the scheduler and begins a transition, if a scheduler run is needed and no delay is in effect.
func (c *Controller) decide(now time.Time) {
	if !now.Before(c.recheckAt) {
		c.dirty = true
		c.addReason(reason{Cause: Cause{Text: "the recheck timer expired"}})
	}
	if !c.dirty || now.Before(c.holdUntil(now)) || !c.confirmView(now) {
		return
	}
	c.dirty = false
	c.recheckAt = now.Add(c.options(now).recheck)
	c.findInherited(now)
	for _, tr := range c.draining { // the new graph may restart a guest node, whose history must then not be erased
		tr.WithholdFunc((*graph.Action).NeedsCIBUpdate)
	}
	g, err := c.nextGraph(now)
	if err == nil && !c.confirmRemoteFencings(now, g) {
		c.dirty = true
		return
	}
	c.latest, c.schedulerFailed = nil, err != nil
	drainGates := c.planDrains(now, g)
	if err != nil {
		c.log(0, "scheduler failed to process the configuration: "+err.Error())
		return
	}
	if at := time.Unix(g.RecheckByS, 0); g.RecheckByS > 0 && at.Before(c.recheckAt) {
		c.recheckAt = at
	}
	if !hasRealActions(g) {
		c.reasons = nil
		c.dropIdleSeries()
		return
	}
	causes := c.causes()
	c.transitionNum++
	keepFencingNotifications(g)
	c.setLimits(now, g)
	r := c.reconcile(now, g)
	planned := c.planSeries(now, g, r)
	announced := c.announceFencing(g, r)
	c.tr = transition.New(g, c.transitionNum, c.cfg.UUID, c.load)
	c.latest = c.tr
	c.adopt(now, r.adopted)
	c.tr.WithholdFunc(func(a *graph.Action) bool { return announced.replaced[a] || r.withholds(a) && !announced.added[a] })
	c.deferAnnouncements(announced)
	c.deferForDrains(drainGates)
	c.promoteAfterReconnection(now, g)
	c.stayForNotifications(g, r)
	c.withholdUntilRecorded(g)
	c.settleClaims()
	c.runSeries(planned)
	c.log(c.transitionNum, fmt.Sprintf("transition started with %d actions on CIB version %s", len(g.Synapses), c.doc.Version()))
	c.out = append(c.out, Began{Number: c.transitionNum, Document: c.doc.Version(), Causes: causes})
	c.runTransitions(now)
}

// nextGraph returns the graph that the next transition executes. It is the scheduler's graph with adjusted orderings,
// some of which use DC state that is not in the CIB. No action is added or removed.
func (c *Controller) nextGraph(now time.Time) (*graph.Graph, error) {
	doc, err := renumbered(c.withoutUnfencing(now, c.withQuorumLoss(now, c.doc)), c.view)
	if err != nil {
		return nil, err
	}
	if doc, err = c.withDueSeries(doc); err != nil {
		return nil, err
	}
	if c.view.Frozen != "" {
		doc = option.Frozen(doc, now.Unix())
	}
	g, err := c.cfg.Schedule(doc, now.Unix())
	if err != nil {
		return nil, err
	}
	c.awaitRelease(now, g)
	c.startUnaffected(now, g)
	notifyAfterConnectionMoves(g)
	return g, nil
}

// hasRealActions reports whether a graph contains anything other than pseudo actions without effect. The scheduler
// emits some of those on every run, for example for node utilization.
func hasRealActions(g *graph.Graph) bool {
	return slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool {
		return slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return a.Kind != graph.Pseudo || a.NeedsCIBUpdate() })
	})
}

// holdUntil returns the earliest time for the next scheduler run. Without fencing, the resources of
// a lost node are not recovered before its lease and the guard time have ended.
func (c *Controller) holdUntil(now time.Time) time.Time {
	until := c.notBefore
	if at := c.recordDeadline(); at.After(until) {
		until = at
	}
	if c.view.NotBefore.After(until) {
		until = c.view.NotBefore
	}
	if c.delayUntil.After(until) {
		until = c.delayUntil
	}
	if at := c.unseenUntil(now); at.After(until) {
		until = at
	}
	if at := c.renumberDeadline(now); at.After(until) {
		until = at
	}
	if at := c.releasedBy(now); at.After(until) {
		until = at
	}
	return until
}

// runTransitions starts the actions that are ready in the current and draining transitions, and finishes the
// transitions that are done.
func (c *Controller) runTransitions(now time.Time) {
	for _, tr := range slices.Clone(c.draining) {
		if c.runReadyActions(now, tr) != transition.Running {
			c.draining = slices.DeleteFunc(c.draining, func(t *transition.Transition) bool { return t == tr })
			c.abortTransition("an action of an earlier transition finished")
		}
	}
	if c.tr == nil {
		return
	}
	if outcome := c.runReadyActions(now, c.tr); outcome != transition.Running || c.tr.Aborted() != "" {
		c.finishTransition(outcome)
	}
}

// runReadyActions starts actions of a transition until none is ready, and returns the transition's state. It loops
// because an action that is confirmed at once can make others ready.
func (c *Controller) runReadyActions(now time.Time, tr *transition.Transition) transition.Outcome {
	for {
		actions := tr.Next()
		if len(actions) == 0 {
			return tr.Outcome()
		}
		for _, a := range actions {
			c.startAction(now, tr, a)
		}
	}
}

// finishTransition ends the current transition. If it was aborted and still has work in flight, it moves to c.draining.
func (c *Controller) finishTransition(outcome transition.Outcome) {
	tr := c.tr
	c.tr = nil
	c.out = append(c.out, Finished{Number: c.transitionNum, Complete: outcome == transition.Complete || outcome == transition.Held,
		Stuck: outcome == transition.Stuck})
	switch outcome {
	case transition.Complete:
		c.drains.active = nil
		c.dirty = c.dirty || c.reconsidersFencingStandby(tr)
		c.log(c.transitionNum, "transition complete")
	case transition.Held:
		c.log(c.transitionNum, "transition complete, except for withheld actions")
	case transition.Running, transition.Stopped:
		c.log(c.transitionNum, "transition stopped: "+tr.Aborted())
		c.dirty = true
		c.fencing.detachTransition(tr)
		if tr.Outcome() == transition.Running {
			c.draining = append(c.draining, tr)
		}
	case transition.Stuck:
		c.drains.active = nil
		c.log(c.transitionNum, "transition cannot continue because its orderings form a loop. Remove one of the conflicting constraints")
	}
}

// startAction begins one action of a transition. Depending on the operation, it updates the CIB, sends a command to a
// node, or starts fencing.
func (c *Controller) startAction(now time.Time, tr *transition.Transition, a *graph.Action) {
	current := step{tr, a.ID}
	if a.NeedsCIBUpdate() {
		if ops := c.pseudoActionChanges(now, a); len(ops) > 0 {
			c.fencing.guestFenced(c.submit(current, ops...), a)
		} else {
			current.confirm(true)
		}
		return
	}
	if isNotification(a) && !c.view.executingNode(a).Online {
		current.confirm(true) // an instance that cannot be reached must not keep the others from being notified
		return
	}
	if a.Operation != graph.Fence && a.Operation != graph.ClearFailCount && c.view.executingNode(a).ID == 0 {
		c.log(c.transitionNum, fmt.Sprintf("%s postponed: no cluster member can execute it on %s", a.Key, a.Node))
		tr.Release(a.ID)
		return
	}
	if c.fencing.withholds(a) {
		tr.Release(a.ID)
		return
	}
	switch a.Operation {
	case graph.ClearFailCount:
		c.submit(current, append(ForgetFailures(a.NodeID, a.Rsc.ID), cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(a.NodeID, a.Rsc.ID) +
			fmt.Sprintf("/lrm_rsc_op[@id='%s']", a.Rsc.ID+"_last_failure_0")}, ophistory.ForgetRecovered(a.NodeID, a.Rsc.ID))...)
	case "delete", graph.DeleteHistory:
		if c.view.executingNode(a).Online { // for an offline node, only the CIB is updated
			c.execute(tr, a)
		}
		c.submit(current, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(a.NodeID, a.Rsc.ID)})
	case "cancel":
		c.execute(tr, a)
		// The record of the monitor's last failure has the same key, and must be kept.
		c.submit(current, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(a.NodeID, a.Rsc.ID) +
			fmt.Sprintf("/lrm_rsc_op[@operation_key='%s' and @id!='%s_last_failure_0']", a.Key, a.Rsc.ID)})
	case graph.Shutdown:
		if c.postponeShutdownOfTarget(tr, a) || c.fencing.postponeShutdown(tr, a) {
			return
		}
		c.execute(tr, a)
		current.confirm(true)
	case graph.Fence:
		c.fencing.fence(now, current, a)
	default:
		if !c.maySend(tr, a) {
			tr.Release(a.ID)
			return
		}
		c.execute(tr, a)
		c.trackCommand(a, tr.Key(a))
		c.inFlight[tr.Key(a)] = &sentAction{step: current, act: a, digest: digestOf(a), began: now, deadline: now.Add(actionTimeout(a) + c.options(now).delay)}
	}
}

// pseudoActionChanges returns the CIB operations that make up a pseudo action: marking guest nodes as down, or
// recording the maintenance state of remote nodes. Maintenance is not recorded for a node that was never connected.
func (c *Controller) pseudoActionChanges(now time.Time, a *graph.Action) (ops []cib.Op) {
	for _, node := range a.Downed {
		ops = slices.Concat(ops, remotenode.GuestStopped(node), promotionclaim.Record(c.doc, node, now.Unix()))
	}
	for _, m := range a.Maintenance {
		if cib.NodeState(c.doc, m.Name) != nil {
			ops = append(ops, remotenode.InMaintenance(m.Name, m.Value == "1"))
		}
	}
	return ops
}

func (c *Controller) execute(tr *transition.Transition, a *graph.Action) {
	c.out = append(c.out, Execute{Node: c.view.executingNode(a).ID, View: c.view.Number, Key: tr.Key(a), Act: a})
}

// actionTimeout returns the timeout of an action plus its start-delay.
func actionTimeout(a *graph.Action) time.Duration {
	startDelay, _ := strconv.ParseInt(a.Attr("CRM_meta_start_delay"), 10, 64)
	ms, err := strconv.ParseInt(a.Attr("CRM_meta_timeout"), 10, 64)
	if err != nil || ms <= 0 {
		ms = option.DefaultTimeout.Milliseconds()
	}
	return time.Duration(ms+max(0, startDelay)) * time.Millisecond
}

// ForgetFailures returns the operations that remove a resource's fail counts
// on a node.
func ForgetFailures(nodeID, rsc string) []cib.Op {
	path := fmt.Sprintf("%s[starts-with(@name,'fail-count-%s#') or starts-with(@name,'last-failure-%s#')]", cib.TransientPath(nodeID), rsc, rsc)
	return []cib.Op{{Kind: cib.Delete, Path: path}}
}
