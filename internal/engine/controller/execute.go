package controller

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/transition"
)

// runTransitions starts the actions that are ready in the current and draining transitions, and finishes the
// transitions that are done.
func (c *Controller) runTransitions(now time.Time) {
	for _, tr := range slices.Clone(c.draining) {
		if c.runReadyActions(now, tr) != transition.Running {
			c.draining = slices.DeleteFunc(c.draining, func(t *transition.Transition) bool { return t == tr })
			// The current transition may have withheld actions because of this one.
			c.abortTransition("an action of an earlier transition finished")
		}
	}
	if c.tr == nil {
		return
	}
	// An aborted transition ends at once, so that the scheduler does not wait for its actions in flight.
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
	c.out = append(c.out, Finished{
		Number:   c.transitionNum,
		Complete: outcome == transition.Complete || outcome == transition.Held,
		Stuck:    outcome == transition.Stuck,
	})
	switch outcome {
	case transition.Complete:
		c.drains.active = nil
		if c.reconsidersFencingStandby(tr) {
			c.mustSchedule = true
		}
		c.logf("transition complete")
	case transition.Held: // the end of the reason for withholding them makes the scheduler run again
		c.logf("transition complete, except for withheld actions")
	case transition.Running, transition.Stopped:
		c.logf("transition stopped: %s", tr.Aborted())
		c.mustSchedule = true
		c.fencing.detachTransition(tr)
		if tr.Outcome() == transition.Running {
			c.draining = append(c.draining, tr)
		}
	case transition.Stuck:
		c.drains.active = nil
		c.logf("transition cannot continue because its orderings form a loop. " +
			"Remove one of the conflicting constraints")
	}
}

// startAction begins one action of a transition. Depending on the operation, it updates the CIB, sends a command to a
// node, or starts fencing. If the action must not run now, startAction releases it, which leaves it and its dependents
// to the next transition.
func (c *Controller) startAction(now time.Time, tr *transition.Transition, a *graph.Action) {
	current := step{tr, a.ID}
	executor := c.view.executingNode(a)
	needsExecutor := a.Operation != graph.Fence && a.Operation != graph.ClearFailCount
	switch {
	case a.Operation == graph.Release:
		c.recordRelease(now, current, a)
		return
	case a.NeedsCIBUpdate():
		c.recordPseudoAction(now, current, a)
		return
	case isNotification(a) && !executor.Online:
		// An instance that cannot be reached must not keep the others from being notified.
		current.confirm(stepSucceeded)
		return
	case needsExecutor && !executor.isClusterNode():
		c.logf("%s postponed: no cluster member can execute it on %s", a.Key, a.Node)
		current.release()
		return
	}
	if target, isBlocked := c.fencing.blockingTarget(a); isBlocked {
		c.fencing.hold(target)
		current.release()
		return
	}
	switch a.Operation {
	case graph.ClearFailCount:
		c.clearFailCount(current, a)
	case ophistory.Delete, graph.DeleteHistory:
		if executor.Online { // for an offline node, only the CIB is updated
			c.execute(tr, a)
		}
		c.submit(current, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(a.NodeID, a.Rsc.ID)})
	case ophistory.Cancel:
		c.cancelMonitor(current, a)
	case graph.Shutdown:
		c.shutDownNode(current, a)
	case graph.Fence:
		c.fencing.fence(now, current, a)
	default:
		c.sendResourceAction(now, current, a)
	}
}

// recordPseudoAction stores the effect of a pseudo action in the CIB. The transition continues when it is stored.
func (c *Controller) recordPseudoAction(now time.Time, current step, a *graph.Action) {
	ops := c.pseudoActionChanges(now, a)
	if len(ops) == 0 {
		current.confirm(stepSucceeded)
		return
	}
	seq := c.submit(current, ops...)
	c.fencing.guestFenced(seq, a)
}

