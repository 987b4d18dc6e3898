package fence

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
)

// Final states of a fencing, with the names that Pacemaker uses.
const (
	Success = "success"
	Failed  = "failed"
)

// maxRecords is the maximum number of records in the CIB. Older ones are dropped. Pacemaker also keeps 500.
const maxRecords = 500

// Leave is the action in the record of a node that left cleanly. Such records appear in the ledger, but not in the
// fencing history.
const Leave = "leave"

// Record describes a completed fencing. It is stored in the status section of the CIB, which distributes it to all
// members, and in each node's ledger, which survives a cluster restart. Each record contains the hash of its
// predecessor.
type Record struct {
	ID          string `json:"id"`
	Target      string `json:"target"`
	Action      string `json:"action"`             // Reboot, Off, On or Leave
	State       string `json:"state"`              // Success or Failed
	Origin      string `json:"origin,omitempty"`   // node that requested the fencing
	Client      string `json:"client,omitempty"`   // client that requested the fencing
	Delegate    string `json:"delegate,omitempty"` // node that ran the device
	Device      string `json:"device,omitempty"`   // comma-separated device IDs
	Proof       string `json:"proof,omitempty"`    // evidence for a success
	Reason      string `json:"reason,omitempty"`   // cause of a failure
	CompletedMS int64  `json:"completed_ms"`       // ms since 1970
	Prev        string `json:"prev,omitempty"`
	Hash        string `json:"hash"`
	// Fabric is true if one of the devices provided unfencing at the time. A failed unfencing has it only if a device
	// reported the target as cut off. The hash does not cover this field, so that earlier releases can verify the record.
	Fabric bool `json:"fabric,omitempty"`
	// Position is the place of an unfenced cluster node in the node list, starting at 1. The hash does not cover this field.
	Position int `json:"position,omitempty"`
	// Keys says how fence_scsi has derived the keys of an unfenced node; see UnfencedKeys. It is not hashed either.
	Keys string `json:"keys,omitempty"`
	// Digest identifies the devices of an unfencing and their parameters, except the private ones. It is not hashed either.
	Digest string `json:"digest,omitempty"`
	// Cause is the reason for the fencing. It is nil in the records of earlier releases, and is not hashed either.
	Cause *cause.Cause `json:"cause,omitempty"`
	// Archived is true if the record is from an earlier run of the cluster or was removed by a history cleanup. It is
	// then in the ledger, but not in the history. The hash does not cover this field.
	Archived bool `json:"-"`
}

type recordField struct {
	name  string
	value *string
}

// fields returns the XML attributes of the record in the order in which they are hashed.
func (r *Record) fields() []recordField {
	return []recordField{{"id", &r.ID}, {"target", &r.Target}, {"action", &r.Action}, {"state", &r.State}, {"origin", &r.Origin},
		{"client", &r.Client}, {"delegate", &r.Delegate}, {"device", &r.Device}, {"proof", &r.Proof}, {"exit-reason", &r.Reason},
		{"prev", &r.Prev}}
}

func (r Record) sum() string {
	h := sha256.New()
	for _, f := range r.fields() {
		fmt.Fprintf(h, "%s=%q\n", f.name, *f.value)
	}
	fmt.Fprintf(h, "completed=%d\n", r.CompletedMS)
	return hex.EncodeToString(h.Sum(nil))
}

// HistoryTag is the element of the status section that holds the records.
const HistoryTag = "fence_history"

const (
	historyID = "fence-history"
	eventTag  = "fence_event"
)

// History returns the records that Pacemaker's fencing history would show, oldest first.
func History(doc *cib.Document) []Record {
	return slices.DeleteFunc(Records(doc), func(r Record) bool { return r.Archived || r.Action == Leave })
}

// Count returns the number of records in the CIB and the ID of the last one. It is a cheap way to detect new records.
func Count(doc *cib.Document) (int, string) {
	n, last := 0, ""
	if status := doc.Find("status"); status != nil {
		for _, h := range status.SelectElements(HistoryTag) {
			if events := h.SelectElements(eventTag); len(events) > 0 {
				n, last = n+len(events), events[len(events)-1].SelectAttrValue("id", "")
			}
		}
	}
	return n, last
}

