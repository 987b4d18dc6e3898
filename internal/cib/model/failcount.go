package model

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// FailCount returns the fail count of a resource on a node and the Unix time of its last failure. The count is 0 once
// the last failure is older than failure-timeout.
func (c *Cluster) FailCount(r *Resource, n *Node) (count int, lastFailure int64) {
	return c.failCount(r, n, true, nil)
}

// FailuresExpire returns the Unix time at which the failures of a resource on a node expire, or 0 if they never do.
func (c *Cluster) FailuresExpire(r *Resource, n *Node) int64 {
	count, last := c.FailCount(r, n)
	if count == 0 || last == 0 || r.failureTimeoutS <= 0 || c.blockingFailure(r, n, nil) {
		return 0
	}
	return last + r.failureTimeoutS
}

// FailCountWithFillers returns the fail count of r on n plus the fail counts of the resources that r launches. For a
// part of a bundle, it returns only the count of r itself.
func (c *Cluster) FailCountWithFillers(r *Resource, n *Node) int {
	count, _ := c.failCount(r, n, true, nil)
	if r.InBundle() {
		return count
	}
	for _, f := range r.Fillers {
		more, _ := c.failCount(f, n, true, nil)
		count = AddScores(count, more)
	}
	return count
}

// RawFailCount is like FailCount but includes expired failures.
func (c *Cluster) RawFailCount(r *Resource, n *Node) (count int, lastFailure int64) {
	return c.failCount(r, n, false, nil)
}

func (c *Cluster) failCount(r *Resource, n *Node, effective bool, h *cib.HistoryEntry) (count int, last int64) {
	if len(n.failures) == 0 { // fast path: the scheduler calls this for every resource on every node
		return 0, 0
	}
	name := r.NameInHistory()
	if !r.Unique {
		name = BaseName(name)
	}
	for _, a := range n.failures {
		if isFailAttr(a.Name, "fail-count-", name, r.Unique) {
			count = AddScores(count, ParseScore(a.Value))
		} else if isFailAttr(a.Name, "last-failure-", name, r.Unique) {
			t, _ := value.Int(a.Value)
			last = max(last, t)
		}
	}
	if effective && count > 0 && last > 0 && r.failureTimeoutS > 0 && !c.blockingFailure(r, n, h) {
		if c.Now > last+r.failureTimeoutS {
			count = 0
		}
	}
	return count, last
}

// failureAttributes returns the fail-count and last-failure attributes among a node's attributes, so that lookups need
// not scan all attributes.
func failureAttributes(all option.Values) (list option.Values) {
	for _, a := range all {
		if strings.HasPrefix(a.Name, "fail-count-") || strings.HasPrefix(a.Name, "last-failure-") {
			list = append(list, a)
		}
	}
	return list
}

// isFailAttr reports whether attr is a failure attribute of the named resource. It matches
// "fail-count-db#monitor_10000", "fail-count-db" and, for anonymous clones, "fail-count-db:0...".
func isFailAttr(attr, prefix, name string, unique bool) bool {
	rest, ok := strings.CutPrefix(attr, prefix)
	if !ok {
		return false
	}
	rest, ok = strings.CutPrefix(rest, name)
	if !ok {
		return false
	}
	if !unique && strings.HasPrefix(rest, ":") {
		rest = strings.TrimLeft(rest[1:], "0123456789")
	}
	return rest == "" || rest[0] == '#'
}

// blockingFailure reports whether h is an operation with on-fail=block. If h is nil, it checks the last failure of r on
// n. Such failures do not expire.
func (c *Cluster) blockingFailure(r *Resource, n *Node, h *cib.HistoryEntry) bool {
	failures := []*cib.HistoryEntry{h}
	if h == nil {
		failures = slices.DeleteFunc(c.entries(r.NameInHistory(), n.Name), func(e *cib.HistoryEntry) bool { return !strings.HasSuffix(e.ID, "_last_failure_0") })
	}
	return slices.ContainsFunc(c.Ops(r), func(op ConfiguredOp) bool {
		return cib.Value(op.Element, "on-fail") == "block" &&
			slices.ContainsFunc(failures, func(e *cib.HistoryEntry) bool { return e.Task == op.Name && e.IntervalMS == op.IntervalMS })
	})
}

// expired reports whether the result h is older than failure-timeout and must be ignored. As a side effect, it
// schedules clearing of the fail count if that is due.
func (s *stateReader) expired(h *cib.HistoryEntry) bool {
	u, r, n := s.u, s.rsc, s.node
	if h.ExecStatus == cib.ExecNotInstalled {
		return false
	}
	expired, effective := false, 0
	lastFailure := strings.HasSuffix(h.ID, "_last_failure_0")
	if r.failureTimeoutS > 0 && h.LastChange > 0 {
		expired = u.Now >= h.LastChange+r.failureTimeoutS && !u.blockingFailure(r, n, h)
		var last int64
		effective, last = u.failCount(r, n, true, h)
		if effective > 0 && last > 0 {
			u.recheck(last + r.failureTimeoutS + 1)
		} else if lastFailure && !expired && last > 0 {
			// The fail count is cleared only after h has expired too. If the reporting node's clock is ahead, h
			// expires later than the count.
			u.recheck(h.LastChange + r.failureTimeoutS)
		}
	}
	reason := ""
	if expired {
		if all, _ := u.failCount(r, n, false, h); all > 0 {
			if effective == 0 {
				reason = "it expired"
			} else {
				expired = false
			}
		} else if lastFailure && r.ReconnectMS != 0 {
			reason = "reconnect interval is set"
		}
	}
	if reason == "" && lastFailure && !expired && u.failedWithOtherParams(r, n, h) {
		reason = "resource parameters have changed"
	}
	if reason != "" {
		u.EarlyActions = append(u.EarlyActions, EarlyAction{Resource: r, Node: n, Task: graph.ClearFailCount, Reason: reason})
	}
	if expired && h.Probe() {
		switch h.ExitStatus {
		case ophistory.RCOK, ophistory.RCNotRunning, ophistory.RCPromoted, ophistory.RCDegraded, ophistory.RCDegradedProm:
			return false
		}
	}
	return expired
}

// failedWithOtherParams reports whether h is a start or monitor that ran with parameters that have since changed.
func (u *unpacker) failedWithOtherParams(r *Resource, n *Node, h *cib.HistoryEntry) bool {
	if h.Task != ophistory.Start && h.Task != ophistory.Monitor {
		return false
	}
	if u.UsesHostAddress(r) {
		u.UncheckedFailures = append(u.UncheckedFailures, FailedOp{r, n, h})
		return false
	}
	return u.CompareDigest(r, n, nil, h).Changed()
}
