package controller

import (
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/ophistory"
)

// The agent of a promotable clone sets its promotion score while it starts, and removes it while it stops. As long as
// some instances are starting or stopping, the scores are therefore incomplete. A scheduler run at that point would
// promote the first instance to start and move other resources accordingly. The next run would revert those actions.

// deferScoreChange reports whether the only change in a node's state is the promotion score of an instance that is
// starting or stopping there. If so, it saves the change for applyDeferredScores.
func (c *Controller) deferScoreChange(nodeID string, was, is *nodeSnapshot) bool {
	instance, isScore := strings.CutPrefix(onlyChangedAttribute(was, is), "master-")
	primitive := primitiveOf(instance)
	if !isScore || !slices.Contains(c.nodesStartingOrStopping(primitive), nodeID) {
		return false
	}
	c.deferredScores[primitive] = c.stateChange(nodeID, is.state)
	return true
}

// onlyChangedAttribute returns the name of a node attribute if only that attribute differs between two states of a
// node. Otherwise it returns "".
func onlyChangedAttribute(was, is *nodeSnapshot) string {
	if was.element == nil || stateAttributes(was.element) != stateAttributes(is.element) {
		return ""
	}
	before, after := attributesOf(was.state), attributesOf(is.state)
	changed := maps.Clone(before)
	maps.Copy(changed, after)
	maps.DeleteFunc(changed, func(name, _ string) bool { return before[name] == after[name] })
	if names := slices.Collect(maps.Keys(changed)); len(names) == 1 {
		return names[0]
	}
	return ""
}

// applyDeferredScores requests a scheduler run if a primitive has deferred score changes and none of its instances is
// starting or stopping any more. It must run before the transition continues, which may promote an instance.
func (c *Controller) applyDeferredScores() {
	for _, primitive := range slices.Sorted(maps.Keys(c.deferredScores)) {
		if cause := c.deferredScores[primitive]; len(c.nodesStartingOrStopping(primitive)) == 0 {
			delete(c.deferredScores, primitive)
			c.addReason(reason{Cause: cause})
			c.abortTransition(cause.Text)
		}
	}
}

// nodesStartingOrStopping returns the IDs of the nodes on which a start or stop of a primitive is in flight.
func (c *Controller) nodesStartingOrStopping(primitive string) (ids []string) {
	for _, f := range c.inFlight {
		if isOperation(f.act, ophistory.Start, ophistory.Stop) && primitiveOf(f.act.Rsc.ID) == primitive {
			ids = append(ids, f.act.NodeID)
		}
	}
	return ids
}
