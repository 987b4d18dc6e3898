package lrm

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// cleanupTracker lets followCleanups check only the resources whose history or entry has changed.
type cleanupTracker struct {
	state     *cib.Element   // the node_state that update read last
	histories []*cib.Element // the resource histories in state
	positions map[string]int // indexes into histories, by resource ID
	// unchecked holds the resources that followCleanups has to check. recheck adds them, and followCleanups clears it.
	unchecked map[*resource]bool
}

// recheck makes the next followCleanups check a resource.
func (t *cleanupTracker) recheck(r *resource) {
	if t.unchecked == nil {
		t.unchecked = map[*resource]bool{}
	}
	t.unchecked[r] = true
}

// update reads a new node_state, and marks the resources whose history may have changed.
func (t *cleanupTracker) update(state *cib.Element, resources map[string]*resource) {
	indexed := len(t.histories) // the number of histories that are in positions
	histories, changed, inPlace := cib.UpdateHistories(t.histories, state)
	t.state = state
	t.histories = histories
	if !inPlace || t.positions == nil { // histories may have moved or been deleted, so start over
		indexed = 0
		t.positions = map[string]int{}
		for _, r := range resources {
			t.recheck(r)
		}
	}
	for at := indexed; at < len(histories); at++ {
		t.positions[cib.ID(histories[at])] = at
	}
	for _, at := range changed {
		if r := resources[cib.ID(histories[at])]; r != nil {
			t.recheck(r)
		}
	}
}

// history returns the history of a resource, or nil.
func (t *cleanupTracker) history(rsc string) *cib.Element {
	if at, ok := t.positions[rsc]; ok {
		return t.histories[at]
	}
	return nil
}

// followCleanups updates the operation record after entries were deleted from this node's history in the CIB. While the
// node stays a member, only a cleanup deletes history.
func (c *Core) followCleanups(doc *cib.Document, state *cib.Element) {
	if state == c.cleanups.state {
		return
	}
	c.cleanups.update(state, c.resources)
	unchecked := c.cleanups.unchecked
	c.cleanups.unchecked = nil
	var cleaned []string
	for r := range unchecked {
		history := c.cleanups.history(r.rsc.ID)
		r.followExpiry(history)
		if !r.entry.Empty() && r.detectCleanup(history) {
			cleaned = append(cleaned, r.rsc.ID)
		}
	}
	if len(cleaned) == 0 {
		return
	}
	slices.Sort(cleaned)
	tops := topLevels(doc)
	for _, id := range cleaned {
		isConfigured := tops[primitiveID(id)] != ""
		c.applyCleanup(c.resources[id], isConfigured)
	}
}

// detectCleanup records what the CIB has of a resource's entry. It reports whether the history or the failure has
// disappeared since the last call. The CIB does not announce a cleanup, so only that difference shows one.
func (r *resource) detectCleanup(history *cib.Element) bool {
	hadHistory, hadFailure := r.hasHistoryInCIB, r.isFailureInCIB
	r.hasHistoryInCIB = history != nil
	r.isFailureInCIB = HasFailure(history, r.entry.lastFailure())
	hasLostHistory := hadHistory && !r.hasHistoryInCIB
	hasLostFailure := hadFailure && !r.isFailureInCIB
	return hasLostHistory || hasLostFailure
}

// applyCleanup removes from a resource's entry what a cleanup has removed from the CIB. The next join would otherwise
// bring it back.
func (c *Core) applyCleanup(r *resource, isConfigured bool) {
	r.hasRejoined = false
	if !isConfigured && !r.hasHistoryInCIB {
		// The administrator has removed the resource from the cluster. Only an agent that is running still matters.
		c.saveEntry(r, Entry{InFlight: r.entry.InFlight, MembershipID: r.entry.MembershipID})
		return
	}
	if !r.isFailureInCIB {
		c.clearFailure(r)
	}
	if !r.hasHistoryInCIB { // the administrator expects a probe, even if gpcsd restarts first
		c.markInDoubt(r)
	}
}

// primitiveID returns the ID of a resource without the number of a clone instance.
func primitiveID(id string) string {
	primitive, _, _ := strings.Cut(id, ":")
	return primitive
}

// followExpiry makes the failing recurring operations report their next result if the last failure was deleted from
// the resource's history, but the rest was kept. That happens when the failure expires. The DC then restarts the
// monitor, but that command can be lost in a view change. The resource would appear healthy from then on.
func (r *resource) followExpiry(history *cib.Element) {
	isFailure := func(e *cib.Element) bool { return strings.HasSuffix(cib.ID(e), lastFailureSuffix) }
	hadFailure := r.hasAnyFailureInCIB
	r.hasAnyFailureInCIB = history != nil && slices.ContainsFunc(cib.Operations(history), isFailure)
	hasExpired := hadFailure && !r.hasAnyFailureInCIB && history != nil
	if !hasExpired {
		return
	}
	for _, t := range r.recurring {
		t.failureCleared = t.reported && t.last.Failed()
	}
}

// lastFailureSuffix ends the ID of the history entry that holds a resource's last failure.
const lastFailureSuffix = "_last_failure_0"

// HasFailure reports whether the history of a resource contains an entry for a failure.
func HasFailure(rsc *cib.Element, failure *ophistory.Result) bool {
	if rsc == nil || failure == nil {
		return false
	}
	return slices.ContainsFunc(cib.OperationsWithRecovered(rsc), func(e *cib.Element) bool {
		op := cib.ReadRawEntry(e)
		if op.CallID != strconv.Itoa(failure.CallID) {
			return false
		}
		// All runs of a recurring operation share a call ID, so its ordinary entry may be that of an earlier success.
		isOnlyResult := failure.Op.IntervalMS == 0 && !op.Pending()
		return strings.HasSuffix(op.ID, lastFailureSuffix) || isOnlyResult
	})
}
