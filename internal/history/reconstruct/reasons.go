package reconstruct

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
)

// addReportedFailures adds the failures that only the DC's scheduler has logged. It repeats a failure until the cleanup, so only
// the first report of a recent one counts.
func (b *builder) addReportedFailures() {
	failedAt, isReported := map[string][]int64{}, map[string]bool{}
	for _, r := range b.results {
		if !r.OK {
			failedAt[r.key()] = append(failedAt[r.key()], r.At)
		}
	}
	for i, e := range b.logByKind[logFailure] {
		key, node, began := resultKey(e.groups[2], e.groups[3], e.groups[4]), e.groups[4], e.groups[5]
		age, isRecent := ageOf(e, began)
		if isReported[key+began] || !isRecent {
			continue
		}
		isReported[key+began] = true
		failure := parseFailure(e)
		if failure == nil || slices.ContainsFunc(failedAt[key], func(at int64) bool { return e.at-age-sameEventMS <= at && at <= e.at+sameEventMS }) {
			continue
		}
		if b.newest != nil {
			b.describeResource(failure)
		}
		r := &history.Record{ID: fmt.Sprint("dc", i), At: e.at, Kind: history.Action, Node: node, Result: failure, Text: failure.Summary(node)}
		b.results = append(b.results, &result{Record: r, isLogged: true, reportedBy: e.host})
	}
}

// ageOf returns how long before a log entry an action has begun. began is a time in the zone of the entry's host.
func ageOf(e LogEntry, began string) (ms int64, isRecent bool) {
	at, err := time.ParseInLocation("Jan 2 15:04:05 2006", strings.Join(strings.Fields(began), " "), e.written.Location())
	logged := e.written
	if logged.Year() == 0 {
		at = at.AddDate(-at.Year(), 0, 0)
		if logged.Month() < at.Month() {
			logged = logged.AddDate(1, 0, 0)
		}
	}
	ms = logged.Sub(at).Milliseconds()
	return ms, err == nil && ms >= -sameEventMS && ms <= maxMonitorMS
}

// parseFailure returns the result in an entry of the kind logFailure, or nil. The scheduler logs a timeout as "error".
func parseFailure(e LogEntry) *history.Result {
	r := parseResult(LogEntry{groups: []string{e.groups[2], e.groups[3], e.groups[4], e.groups[0]}})
	if r == nil || r.OK {
		return nil
	}
	switch r.Why = cmp.Or(e.groups[1], r.Why); {
	case strings.Contains(r.Why, "did not complete within"):
		r.Status = int(cib.ExecTimeout)
	case r.Why == "" && r.RC == ophistory.RCError:
		r.Why = "or timed out"
	}
	return r
}

// fenceReasons maps the reasons that the scheduler logs for a fencing to causes.
var fenceReasons = map[string]cause.Kind{
	"peer is no longer part of the cluster":     cause.NodeLost,
	"peer has not been seen by the cluster":     cause.NodeUnseen,
	"peer process is no longer available":       cause.NotJoined,
	"peer failed Pacemaker membership criteria": cause.NotJoined,
	"termination was requested":                 cause.Terminated,
	"fencing was requested":                     cause.Terminated,
	"cluster does not have quorum":              cause.NoQuorum,
	"remote connection is unrecoverable":        cause.ConnectionLost,
}

// loggedFenceCause returns the cause that the scheduler has logged for a fencing that was requested at a Unix time in ms, or nil.
func (b *builder) loggedFenceCause(target string, at int64) *cause.Cause {
	for _, e := range slices.Backward(b.logged(logFenceReason, "", at-detectionMS, at+1000)) {
		if e.groups[0] != target {
			continue
		}
		if resource, hasFailed := strings.CutSuffix(e.groups[1], " failed there"); hasFailed {
			return b.failureCause(baseID(resource), target, at)
		}
		if kind := fenceReasons[e.groups[1]]; kind != "" {
			return &cause.Cause{Kind: kind, Node: target}
		}
	}
	return nil
}

// failureCause returns the last failure of a resource on a node up to a Unix time in ms. The failure itself may be missing.
func (b *builder) failureCause(resource, node string, until int64) *cause.Cause {
	var last *result
	for _, r := range b.results {
		isRecent := r.At <= until+1000 && until-r.At <= maxFencingMS
		if baseID(r.Resource) == resource && r.Node == node && r.IsFault() && isRecent && (last == nil || r.At > last.At) {
			last = r
		}
	}
	if last == nil {
		return &cause.Cause{Kind: cause.OperationFailed, Node: node, Resource: resource, Operation: "last action"}
	}
	return last.asCause()
}

func (r *result) asCause() *cause.Cause {
	return &cause.Cause{Kind: cause.OperationFailed, Node: r.Node, Resource: r.Resource, Operation: r.Operation,
		TimedOut: cib.ExecStatus(r.Status) == cib.ExecTimeout, Event: r.ID}
}
