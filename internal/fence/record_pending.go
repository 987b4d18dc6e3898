package fence

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
)

// StatePending is the state of a fencing in progress. It appears in the history but not in the ledger, because nothing
// has been proven yet.
const StatePending = "pending"

// pendingTag is the CIB element for a fencing in progress.
const pendingTag = "fence_pending"

// MarkPending returns the operation that records a fencing as in progress.
func MarkPending(r Record) cib.Op {
	e := cib.NewElement(pendingTag, "id", "pending-"+r.ID, "target", r.Target, "action", r.Action,
		"origin", r.Origin, "client", r.Client)
	return mergeIntoHistoryOp(withCause(e, r))
}

// ClearPending returns the operations that remove all pending entries for the record's target.
func ClearPending(doc *cib.Document, r Record) []cib.Op {
	ids := []string{"pending-" + r.ID} // doc may not have this entry yet
	for _, p := range Pending(doc) {
		if id := "pending-" + p.ID; p.Target == r.Target && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	var ops []cib.Op
	for _, id := range ids {
		ops = append(ops, deleteFromHistoryOp(pendingTag, "id", id))
	}
	return ops
}

// Pending returns the fencing operations in progress.
func Pending(doc *cib.Document) []Record {
	status := doc.Find("status")
	if status == nil {
		return nil
	}
	var list []Record
	for _, e := range status.FindElements(HistoryTag + "/" + pendingTag) {
		attr := func(name string) string { return e.SelectAttrValue(name, "") }
		list = append(list, Record{
			ID:     strings.TrimPrefix(attr("id"), "pending-"),
			Target: attr("target"),
			Action: attr("action"),
			State:  StatePending,
			Origin: attr("origin"),
			Client: attr("client"),
			Cause:  cause.Decode(attr("cause")),
		})
	}
	return list
}

// PendingCause returns the cause of a target's fencing in progress, or nil.
func PendingCause(doc *cib.Document, target string) *cause.Cause {
	for _, r := range Pending(doc) {
		if r.Target == target && r.Cause != nil {
			return r.Cause
		}
	}
	return nil
}

// An attempt is the latest automatic fencing of a cluster node, noted in the CIB when it begins. The DC that records
// the node's return may be another one than the DC that began the fencing. An attempt is valid only while the CIB has
// the same membership of the node.
const attemptTag = "fence_attempt"

// MarkAttempt returns the operation that notes r as the attempt on the given membership of a node. r.CompletedMS is the
// time at which the fencing begins.
func MarkAttempt(nodeID, membershipID string, r Record) cib.Op {
	return mergeIntoHistoryOp(cib.NewElement(attemptTag, "id", "attempt-"+nodeID, "membership", membershipID,
		"record", r.ID, "target", r.Target, "action", r.Action, "origin", r.Origin, "client", r.Client,
		"began", strconv.FormatInt(r.CompletedMS, 10)))
}

// ForgetAttempt returns the operation that removes the attempt with the given record ID.
func ForgetAttempt(id string) cib.Op {
	return deleteFromHistoryOp(attemptTag, "record", id)
}

// AttemptOn returns the record that was passed to MarkAttempt for the given membership of a node.
func AttemptOn(doc *cib.Document, nodeID, membershipID string) (Record, bool) {
	status := doc.Find("status")
	if status == nil {
		return Record{}, false
	}
	for history := range status.SelectElementsSeq(HistoryTag) {
		for e := range history.SelectElementsSeq(attemptTag) {
			attr := func(name string) string { return e.SelectAttrValue(name, "") }
			if attr("id") == "attempt-"+nodeID && attr("membership") == membershipID {
				began, _ := strconv.ParseInt(attr("began"), 10, 64)
				return Record{
					ID:          attr("record"),
					Target:      attr("target"),
					Action:      attr("action"),
					Origin:      attr("origin"),
					Client:      attr("client"),
					CompletedMS: began,
				}, true
			}
		}
	}
	return Record{}, false
}
