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
	known := len(t.histories)
	histories, changed, inPlace := cib.UpdateHistories(t.histories, state)
	t.state, t.histories = state, histories
	if !inPlace || t.positions == nil {
		known, t.positions = 0, map[string]int{}
		for _, r := range resources {
			t.recheck(r)
		}
	}
	for at := known; at < len(histories); at++ {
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
// node stays a member, only a cleanup deletes history, so the recorded failure is cleared. If the resource is not
// configured any more, the administrator has removed it from the cluster, and its whole entry is dropped.
func (c *Core) followCleanups(doc *cib.Document, state *cib.Element) {
	if state == c.cleanups.state {
		return
	}
	c.cleanups.update(state, c.resources)
	unchecked := c.cleanups.unchecked
	c.cleanups.unchecked = nil
	var cleaned []string
	for r := range unchecked {
		id := r.rsc.ID
		history := c.cleanups.history(id)
		r.followExpiry(history)
		if r.entry.Empty() {
			continue
		}
		listed, failureListed := history != nil, HasFailure(history, r.entry.lastFailure())
		if r.listed && !listed || r.failureListed && !failureListed {
			cleaned = append(cleaned, id)
		}
		r.listed, r.failureListed = listed, failureListed
	}
	if len(cleaned) == 0 {
		return
	}
	slices.Sort(cleaned)
	tops := topLevels(doc)
	for _, id := range cleaned {
		r := c.resources[id]
		r.hasRejoined = false
		if primitive, _, _ := strings.Cut(id, ":"); tops[primitive] == "" && !r.listed {
			c.save(r, Entry{InFlight: r.entry.InFlight, MembershipID: r.entry.MembershipID})
			continue
		}
		if !r.failureListed {
			c.clearFailure(r)
		}
		if !r.listed {
			c.doubt(r)
		}
	}
}

// followExpiry makes the failing recurring operations report their next result if the last failure was deleted from
// the resource's history, but the rest was kept. That happens when the failure expires. The DC then restarts the monitor,
// but that command can be lost in a view change. The resource would appear healthy from then on.
func (r *resource) followExpiry(history *cib.Element) {
	hadFailure := r.historyHasFailure
	r.historyHasFailure = history != nil && slices.ContainsFunc(cib.Operations(history), func(e *cib.Element) bool {
		return strings.HasSuffix(cib.ID(e), lastFailureSuffix)
	})
	if !hadFailure || r.historyHasFailure || history == nil {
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
	return rsc != nil && failure != nil && slices.ContainsFunc(cib.OperationsWithRecovered(rsc), func(e *cib.Element) bool {
		op := cib.ReadRawEntry(e)
		return op.CallID == strconv.Itoa(failure.CallID) &&
			(strings.HasSuffix(op.ID, lastFailureSuffix) || failure.Op.IntervalMS == 0 && !op.Pending())
	})
}