// clearFailCount removes the fail counts and the last failure of an action's resource on its node. The scheduler
// requests that when a failure has expired, for example. No agent runs.
func (c *Controller) clearFailCount(current step, a *graph.Action) {
	lastFailure := fmt.Sprintf("%s/lrm_rsc_op[@id='%s_last_failure_0']", cib.HistoryPath(a.NodeID, a.Rsc.ID), a.Rsc.ID)
	ops := ForgetFailures(a.NodeID, a.Rsc.ID)
	ops = append(ops, cib.Op{Kind: cib.Delete, Path: lastFailure}, ophistory.ForgetRecovered(a.NodeID, a.Rsc.ID))
	c.submit(current, ops...)
}

// cancelMonitor tells a node to end a recurring operation, and removes that operation from the history. The scheduler
// would otherwise take the monitor for active, and would not start it again.
func (c *Controller) cancelMonitor(current step, a *graph.Action) {
	c.execute(current.tr, a)
	// The record of the monitor's last failure has the same key, and must be kept.
	entry := fmt.Sprintf("/lrm_rsc_op[@operation_key='%s' and @id!='%s_last_failure_0']", a.Key, a.Rsc.ID)
	c.submit(current, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(a.NodeID, a.Rsc.ID) + entry})
}

// shutDownNode lets a node leave, unless the cluster still needs it. A shutdown has no result, so it counts as complete
// once it is sent.
func (c *Controller) shutDownNode(current step, a *graph.Action) {
	// The scheduler stops the resource on the target only after migrate_to, and a node that has left cleanly is neither
	// probed nor fenced. The end of migrate_to causes another transition.
	if c.isMigrationArriving(a.Node) {
		c.logf("delaying the shutdown of %s, because it is the target of an unfinished live migration", a.Node)
		current.release()
		return
	}
	// If all members left between the off and the on action, the target would stay off. resumeShutdowns ends this
	// delay.
	if targets := c.fencing.rebootTargets(); len(targets) > 0 {
		c.logf("delaying the shutdown of %s until the reboot of %s has finished", a.Node, slices.Min(targets))
		current.release()
		return
	}
	c.execute(current.tr, a)
	current.confirm(stepSucceeded)
}

// sendResourceAction sends an action that runs an agent, and tracks it until its result appears in the CIB.
func (c *Controller) sendResourceAction(now time.Time, current step, a *graph.Action) {
	// A start with infinite priority outlasts the abort that a joining node has caused. It must still wait for that
	// node's operation record, and withholdUntilRecorded covers only later transitions.
	isAborted := current.tr.Aborted() != ""
	if isAborted && isOperation(a, ophistory.Start, ophistory.Promote) && c.awaitsRecord() {
		current.release()
		return
	}
	if !c.maySend(current.tr, a) {
		current.release()
		return
	}
	key := current.tr.Key(a)
	c.execute(current.tr, a)
	c.trackCommand(a, key)
	c.inFlight[key] = &sentAction{
		step:     current,
		act:      a,
		digest:   digestOf(a),
		began:    now,
		deadline: now.Add(actionTimeout(a) + c.options(now).delay),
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

// execute emits the effect that sends an action to its node.
func (c *Controller) execute(tr *transition.Transition, a *graph.Action) {
	act := c.withReturningAddress(tr, a)
	c.out = append(c.out, Execute{Node: c.view.executingNode(a).ID, View: c.view.Number, Key: tr.Key(a), Act: act})
}

// abortWithCause is like abortTransition, but also records the text as a Cause. It is for changes that have no history
// event of their own.
func (c *Controller) abortWithCause(text string) {
	c.addReason(reason{Cause: Cause{Text: text}})
	c.abortTransition(text)
}

// abortTransition aborts the current transition, requests a new scheduler run, and restarts transition-delay.
func (c *Controller) abortTransition(reason string) {
	c.mustSchedule = true
	c.restartDelay = true
	if c.tr != nil {
		c.tr.Abort(reason, transition.Infinity)
	}
}
