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

// fencingStandbyChanges returns the operations that store the brakes of nodes that were fenced repeatedly. They depend
// only on the CIB and the view, so every DC derives the same ones. unproven is the result of unprovenResets.
//
// A brake begins only while a node is rejoining after a fencing. The operations go into the request that records the
// join, so the scheduler never sees the node online without its standby. A fenced node that already has a brake was
// therefore fenced while it was braked.
func fencingStandbyChanges(doc *cib.Document, v View, properties option.Values, unproven map[uint32][]fence.Record) (ops []cib.Op) {
	threshold := properties.Score(option.FencingStandbyThreshold)
	for _, entry := range cib.Nodes(doc) {
		stored := fencingstandby.Stored(entry)
		if !stored.Engaged() && threshold <= 0 {
			continue
		}
		n, state := v.node(cib.ID(entry)), cib.NodeState(doc, cib.ID(entry))
		unstored, isUnproven := unproven[n.ID]
		isProven, count := state != nil && fence.LastIncarnationFenced(state), 0
		if isProven || isUnproven {
			count = fence.CountRepeated(doc, cib.NodeName(entry), properties.Duration(option.FencingStandbyPeriod), unstored...)
		}
		want := fencingstandby.Current(entry, state)
		switch {
		case threshold <= 0:
			want = fencingstandby.Brake{}
		case !stored.Engaged() && count >= threshold && n.Online && !isFenced(state, n.Incarnation):
			want = fencingstandby.Brake{Fencings: count, Stage: fencingstandby.Standby}
		case stored.Stage == fencingstandby.Held:
			want.Fencings = max(count, stored.Fencings)
		case stored.Engaged() && count > 0:
			want = fencingstandby.Brake{Fencings: max(count, stored.Fencings+1), Stage: fencingstandby.Held}
		}
		want.Unproven = want.Engaged() && (isUnproven || stored.Unproven && !isProven)
		if want != stored {
			ops = append(ops, fencingstandby.StoreOps(entry, want)...)
		}
	}
	return ops
}

// A fencing can reset its target and still end without a proof: the node boots faster than the SBD timeouts, or an agent
// fails after it has acted. Such a reset counts towards the brake, and has no other effect.

// attemptChanges returns the operation that notes a fencing that begins as the attempt on its target, if it counts
// towards the brake.
func (c *fenceCoordinator) attemptChanges(now time.Time, f *fencing) []cib.Op {
	r := c.newRecord(now, f)
	if !r.IsAutomatic() || r.Action == fence.On || c.view.node(f.targetID).ID == 0 || f.recordedID == "" ||
		c.options(now).Score(option.FencingStandbyThreshold) <= 0 {
		return nil
	}
	c.inheritRequests()
	if _, isRequested := c.inherited[c.membershipKey(r.Target)]; isRequested {
		return nil
	}
	earlier, found := fence.AttemptOn(c.doc, f.targetID, f.recordedID)
	f.isFirstAttempt = !found || earlier.ID == c.retracted[r.Target]
	return []cib.Op{fence.MarkAttempt(f.targetID, f.recordedID, r)}
}

// retractAttempt removes the attempt of a plan that has ended, if no device can have acted on its target.
func (c *fenceCoordinator) retractAttempt(now time.Time, f *fencing, e fence.Ended) {
	if f.isFirstAttempt && (e.Untouched || e.Cause == fence.NoDevice) {
		c.retracted[f.request.Target] = c.newRecord(now, f).ID
		c.submit(step{}, fence.ForgetAttempt(c.retracted[f.request.Target]))
	}
}

// unprovenResets returns the members of the admitted view v that are about to be recorded with a new daemon, after an
// attempt without a proof. The value for each node ID holds the record that the ledger lacks, if any.
func (c *fenceCoordinator) unprovenResets(now time.Time, v View) map[uint32][]fence.Record {
	resets := map[uint32][]fence.Record{}
	for _, n := range v.Nodes {
		state := cib.NodeState(c.doc, idText(n.ID))
		if !n.Online || state == nil || isOfIncarnation(cib.Incarnation(state), n.Incarnation) || cib.ExpectedDown(state) {
			continue
		}
		attempt, found := fence.AttemptOn(c.doc, idText(n.ID), cib.Incarnation(state))
		if !found || attempt.ID == c.retracted[n.Name] ||
			now.Sub(time.UnixMilli(attempt.CompletedMS)) > c.options(now).Duration(option.FencingStandbyPeriod) {
			continue
		}
		resets[n.ID] = nil
		if r, isMissing := fence.UnprovenReset(c.doc, attempt, now); isMissing {
			resets[n.ID] = []fence.Record{r}
		}
	}
	return resets
}

// reconsidersFencingStandby reports whether the scheduler has to run again after tr has completed. The scheduler keeps a
// node in standby if it expects an instance that starts elsewhere to become promotable. If the agent sets no promotion
// score, nothing else would trigger a run.
func (c *Controller) reconsidersFencingStandby(tr *transition.Transition) bool {
	mayBeNeeded := func(e *cib.Element) bool { return fencingstandby.Stored(e).Stage == fencingstandby.Standby }
	return slices.ContainsFunc(cib.Nodes(c.doc), mayBeNeeded) &&
		tr.Has(func(a *graph.Action) bool { return a.Kind == graph.RscOp && a.Operation == ophistory.Start })
}

// If an administrator fences the DC, the next DC sees a lost node and completes the fencing in its own name. Such a
// fencing must not count towards the standby, so its record gets the requester from the pending entry.

// membershipKey identifies the recorded membership of the target of a fencing.
func (c *fenceCoordinator) membershipKey(target string) string {
	return fmt.Sprint(target, " ", c.storedMembershipID(idText(c.view.named(target).ID)))
}

// inheritRequests remembers the unfinished requests that administrators have made to an earlier DC.
func (c *fenceCoordinator) inheritRequests() {
	for _, r := range fence.Pending(c.doc) {
		if !r.IsAutomatic() && r.Action != fence.On && !strings.HasPrefix(r.ID, c.cfg.UUID+"-") {
			c.inherited[c.membershipKey(r.Target)] = r
		}
	}
}

// withInheritedRequester returns the record of a successful fencing, attributed to the administrator who requested it
// from an earlier DC, if there is one.
func (c *fenceCoordinator) withInheritedRequester(r fence.Record) fence.Record {
	if r.Action == fence.On {
		return r
	}
	c.inheritRequests()
	key := c.membershipKey(r.Target)
	if request, found := c.inherited[key]; found && r.IsAutomatic() {
		r.Origin, r.Client = request.Origin, request.Client
	}
	delete(c.inherited, key)
	return r
}
