package fence

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
)

// IsAutomatic reports whether the cluster or its lock manager requested the fencing, and not an administrator.
func (r Record) IsAutomatic() bool {
	program, _, _ := strings.Cut(r.Client, ".") // remove the process ID
	return program == "pacemaker-controld" || program == "dlm_stonith"
}

// IsCompletedFencing reports whether the record proves that its target was powered off, rebooted or cut off. It is
// false for a failed attempt, an unfencing and a clean leave.
func (r Record) IsCompletedFencing() bool {
	return r.State == Success && (r.Action == Off || r.Action == Reboot)
}

// unprovenReason is the Reason of the record of an unproven reset. It is stored in the ledger and identifies such a
// record, so it must not change. A new field or state would break the verification or the output of earlier releases.
const unprovenReason = "the node restarted before its fencing was proven"

// isReset reports whether the record counts as a reset of its target. That is not a proof.
func (r Record) isReset() bool {
	isUnprovenReset := r.State == Failed && r.Reason == unprovenReason
	return r.IsCompletedFencing() || isUnprovenReset
}

// CountRepeated returns the number of automatic resets of a node, proven or not, within the period that ends with its
// latest reset. It returns 0 if an administrator requested that latest reset. unstored holds newer records than doc.
// The brake for fencing loops uses the count. An administrator's reset is deliberate, so it is not a sign of a loop.
func CountRepeated(doc *cib.Document, node string, period time.Duration, unstored ...Record) (count int) {
	resets := slices.DeleteFunc(append(Records(doc), unstored...), func(r Record) bool {
		return !r.isReset() || !strings.EqualFold(r.Target, node)
	})
	if len(resets) == 0 {
		return 0
	}
	latest := resets[len(resets)-1]
	if !latest.IsAutomatic() {
		return 0
	}
	for _, r := range resets {
		if r.IsAutomatic() && latest.CompletedMS-r.CompletedMS <= period.Milliseconds() {
			count++
		}
	}
	return count
}

// MayLackOlder reports whether older records may have been dropped from list, which is a result of Records.
func MayLackOlder(list []Record) bool { return len(list) >= maxRecords }

// UnprovenReset returns the ledger record for an attempt whose target has returned with a new daemon before a proof was
// stored. The record stays out of the history, which has the attempt's own result. UnprovenReset returns false if that
// result is a success, which counts as a reset already.
func UnprovenReset(doc *cib.Document, attempt Record, now time.Time) (Record, bool) {
	provesAttempt := func(r Record) bool {
		return r.Target == attempt.Target && r.IsCompletedFencing() && r.CompletedMS >= attempt.CompletedMS
	}
	if slices.ContainsFunc(Records(doc), provesAttempt) {
		return Record{}, false
	}
	r := attempt
	r.ID += "-reset"
	r.State = Failed
	r.Reason = unprovenReason
	r.CompletedMS = now.UnixMilli()
	r.Archived = true
	return r, true
}

// BrakedStartDelay returns how long a node with SBD waits after its boot, so that a reset that has just happened is
// proven before the node rejoins. It returns 0 unless the node is braked. selfFencing is msgwait-timeout, or the
// minimum wait for the node's watchdog. now is in seconds since 1970.
//
// One tolerance passes until the node is lost, and one until its lease has ended. The third is a margin.
func BrakedStartDelay(
	doc *cib.Document, nodeID string, selfFencing, tolerance time.Duration, now int64,
) time.Duration {
	isBraked := func(e *cib.Element) bool { return cib.ID(e) == nodeID && fencingstandby.Stored(e).Engaged() }
	if !slices.ContainsFunc(cib.Nodes(doc), isBraked) {
		return 0
	}
	return max(selfFencing, Timeouts{}.WithCIB(doc, now).WatchdogWait) + 3*tolerance
}
