package controller

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// An action is in flight until its result appears in the CIB. The functions in this file stop waiting for results that
// the DC will never see, because the history was removed, another result overwrote the entry first, or no result was
// written.

// Finished handles a node's notice that the actions with the given transition keys have completed. The controller must
// already have a CIB that includes their results. An action that is still in flight therefore has no history entry of
// its own, so the controller abandons it and schedules again. Its dependents would otherwise wait until its deadline.
func (c *Controller) Finished(now time.Time, keys []string) []Effect {
	c.abandon("an action completed without a recorded result", func(key string, _ *graph.Action) bool {
		return slices.Contains(keys, key)
	})
	for m := range c.migrations {
		if c.unreliableResults[m.key] && slices.Contains(keys, m.key) {
			c.mustSchedule = true // the shutdown of the target may have waited for this migrate_to
		}
	}
	for _, key := range keys {
		delete(c.unreliableResults, key)
	}
	return c.advance(now)
}

// abandonProbes stops waiting for the DC's probes of one resource on one node (rsc is "node/resource") if result is
// from a probe that the node ran on its own. That result gives the state of the resource, and may have overwritten the
// results of the DC's probes.
func (c *Controller) abandonProbes(rsc string, result opResult) {
	if !result.probe || !cib.OutsideTransition(result.key) {
		return
	}
	c.abandon("unscheduled probe of "+rsc, func(_ string, a *graph.Action) bool {
		return strings.HasSuffix(a.Key, "_monitor_0") && instancePath(a) == rsc
	})
}

// abandonDisplaced handles a result of an action that another DC ordered. It stops waiting for the actions that this DC
// sent for the same resource and node (rsc is "node/resource") before the current view. A node executes actions in
// order, so the later result has overwritten the one that this DC is waiting for.
func (c *Controller) abandonDisplaced(rsc string, result opResult) {
	k, ok := cib.ParseTransitionKey(result.key)
	isFromAnotherDC := ok && k.UUID != c.cfg.UUID && k.UUID != cib.NoTransition
	if !isFromAnotherDC {
		return
	}
	c.abandon("another DC ran an action on "+rsc, func(key string, a *graph.Action) bool {
		return instancePath(a) == rsc && c.inFlight[key].began.Before(c.viewInstalledAt)
	})
}

// abandonCleanedUp stops waiting for the actions of a resource whose history on a node was removed (rsc is
// "node/resource"). Their results may have been removed too. The probes that follow run after these actions and reveal
// their effect.
//
// A stop or demotion stays in flight until its result or Finished. The scheduler no longer sees the resource as active,
// so it would otherwise stop what that resource still uses.
func (c *Controller) abandonCleanedUp(rsc string) {
	reason := "history of " + rsc + " was removed"
	c.abandon(reason, func(key string, a *graph.Action) bool {
		if instancePath(a) != rsc {
			return false
		}
		// A monitor result is valid without the earlier history, and a notification result carries no state.
		if a.Operation != ophistory.Monitor && a.Operation != ophistory.Notify {
			c.unreliableResults[key] = true
		}
		if a.Operation == ophistory.Stop || a.Operation == ophistory.Demote {
			c.abortTransition(reason)
			return false
		}
		return true
	})
}

// deleteStaleResult removes the successful result of an action that was in flight when the history was cleaned up. On
// its own that result is misleading. For example, a successful demote without the failed start before it makes the
// resource look active. The caller keeps failed results, which are meaningful on their own.
func (c *Controller) deleteStaleResult(doc *cib.Document, resultPath string, result opResult) {
	instance, entryID := path.Split(resultPath)
	nodeID, rsc, _ := strings.Cut(path.Clean(instance), "/")
	c.abortTransition("result at " + resultPath + " predates the history cleanup")
	// The transition key keeps the request from deleting a later result with the same ID.
	entry := fmt.Sprintf("/lrm_rsc_op[@id='%s' and @transition-key='%s']", entryID, result.key)
	ops := []cib.Op{{Kind: cib.Delete, Path: cib.HistoryPath(nodeID, rsc) + entry}}
	ops = append(ops, ophistory.MarkIfActive(doc, cib.NodeState(doc, nodeID), cib.History(doc, nodeID, rsc))...)
	c.submit(noStep, ops...)
}

// abandonOnNode stops waiting for all actions on a node after a late write of a former DC has overwritten its
// node_state. That write may have removed results that this DC never saw. The controller then writes the membership
// again, and the node is probed.
func (c *Controller) abandonOnNode(nodeID string) {
	c.abandon("the state of node "+nodeID+" was overwritten", func(_ string, a *graph.Action) bool {
		return c.view.executingNode(a).cibID() == nodeID
	})
}

// abandonDisconnected stops waiting for the actions that a former DC sent to a remote node, if the member that relayed
// them has lost the connection. That member has cancelled the actions, but they stay pending in the CIB.
func (c *Controller) abandonDisconnected() {
	c.abandon("the connection to a remote node was closed", func(key string, a *graph.Action) bool {
		return c.inFlight[key].inherited && a.Router != "" && !c.holdsConnection(c.view.executingNode(a), a.NodeID)
	})
}

// abandon stops waiting for the in-flight actions for which match returns true. If there are any, it aborts the
// transition, because their dependents must not run without their results. The next scheduler run decides from the CIB.
func (c *Controller) abandon(reason string, match func(key string, a *graph.Action) bool) {
	for _, key := range slices.Sorted(maps.Keys(c.inFlight)) {
		if match(key, c.inFlight[key].act) {
			c.abortTransition(reason)
			c.actionDone(key, stepFailed)
		}
	}
}
