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
	// reported the target as cut off. The hash does not cover this field, so that earlier releases can verify the
	// record.
	Fabric bool `json:"fabric,omitempty"`
	// Position is the place of an unfenced cluster node in the node list, starting at 1. The hash does not cover this
	// field.
	Position int `json:"position,omitempty"`
	// Keys says how fence_scsi has derived the keys of an unfenced node; see UnfencedKeys. It is not hashed either.
	Keys string `json:"keys,omitempty"`
	// Digest identifies the devices of an unfencing and their parameters, except the private ones. It is not hashed
	// either.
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
	return []recordField{
		{"id", &r.ID},
		{"target", &r.Target},
		{"action", &r.Action},
		{"state", &r.State},
		{"origin", &r.Origin},
		{"client", &r.Client},
		{"delegate", &r.Delegate},
		{"device", &r.Device},
		{"proof", &r.Proof},
		{"exit-reason", &r.Reason},
		{"prev", &r.Prev},
	}
}

// computeHash returns the value for Hash. Stored ledgers depend on it, so it must not change.
func (r Record) computeHash() string {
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
func Count(doc *cib.Document) (count int, lastID string) {
	status := doc.Find("status")
	if status == nil {
		return 0, ""
	}
	for _, history := range status.SelectElements(HistoryTag) {
		if events := history.SelectElements(eventTag); len(events) > 0 {
			count += len(events)
			lastID = events[len(events)-1].SelectAttrValue("id", "")
		}
	}
	return count, lastID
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
			list = append(list, parseRecord(e))
		}
	}
	sortRecords(list)
	return list
}

// parseRecord is the inverse of Record.element. A number that is missing or invalid becomes 0.
func parseRecord(e *cib.Element) Record {
	attr := func(name string) string { return e.SelectAttrValue(name, "") }
	r := Record{
		Hash:     attr("hash"),
		Fabric:   attr("fabric") != "",
		Keys:     attr("keys"),
		Digest:   attr("digest"),
		Cause:    cause.Decode(attr("cause")),
		Archived: attr("past") != "",
	}
	for _, f := range r.fields() {
		*f.value = attr(f.name)
	}
	r.Position, _ = strconv.Atoi(attr("position"))
	r.CompletedMS, _ = strconv.ParseInt(attr("completed"), 10, 64)
	return r
}

// replaceDigest changes one device's entry in Record.Digest, in the records of a target.
func replaceDigest(doc *cib.Document, target, from, to string) {
	for _, e := range doc.Root().FindElements("./status/" + HistoryTag + "/" + eventTag) {
		digest := "," + cib.Value(e, "digest") // the comma makes the first entry begin like the others
		if cib.Value(e, "target") == target && strings.Contains(digest, ","+from) {
			e.CreateAttr("digest", strings.Replace(digest, ","+from, ","+to, 1)[1:])
		}
	}
}

// Chain returns r linked to the record whose hash is prev, with its own hash computed. The link lets Verify detect a
// record that was changed or removed.
func Chain(r Record, prev string) Record {
	r.Reason = cib.OneLine(r.Reason)
	r.Prev = prev
	r.Hash = r.computeHash()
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
	ops := []cib.Op{addRecordOp(r)}
	if list := Records(doc); len(list) >= maxRecords {
		ops = append(ops, dropRecordOp(list[0]))
	}
	return ops
}

func dropRecordOp(r Record) cib.Op { return deleteFromHistoryOp(eventTag, "id", r.ID) }

// deleteFromHistoryOp returns the operation that deletes the children of HistoryTag that have an attribute value.
func deleteFromHistoryOp(tag, attr, value string) cib.Op {
	return cib.Op{Kind: cib.Delete, Path: "/cib/status/" + HistoryTag + "/" + tag + "[@" + attr + "='" + value + "']"}
}

// WithRecords returns a copy of doc that also has the given records, which may be pending. It is for showing the
// history of another fencer, so the records are not chained.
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

func addRecordOp(r Record) cib.Op { return mergeIntoHistoryOp(r.element()) }

// element returns the record as a child of HistoryTag.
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

// mergeIntoHistoryOp returns the operation that adds a child to HistoryTag, or updates the child with the same ID.
func mergeIntoHistoryOp(event *cib.Element) cib.Op {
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
			ops = append(ops, mergeIntoHistoryOp(cib.NewElement(eventTag, "id", r.ID, "past", "true")))
		}
	}
	return ops
}
