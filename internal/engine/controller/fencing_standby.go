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

// A node that is fenced again after each boot disturbs the cluster each time. After fencing-standby-threshold resets,
// it therefore gets a brake: it rejoins in standby. Package fencingstandby describes the stages of a brake.
//
// A fencing can reset its target and still end without a proof: the node boots faster than the SBD timeouts, or an
// agent fails after it has acted. Such an unproven reset must count too, or the loop would never end. The DC therefore
// notes each automatic fencing in the CIB when it begins, as the attempt on the target's membership. If the target
// returns with a new daemon and without a proof, that note shows that it was probably reset. It has no other effect.

// unprovenResets has a key for the ID of each node that is rejoining after an unproven reset. The value holds the
// record of that reset if the ledger still lacks it, and is nil otherwise.
type unprovenResets map[uint32][]fence.Record

// fencingStandbyChanges returns the operations that store the brakes of nodes that were fenced repeatedly. They depend
// only on the CIB and the view, so every DC derives the same ones.
//
// A brake begins only while a node is rejoining after a fencing. The operations go into the request that records the
// join, so the scheduler never sees the node online without its standby. A fenced node that already has a brake was
// therefore fenced while it was braked.
func fencingStandbyChanges(
	doc *cib.Document, v View, properties option.Values, unproven unprovenResets,
) (ops []cib.Op) {
	threshold := properties.Score(option.FencingStandbyThreshold)
	for _, entry := range cib.Nodes(doc) {
		var want fencingstandby.Brake // without a threshold, all brakes are removed
		stored := fencingstandby.Stored(entry)
		if threshold > 0 {
			want = nextBrake(doc, v, entry, properties, unproven)
		} else if !stored.Engaged() {
			continue
		}
		if want != stored {
			ops = append(ops, fencingstandby.StoreOps(entry, want)...)
		}
	}
	return ops
}

// nextBrake returns the brake that the node with the given entry must have. fencing-standby-threshold must be positive.
//
// A node gets a brake when it rejoins after too many resets. If it is reset again, the brake becomes Held, so that no
// start can restart the loop. The result must not change once it is stored, because syncMembership calls this function
// again until the CIB matches.
func nextBrake(
	doc *cib.Document, v View, entry *cib.Element, properties option.Values, unproven unprovenResets,
) fencingstandby.Brake {
	n := v.node(cib.ID(entry))
	state := cib.NodeState(doc, cib.ID(entry))
	wasResetWithProof := isLastMembershipFenced(state)
	missingRecords, wasResetWithoutProof := unproven[n.ID]
	resets := 0 // stays 0 unless the node has been reset since its last recorded join
	if wasResetWithProof || wasResetWithoutProof {
		period := properties.Duration(option.FencingStandbyPeriod)
		resets = fence.CountRepeated(doc, cib.NodeName(entry), period, missingRecords...)
	}
	hasReachedThreshold := resets >= properties.Score(option.FencingStandbyThreshold)
	isRejoining := n.Online && !isFenced(state, n.Incarnation)

	stored := fencingstandby.Stored(entry)
	want := fencingstandby.Current(entry, state)
	switch {
	case !stored.Engaged() && hasReachedThreshold && isRejoining:
		want = fencingstandby.Brake{Fencings: resets, Stage: fencingstandby.Standby}
	case stored.Stage == fencingstandby.Held: // the last stage; adding 1 here would count the same reset at each call
		want.Fencings = max(resets, stored.Fencings)
	case stored.Engaged() && resets > 0: // the node was fenced while it was braked
		want = fencingstandby.Brake{Fencings: max(resets, stored.Fencings+1), Stage: fencingstandby.Held}
	}
	// The scheduler treats a resource whose probe fails on a braked node as stopped only if the last reset is proven.
	// The mark must therefore outlast the join, until a later fencing has a proof.
	staysUnproven := stored.Unproven && !wasResetWithProof
	want.Unproven = want.Engaged() && (wasResetWithoutProof || staysUnproven)
	return want
}

// noteAttempt returns the operation that notes a beginning fencing as the attempt on its target, and sets
// f.isFirstAttempt. It returns nil if the fencing does not count towards the brake. An administrator's fencing does
// not, because it is no sign of a loop.
func (c *fenceCoordinator) noteAttempt(now time.Time, f *fencing) []cib.Op {
	r := c.newRecord(now, f)
	isAutomaticFencing := r.IsAutomatic() && !f.isUnfencing()
	hasBeenMember := c.view.node(f.targetID).isClusterNode() && f.atStart.storedMembership != ""
	if !isAutomaticFencing || !hasBeenMember || c.options(now).Score(option.FencingStandbyThreshold) <= 0 {
		return nil
	}
	c.inheritRequests()
	if _, isRequested := c.inheritedRequests[c.membershipKey(r.Target)]; isRequested {
		return nil
	}
	earlier, found := fence.AttemptOn(c.doc, f.targetID, f.atStart.storedMembership)
	f.isFirstAttempt = !found || earlier.ID == c.retractedAttempts[r.Target]
	return []cib.Op{fence.MarkAttempt(f.targetID, f.atStart.storedMembership, r)}
}

