package controller

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// fencingStandbyChanges returns the operations that begin or end the standby of nodes that were fenced repeatedly. They
// depend only on the CIB and the view, so every DC derives the same ones.
//
// The standby begins only while a node is rejoining after a fencing. The operations go into the request that records
// the join, so the scheduler never sees the node online without its standby.
func fencingStandbyChanges(doc *cib.Document, v View, properties option.Values) (ops []cib.Op) {
	threshold := properties.Score(option.FencingStandbyThreshold)
	for _, entry := range cib.Nodes(doc) {
		recorded := fencingstandby.Fencings(entry)
		if recorded == 0 && threshold <= 0 {
			continue
		}
		n, state := v.node(cib.ID(entry)), cib.NodeState(doc, cib.ID(entry))
		if threshold > 0 && n.Online && state != nil && fence.LastIncarnationFenced(state) && !isFenced(state, n.Incarnation) {
			count := fence.CountRepeated(doc, n.Name, properties.Duration(option.FencingStandbyPeriod))
			if count >= threshold && count != recorded {
				ops = append(ops, fencingstandby.SetOp(entry, count))
			}
		} else if recorded > 0 && (threshold <= 0 || fencingstandby.Ended(state)) {
			ops = append(ops, fencingstandby.DeleteOp(entry))
		}
	}
	return ops
}

// reconsidersFencingStandby reports whether the scheduler has to run again after tr has completed. The scheduler keeps a
// node in standby if it expects an instance that starts elsewhere to become promotable. If the agent sets no promotion
// score, nothing else would trigger a run.
func (c *Controller) reconsidersFencingStandby(tr *transition.Transition) bool {
	return slices.ContainsFunc(cib.Nodes(c.doc), func(e *cib.Element) bool { return fencingstandby.Fencings(e) > 0 }) &&
		tr.Has(func(a *graph.Action) bool { return a.Kind == graph.RscOp && a.Operation == ophistory.Start })
}

// If an administrator fences the DC, the next DC sees a lost node and completes the fencing in its own name. Such a
// fencing must not count towards the standby, so its record gets the requester from the pending entry.

// membershipKey identifies the recorded membership of the target of a fencing.
func (c *fenceCoordinator) membershipKey(target string) string {
	return fmt.Sprint(target, " ", c.storedMembershipID(idText(c.view.named(target).ID)))
}

// inheritRequests remembers the unfinished requests that administrators have made to an earlier DC.
func (c *fenceCoordinator) inheritRequests(now time.Time) {
	for _, r := range fence.Pending(c.doc) {
		if !r.IsAutomatic() && r.Action != fence.On && !strings.HasPrefix(r.ID, c.cfg.UUID+"-") &&
			c.options(now).Score(option.FencingStandbyThreshold) > 0 {
			c.inherited[c.membershipKey(r.Target)] = r
		}
	}
}

// withInheritedRequester returns the record of a successful fencing, attributed to the administrator who requested it
// from an earlier DC, if there is one.
func (c *fenceCoordinator) withInheritedRequester(now time.Time, r fence.Record) fence.Record {
	if r.Action == fence.On {
		return r
	}
	c.inheritRequests(now)
	key := c.membershipKey(r.Target)
	if request, found := c.inherited[key]; found && r.IsAutomatic() {
		r.Origin, r.Client = request.Origin, request.Client
	}
	delete(c.inherited, key)
	return r
}