// Records returns all records in the CIB, oldest first.
func Records(doc *cib.Document) []Record {
	status := doc.Find("status")
	if status == nil {
		return nil
	}
	var list []Record
	for _, h := range status.SelectElements(HistoryTag) {
		for _, e := range h.SelectElements(eventTag) {
			var r Record
			for _, f := range r.fields() {
				*f.value = e.SelectAttrValue(f.name, "")
			}
			r.Hash, r.Archived = e.SelectAttrValue("hash", ""), e.SelectAttrValue("past", "") != ""
			r.Fabric = e.SelectAttrValue("fabric", "") != ""
			r.Position, _ = strconv.Atoi(e.SelectAttrValue("position", ""))
			r.Keys = e.SelectAttrValue("keys", "")
			r.Digest, r.Cause = e.SelectAttrValue("digest", ""), cause.Decode(e.SelectAttrValue("cause", ""))
			r.CompletedMS, _ = strconv.ParseInt(e.SelectAttrValue("completed", ""), 10, 64)
			list = append(list, r)
		}
	}
	sortRecords(list)
	return list
}

// replaceDigest changes one device's entry in Record.Digest, in the records of a target.
func replaceDigest(doc *cib.Document, target, from, to string) {
	for _, e := range doc.Root().FindElements("./status/" + HistoryTag + "/" + eventTag) {
		if digest := "," + cib.Value(e, "digest"); cib.Value(e, "target") == target && strings.Contains(digest, ","+from) {
			e.CreateAttr("digest", strings.Replace(digest, ","+from, ","+to, 1)[1:])
		}
	}
}

// Chain returns r linked to the record whose hash is prev, with its own hash computed.
func Chain(r Record, prev string) Record {
	r.Reason, r.Prev = cib.OneLine(r.Reason), prev
	r.Hash = r.sum()
	return r
}

// LastHash returns the hash of the last record, which is the Prev of the next one. It returns "" for an empty list.
func LastHash(list []Record) string {
	if len(list) > 0 {
		return list[len(list)-1].Hash
	}
	return ""
}

// Append returns the operations that add a chained record to the CIB and, if the CIB is full, drop the oldest one.
func Append(doc *cib.Document, r Record) []cib.Op {
	ops := []cib.Op{add(r)}
	if list := Records(doc); len(list) >= maxRecords {
		ops = append(ops, drop(list[0]))
	}
	return ops
}

func drop(r Record) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: "/cib/status/" + HistoryTag + "/" + eventTag + "[@id='" + r.ID + "']"}
}

// WithRecords returns a copy of doc that also has the given records, which may be pending. It is for showing the history of another
// fencer, so the records are not chained.
func WithRecords(doc *cib.Document, records []Record) *cib.Document {
	doc = doc.Copy()
	status := doc.Find("status")
	if status == nil || len(records) == 0 {
		return doc
	}
	history := cib.NewElement(HistoryTag, "id", historyID)
	for _, r := range records {
		e := r.element()
		if r.State == StatePending {
			e.Tag = pendingTag
		}
		history.AddChild(e)
	}
	status.AddChild(history)
	return doc
}

// FailureText returns the reason of a failed fencing for use in a sentence. Pacemaker records none if an agent fails.
func (r Record) FailureText() string { return cmp.Or(r.Reason, "no reason was recorded") }

func add(r Record) cib.Op { return modify(r.element()) }

func (r Record) element() *cib.Element {
	e := cib.NewElement(eventTag)
	for _, f := range r.fields() {
		e.CreateAttr(f.name, *f.value)
	}
	e.CreateAttr("completed", strconv.FormatInt(r.CompletedMS, 10))
	e.CreateAttr("hash", r.Hash)
	if r.Fabric {
		e.CreateAttr("fabric", "true")
	}
	if r.Position > 0 {
		e.CreateAttr("position", strconv.Itoa(r.Position))
	}
	if r.Keys != "" {
		e.CreateAttr("keys", r.Keys)
	}
	if r.Digest != "" {
		e.CreateAttr("digest", r.Digest)
	}
	if r.Archived {
		e.CreateAttr("past", "true")
	}
	return withCause(e, r)
}