// retractAttempt removes the note of an attempt if its plan has ended before any device could act. A later restart of
// the target would otherwise count as a reset, and could brake a node that was never fenced. The note stays if an
// earlier attempt may have acted.
func (c *fenceCoordinator) retractAttempt(now time.Time, f *fencing, e fence.Ended) {
	if f.isFirstAttempt && (e.Untouched || e.Cause == fence.NoDevice) {
		c.retractedAttempts[f.request.Target] = c.newRecord(now, f).ID
		c.submit(noStep, fence.ForgetAttempt(c.retractedAttempts[f.request.Target]))
	}
}

// findUnprovenResets returns the members of v that are about to be recorded with a new daemon, after an attempt without
// a proof. v is the result of holdJoinsOfTargets. An attempt that is older than fencing-standby-period is not taken for
// the cause of the restart.
func (c *fenceCoordinator) findUnprovenResets(now time.Time, v View) unprovenResets {
	resets := unprovenResets{}
	for _, n := range v.Nodes {
		state := c.stateOf(n)
		if !n.Online || state == nil {
			continue
		}
		hasSameDaemon := isOfIncarnation(cib.Incarnation(state), n.Incarnation)
		if hasSameDaemon || cib.ExpectedDown(state) { // not reset, or with a proof or a clean departure
			continue
		}
		attempt, found := fence.AttemptOn(c.doc, n.cibID(), cib.Incarnation(state))
		if !found || attempt.ID == c.retractedAttempts[n.Name] {
			continue
		}
		age := now.Sub(time.UnixMilli(attempt.CompletedMS))
		if age > c.options(now).Duration(option.FencingStandbyPeriod) {
			continue
		}
		resets[n.ID] = nil
		if r, isMissing := fence.UnprovenReset(c.doc, attempt, now); isMissing {
			resets[n.ID] = []fence.Record{r}
		}
	}
	return resets
}

// reconsidersFencingStandby reports whether the scheduler has to run again after tr has completed. The scheduler keeps
// a node in standby if it expects an instance that starts elsewhere to become promotable. If the agent sets no
// promotion score, nothing else would trigger a run.
func (c *Controller) reconsidersFencingStandby(tr *transition.Transition) bool {
	mayBeNeeded := func(e *cib.Element) bool { return fencingstandby.Stored(e).Stage == fencingstandby.Standby }
	isStart := func(a *graph.Action) bool { return isOperation(a, ophistory.Start) }
	return slices.ContainsFunc(cib.Nodes(c.doc), mayBeNeeded) && tr.Has(isStart)
}

// If an administrator fences the DC, the next DC sees a lost node and completes the fencing in its own name. Such a
// fencing must not count towards the standby, so its record gets the requester from the pending entry.

// membershipKey identifies the recorded membership of the target of a fencing.
func (c *fenceCoordinator) membershipKey(target string) string {
	return fmt.Sprint(target, " ", c.storedMembershipID(c.view.named(target).cibID()))
}

// inheritRequests remembers the unfinished requests that administrators have made to an earlier DC.
func (c *fenceCoordinator) inheritRequests() {
	for _, r := range fence.Pending(c.doc) {
		isOwn := strings.HasPrefix(r.ID, c.cfg.UUID+"-")
		if !r.IsAutomatic() && r.Action != fence.On && !isOwn {
			c.inheritedRequests[c.membershipKey(r.Target)] = r
		}
	}
}

// takeInheritedRequester returns the record of a successful fencing, attributed to the administrator who requested it
// from an earlier DC, if there is one. It forgets that request, so that it does not excuse a later fencing.
func (c *fenceCoordinator) takeInheritedRequester(r fence.Record) fence.Record {
	if r.Action == fence.On {
		return r
	}
	c.inheritRequests()
	key := c.membershipKey(r.Target)
	if request, found := c.inheritedRequests[key]; found && r.IsAutomatic() {
		r.Origin, r.Client = request.Origin, request.Client
	}
	delete(c.inheritedRequests, key)
	return r
}
