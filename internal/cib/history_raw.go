package cib

import (
	"slices"
	"strconv"
	"strings"
)

// RawEntry holds the attributes of an lrm_rsc_op element as they are written. A missing attribute is empty. Use it to
// compare or display the recorded text. HistoryEntry has the parsed numbers and Pacemaker's defaults.
type RawEntry struct {
	ID, Task, Key, Node          string // as in HistoryEntry
	TransitionKey, Magic         string // Magic is transition-magic: the result, followed by the transition key
	CallID, IntervalMS           string
	ExitStatus, ExecStatus       string
	ExitReason                   Optional
	LastChange                   string
	ExecTimeMS, QueueTimeMS      string
	Digest, RestartDigest        string // digests of all parameters and of the non-reloadable ones
	MigrateSource, MigrateTarget string // node names; set only for migrate_to and migrate_from
}

// ReadRawEntry returns the attributes of an lrm_rsc_op element. It does not allocate.
func ReadRawEntry(e *Element) RawEntry {
	var r RawEntry
	for _, a := range slices.Backward(e.Attr) { // the first attribute with a name wins, as in Value
		r.read(a.Key, a.Value)
	}
	return r
}

func (r *RawEntry) read(name, text string) {
	switch name {
	case "id":
		r.ID = text
	case "operation":
		r.Task = text
	case "operation_key":
		r.Key = text
	case "on_node":
		r.Node = text
	case "transition-key":
		r.TransitionKey = text
	case "transition-magic":
		r.Magic = text
	case "call-id":
		r.CallID = text
	case "interval":
		r.IntervalMS = text
	case "rc-code":
		r.ExitStatus = text
	case "op-status":
		r.ExecStatus = text
	case "exit-reason":
		r.ExitReason = Optional{text, true}
	case "last-rc-change":
		r.LastChange = text
	case "exec-time":
		r.ExecTimeMS = text
	case "queue-time":
		r.QueueTimeMS = text
	case "op-digest":
		r.Digest = text
	case "op-restart-digest":
		r.RestartDigest = text
	case "migrate_source":
		r.MigrateSource = text
	case "migrate_target":
		r.MigrateTarget = text
	}
}

// Pending reports whether the operation has begun but has no result yet.
func (r *RawEntry) Pending() bool { return r.ExecStatus == "-1" }

// Completed reports whether the agent ran to completion, regardless of its exit code.
func (r *RawEntry) Completed() bool { return r.ExecStatus == "0" }

// Probe reports whether the operation is a probe. Unlike HistoryEntry.Probe, it requires a recorded interval.
func (r *RawEntry) Probe() bool { return r.Task == "monitor" && r.IntervalMS == "0" }

// NotInstalled reports whether the agent is missing (status 7), or has completed with "not installed" (exit code 5).
func (r *RawEntry) NotInstalled() bool {
	return r.ExecStatus == "7" || r.Completed() && r.ExitStatus == "5"
}

// ExitedActive reports whether the exit code is 0 (success) or 8 (running in the promoted role).
func (r *RawEntry) ExitedActive() bool { return r.ExitStatus == "0" || r.ExitStatus == "8" }

// AsExpected reports whether the operation completed with the exit code that its transition expected.
func (r *RawEntry) AsExpected() bool {
	key, ok := ParseTransitionKey(r.TransitionKey)
	return ok && r.Completed() && r.ExitStatus == strconv.Itoa(key.TargetRC)
}

// IsLast reports whether this is the "_last_0" entry, which holds the most recent non-recurring operation.
func (r *RawEntry) IsLast() bool { return strings.HasSuffix(r.ID, "_last_0") }

// FindEntry returns the lrm_rsc_op element with the given ID in the history of a resource on a node, or nil. node is
// the node ID.
func FindEntry(doc *Document, node, rsc, id string) *Element {
	for _, state := range NodeStates(doc) {
		if ID(state) != node {
			continue
		}
		for _, history := range Histories(state) {
			if ID(history) != rsc {
				continue
			}
			for op := range history.SelectElementsSeq("lrm_rsc_op") {
				if ID(op) == id {
					return op
				}
			}
		}
	}
	return nil
}

// HasShutdownLock reports whether a resource history has a shutdown-lock attribute, even one that was reset to 0.
func HasShutdownLock(history *Element) bool { return OptionalAttr(history, "shutdown-lock").Present }