func withCause(e *cib.Element, r Record) *cib.Element {
	if r.Cause != nil {
		e.CreateAttr("cause", r.Cause.Encode())
	}
	return e
}

func modify(event *cib.Element) cib.Op {
	history := cib.NewElement(HistoryTag, "id", historyID)
	history.AddChild(event)
	status := cib.NewElement("status")
	status.AddChild(history)
	return cib.Op{Kind: cib.Modify, XML: string(cib.Print(status))}
}

// Forget returns the operations that remove the records of target from the history, or all records if target is "". The
// records stay in the ledger.
func Forget(doc *cib.Document, target string) []cib.Op {
	var ops []cib.Op
	for _, r := range History(doc) {
		if target == "" || strings.EqualFold(r.Target, target) {
			ops = append(ops, modify(cib.NewElement(eventTag, "id", r.ID, "past", "true")))
		}
	}
	return ops
}

// StatePending is the state of a fencing in progress. It appears in the history but not in the ledger, because nothing
// has been proven yet.
const StatePending = "pending"

// pendingTag is the CIB element for a fencing in progress.
const pendingTag = "fence_pending"

// MarkPending returns the operation that records a fencing as in progress.
func MarkPending(r Record) cib.Op {
	return modify(withCause(cib.NewElement(pendingTag, "id", "pending-"+r.ID, "target", r.Target, "action", r.Action, "origin", r.Origin,
		"client", r.Client), r))
}

// ClearPending returns the operations that remove all pending entries for the record's target.
func ClearPending(doc *cib.Document, r Record) []cib.Op {
	ids := []string{"pending-" + r.ID}
	for _, p := range Pending(doc) {
		if id := "pending-" + p.ID; p.Target == r.Target && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	var ops []cib.Op
	for _, id := range ids {
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: "/cib/status/" + HistoryTag + "/" + pendingTag + "[@id='" + id + "']"})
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
		at := func(name string) string { return e.SelectAttrValue(name, "") }
		list = append(list, Record{ID: strings.TrimPrefix(at("id"), "pending-"), Target: at("target"), Action: at("action"), State: StatePending,
			Origin: at("origin"), Client: at("client"), Cause: cause.Decode(at("cause"))})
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

// An attempt is the latest automatic fencing of a cluster node, noted in the CIB when it begins. The DC that records the
// node's return may be another one than the DC that began the fencing. An attempt is valid only while the CIB has the
// same membership of the node.
const attemptTag = "fence_attempt"

// MarkAttempt returns the operation that notes r as the attempt on the given membership of a node. r.CompletedMS is the
// time at which the fencing begins.
func MarkAttempt(nodeID, membershipID string, r Record) cib.Op {
	return modify(cib.NewElement(attemptTag, "id", "attempt-"+nodeID, "membership", membershipID, "record", r.ID, "target", r.Target,
		"action", r.Action, "origin", r.Origin, "client", r.Client, "began", strconv.FormatInt(r.CompletedMS, 10)))
}

// ForgetAttempt returns the operation that removes the attempt with the given record ID.
func ForgetAttempt(id string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: "/cib/status/" + HistoryTag + "/" + attemptTag + "[@record='" + id + "']"}
}

// AttemptOn returns the record that was passed to MarkAttempt for the given membership of a node.
func AttemptOn(doc *cib.Document, nodeID, membershipID string) (Record, bool) {
	status := doc.Find("status")
	if status == nil {
		return Record{}, false
	}
	for history := range status.SelectElementsSeq(HistoryTag) {
		for e := range history.SelectElementsSeq(attemptTag) {
			at := func(name string) string { return e.SelectAttrValue(name, "") }
			if at("id") == "attempt-"+nodeID && at("membership") == membershipID {
				began, _ := strconv.ParseInt(at("began"), 10, 64)
				return Record{ID: at("record"), Target: at("target"), Action: at("action"), Origin: at("origin"), Client: at("client"),
					CompletedMS: began}, true
			}
		}
	}
	return Record{}, false
}
