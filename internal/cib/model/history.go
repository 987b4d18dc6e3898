package model

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// MaskedProbe reports whether h is a probe whose failure means only that the resource cannot run on the node.
func MaskedProbe(h *cib.HistoryEntry) bool {
	return h.Probe() && (h.ExitStatus == ophistory.RCInstalled || h.ExitStatus == ophistory.RCArgs || h.ExecStatus == cib.ExecNotInstalled)
}

// OldestFirst returns the entries of an lrm_resource element, oldest first. The result is cached.
//
// compareAge is not a total order, so the result depends on the sort algorithm. As in Pacemaker, the entries are
// reversed and then sorted by a merge sort whose first half is the shorter one.
func (c *Cluster) OldestFirst(e *cib.Element) []*cib.HistoryEntry {
	if ops, read := c.histories[e]; read {
		return ops
	}
	ops := make([]*cib.HistoryEntry, 0, len(e.Child))
	for _, t := range slices.Backward(e.Child) {
		if op, ok := t.(*cib.Element); ok && op.Tag == "lrm_rsc_op" {
			h := c.entrySlab.New()
			h.Read(op)
			ops = append(ops, h)
		}
	}
	ops = mergeSorted(ops)
	c.histories[e] = ops
	return ops
}

func mergeSorted(ops []*cib.HistoryEntry) []*cib.HistoryEntry {
	if len(ops) < 2 {
		return ops
	}
	half := len(ops) / 2
	a, b := mergeSorted(ops[:half]), mergeSorted(ops[half:])
	out := make([]*cib.HistoryEntry, 0, len(ops))
	for len(a) > 0 && len(b) > 0 {
		if compareAge(a[0], b[0], true) <= 0 {
			out, a = append(out, a[0]), a[1:]
		} else {
			out, b = append(out, b[0]), b[1:]
		}
	}
	return append(append(out, a...), b...)
}

// compareAge returns a negative number if a is older than b, a positive number if a is newer, and 0 if the order is
// unknown. Call IDs are comparable only within one node, and pending operations have none. The sameNode argument is
// used only if an entry does not name its node.
func compareAge(a, b *cib.HistoryEntry, sameNode bool) int {
	if a.Node != "" && b.Node != "" {
		sameNode = strings.EqualFold(a.Node, b.Node)
	}
	switch {
	case sameNode && a.ID == b.ID, a.CallID == -1 && b.CallID == -1:
		return 0
	case sameNode && a.CallID >= 0 && a.CallID < b.CallID:
		return -1
	case sameNode && b.CallID >= 0 && a.CallID > b.CallID:
		return 1
	case a.CallID >= 0 && b.CallID >= 0:
		return compareKnown(a.LastChange, b.LastChange)
	}
	ta, ua := transitionOf(a)
	tb, ub := transitionOf(b)
	switch {
	case !strings.EqualFold(ua, ub) || ta == tb:
		// Pending operations do not survive a change of DC.
		if b.CallID == -1 {
			return -1
		}
		return 1
	case ta >= 0 && ta < tb || tb == -1:
		return -1
	case tb >= 0 && ta > tb || ta == -1:
		return 1
	}
	return 0
}

// compareKnown compares two numbers, where a negative number means unknown. It returns 0 if either is unknown.
func compareKnown(a, b int64) int {
	switch {
	case a >= 0 && a < b:
		return -1
	case b >= 0 && a > b:
		return 1
	}
	return 0
}

// transitionOf returns the transition number and the DC's UUID from the transition key of h.
func transitionOf(h *cib.HistoryEntry) (int, string) {
	key, ok := cib.ParseTransitionKey(h.TransitionKey)
	if !ok {
		return -1, h.TransitionKey
	}
	return key.Transition, key.UUID
}

func (u *unpacker) unpackHistory(n *Node, state *cib.Element) {
	histories := cib.Histories(state)
	for _, e := range histories {
		u.unpackResourceHistory(n, e)
	}
	u.linkRemovedFillers(histories)
}

func (u *unpacker) unpackResourceHistory(n *Node, e *cib.Element) {
	id := cib.Value(e, "id")
	ops, assumed := u.OldestFirst(e), u.assumedRole(n, e)
	isUnprobedOrphan := len(ops) == 0 && n.Kind != Member && u.isMarkedAndRemoved(e)
	if isUnprobedOrphan {
		assumed = RoleStarted
	}
	if id == "" || len(ops) == 0 && assumed == RoleUnknown && !u.Config.ShutdownLock {
		return
	}
	r := u.findForHistory(n, id)
	if r == nil {
		if len(ops) == 0 && !isUnprobedOrphan {
			return
		}
		r = u.removedResource(e)
	}
	if u.Config.ShutdownLock {
		u.readShutdownLock(r, n, e)
	}
	if recovered := cib.RecoveredFailure(e); recovered != nil {
		if h := cib.ReadEntry(recovered); !(&stateReader{u: u, rsc: r, node: n}).expired(h) {
			u.recordFailure(r, n, h)
		}
	}
	u.applyHistory(r, n, ops, assumed)
}

func (u *unpacker) applyHistory(r *Resource, n *Node, ops []*cib.HistoryEntry, assumed Role) {
	saved := r.Role
	r.Role = RoleUnknown
	s := &stateReader{u: u, rsc: r, node: n, trusted: u.trustsFencing(n, ops)}
	for i, h := range ops {
		s.later = ops[i+1:]
		s.read(h)
	}
	s.assume(assumed)
	if s.containerAwaitsRecovery(ops) {
		r.containerLost = true
		if u.forExecution {
			s.onFail = max(s.onFail, onFailRestartContainer)
		}
	}
	s.applyBrake(ops)
	u.earlyRecurring(r, n, ops)
	u.applyFinalState(s)
	if r.TargetRole != RoleUnknown && (r.NextRole == RoleUnknown || r.TargetRole < r.NextRole) {
		r.NextRole = r.TargetRole
	}
	r.Role = max(r.Role, saved)
}

// earlyRecurring adds an optional EarlyAction for each recurring operation of r that is active on n.
func (u *unpacker) earlyRecurring(r *Resource, n *Node, ops []*cib.HistoryEntry) {
	start, stop := ActiveSpan(ops)
	for i, h := range ops {
		if !n.Online {
			return
		}
		if start < stop && i <= stop || i < start || h.IntervalMS == 0 || h.ExecStatus == cib.ExecPending {
			continue
		}
		u.EarlyActions = append(u.EarlyActions, EarlyAction{Resource: r, Node: n, Task: h.Task, IntervalMS: h.IntervalMS, Optional: true})
	}
}

// ActiveSpan returns the index of the last start (or of an operation that implies a start) and the index of the last
// successful stop. An index is -1 if there is no such operation.
func ActiveSpan(ops []*cib.HistoryEntry) (start, stop int) {
	start, stop = -1, -1
	monitor, promote := -1, -1
	for i, h := range ops {
		switch {
		case h.Task == ophistory.Stop && h.ExecStatus == cib.ExecDone:
			stop = i
		case h.Task == ophistory.Start || h.Task == ophistory.MigrateFrom:
			start = i
		case h.Task == ophistory.Monitor && monitor <= stop && (h.ExitStatus == ophistory.RCOK || h.ExitStatus == ophistory.RCPromoted):
			monitor = i
		case h.Task == ophistory.Promote || h.Task == ophistory.Demote:
			promote = i
		}
	}
	if start == -1 {
		if start = promote; start == -1 {
			start = monitor
		}
	}
	return start, stop
}
