package history

import (
	"encoding/json"

	"gpcs/internal/cib/cause"
)

// Kind is the type of a record.
type Kind string

// The kinds of records.
const (
	Change      Kind = "change"      // a configuration change
	View        Kind = "view"        // a membership change
	Transition  Kind = "transition"  // the actions that the scheduler decided on
	Action      Kind = "action"      // the result of an agent action
	Fencing     Kind = "fencing"     // a node was fenced or left cleanly
	Command     Kind = "command"     // a user command that acts outside the CIB configuration
	Silence     Kind = "silence"     // members were silent for less than the tolerance
	Tolerated   Kind = "tolerated"   // a monitor failed, but fewer times in a row than its failure-threshold
	Replication Kind = "replication" // a PostgreSQL instance changed its replication state
	Incident    Kind = "incident"    // an incident's state, its acknowledgement, or the delivery of its message
)

// Kinds lists the kinds of events. Records of kind Incident only describe other events.
var Kinds = []Kind{Change, View, Transition, Action, Fencing, Command, Silence, Tolerated, Replication}

// Record is one event. Its JSON form is stored in files and returned by the API, so fields may be added but never
// renamed. Text is human-readable and its wording may change.
//
// In a decoded record, the embedded pointer that corresponds to Kind is never nil.
type Record struct {
	ID string `json:"id"` // see id.go
	At int64  `json:"at"` // Unix ms, according to the DC's clock
	// View is the ID of the view in which the event happened, or empty if that is unknown. Within one view, later
	// records have a higher Order.
	View  string   `json:"view,omitempty"`
	Order int64    `json:"order,omitempty"`
	Kind  Kind     `json:"kind"`
	Node  string   `json:"node,omitempty"`  // the affected node, or the node that received the request
	Cause []string `json:"cause,omitempty"` // IDs of the records that caused this one; may be short IDs
	Text  string   `json:"text"`
	// Version is the CIB version after a change, or the CIB version on which a transition was based.
	Version string `json:"version,omitempty"`

	*Edit     `json:",omitempty"` // for Change and Command
	*Members  `json:",omitempty"` // for View
	*Decision `json:",omitempty"` // for Transition
	*Result   `json:",omitempty"` // for Action and Tolerated
	*Fence    `json:",omitempty"` // for Fencing

	*SilenceDetails     `json:",omitempty"` // for Silence
	*ReplicationDetails `json:",omitempty"` // for Replication

	Incident *IncidentEntry `json:"incident,omitempty"` // for Incident
}

// Edit describes a change or command: who ran it, what it changed, and why.
type Edit struct {
	User    string `json:"user,omitempty"`
	Client  string `json:"client,omitempty"`  // the name of the client program
	Origin  string `json:"origin,omitempty"`  // the node that received the request
	Command string `json:"command,omitempty"` // the command line, with secrets masked
	Reason  string `json:"reason,omitempty"`  // the value of --reason
	// Invocation is the same in all records that one run of a command made. Older releases omit it.
	Invocation string `json:"invocation,omitempty"`
	// Stops and Starts list the nodes that a command takes out of the cluster, or brings into it.
	Stops  []string `json:"stops,omitempty"`
	Starts []string `json:"starts,omitempty"`
	// IsOrderly is true if the nodes in Stops are to leave cleanly. The command then does not explain their loss.
	IsOrderly bool `json:"orderly,omitempty"`
	// Failed is true if a command's action outside the CIB failed. The action may have had some of its effects.
	Failed bool `json:"failed,omitempty"`
	// Undoes lists the IDs, possibly short ones, of the changes that this change reverts. It is
	// empty for a command that is not an undo, and nil if the sender did not supply the field.
	Undoes []string `json:"undoes,omitzero"`
	// Before and After are the digests of the old and the new configuration, as in cib.Base.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	Parts  []Part `json:"diff,omitempty"`
	More   int    `json:"more,omitempty"` // number of differences omitted from Parts because of the size limit
	// Lost is set if the change was discarded because the CIB of other nodes replaced this node's CIB. It is the name
	// of the entry in "pcs cluster lost-changes".
	Lost string `json:"lost,omitempty"`
	// RecoveredAfter is set if the record was derived from the stored CIB after a power loss or a crash. It is the ID of the
	// last change whose record survived. The record covers all changes since that one, and their authors are unknown.
	RecoveredAfter string `json:"recovered_after,omitempty"`
}

// Part is one difference that a change made, with secrets masked.
type Part struct {
	// Path is the path of the element, such as /cib/configuration/resources/primitive[@id='db'].
	Path string `json:"path"`
	// Name is the name of the changed attribute, and Old and New are its values. If Name is empty, Old and New are the
	// XML of the whole element. Old is empty for an addition, and New is empty for a removal.
	Name  string `json:"name,omitempty"`
	Old   string `json:"was,omitempty"`
	New   string `json:"is,omitempty"`
	Moved bool   `json:"moved,omitempty"` // the element was reordered among its siblings
}

// Members describes a view and how it differs from the previous view.
type Members struct {
	DC      string   `json:"dc,omitempty"`
	Members []string `json:"members,omitempty"`
	Joined  []string `json:"came,omitempty"`
	Gone    []string `json:"gone,omitempty"`
	Left    []string `json:"left,omitempty"` // the nodes in Gone that left cleanly
	// Fenced lists the nodes in Gone that were being fenced as members.
	Fenced []string `json:"being_fenced,omitempty"`
	// DuringFencingOf lists the other nodes whose fencing was in progress when a node was lost.
	DuringFencingOf []string `json:"during_fencing_of,omitempty"`
	// IsDrill is true if a drill was injecting a fault on a node in Gone.
	IsDrill bool `json:"drill,omitempty"`
	Quorate bool `json:"quorate"`
	// DeviceVote is set if the members are unchanged, and the view has gained or lost the quorum device's vote.
	DeviceVote VoteChange `json:"device_vote,omitempty"`
	// Previous is the ID of the view that the recording node was in before this one.
	Previous string   `json:"previous,omitempty"`
	Heard    []string `json:"heard,omitempty"`  // the nodes in Gone whose heartbeats still arrived
	Silent   int64    `json:"silent,omitempty"` // ms since a lost node was last heard
}

// VoteChange is a change of the quorum device's vote.
type VoteChange string

// Changes of the quorum device's vote.
const (
	VoteGained VoteChange = "gained"
	VoteLost   VoteChange = "lost"
)

// Decision describes a transition: what the scheduler decided, and how the transition ended.
type Decision struct {
	// Trigger describes the cause of the transition if that cause has no record of its own. An example is "attribute
	// pingd of node node1 became 0".
	Trigger string `json:"trigger,omitempty"`
	// TriggerKind classifies Trigger for programs. TriggerNode is set for TriggerShutdown and TriggerNodeState.
	TriggerKind TriggerKind `json:"trigger_kind,omitempty"`
	TriggerNode string      `json:"trigger_node,omitempty"`

	Moves []Move `json:"decisions,omitempty"`
	Ended int64  `json:"ended,omitempty"` // Unix ms; 0 if in progress or if the DC was lost
	// Complete is true if all actions were executed. It is false if the transition was aborted or an action failed.
	Complete bool `json:"complete,omitempty"`
}

// TriggerKind classifies the cause of a transition, for causes that are not recorded as separate events.
type TriggerKind string

// The kinds of triggers.
const (
	TriggerElection TriggerKind = "election" // the node became the DC
	TriggerFailure  TriggerKind = "failure"  // a fail count or a last-failure time changed
	TriggerShutdown TriggerKind = "shutdown" // a node requested its shutdown
	TriggerOther    TriggerKind = "other"

	TriggerNodeState      TriggerKind = "node-state"      // the status of a node was reset, as after it joined or was fenced
	TriggerPromotionScore TriggerKind = "promotion-score" // an agent changed a promotion score
)

// Move is the scheduler's decision for one resource or node.
type Move struct {
	Resource string `json:"resource"`
	Change   string `json:"change"` // start, stop, move, restart, recover, promote, demote, ...
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	Why      string `json:"why,omitempty"`
	// Because is the scheduler's reason. It is nil for a plain start, and in the records of earlier releases.
	Because *cause.Cause `json:"because,omitempty"`
	// PlannedIn is the ID of an earlier transition that made this decision first, but was aborted.
	PlannedIn string `json:"planned_in,omitempty"`
}

// Result is the result of an agent action.
type Result struct {
	Resource  string `json:"resource,omitempty"`
	Via       string `json:"via,omitempty"`    // the member that held the connection, if the agent ran on a remote node
	Fences    bool   `json:"fences,omitempty"` // the resource is a fence device
	Operation string `json:"operation,omitempty"`
	Interval  int64  `json:"interval,omitempty"` // ms
	OK        bool   `json:"ok"`                 // whether the result is the one that the cluster expected
	RC        int    `json:"rc"`
	Status    int    `json:"op-status"`
	Why       string `json:"exit-reason,omitempty"`
	Queued    int64  `json:"queued,omitempty"` // ms
	ExecMS    int64  `json:"took,omitempty"`   // ms
	// Output holds the last lines that the agent printed or the service logged during a failure, with secrets masked.
	Output []string `json:"output,omitempty"`
	// Vanished is true for a probe that has not found a resource which was running before its node rejoined.
	Vanished bool `json:"vanished,omitempty"`
	// Released is true for the stop that records the release of a resource by a lost node, at the end of its lease.
	Released bool `json:"released,omitempty"`
	// FollowsGap is true in a partial history if earlier actions of the resource on other nodes may be missing.
	FollowsGap bool `json:"-"`
	// Disconnected is true for the stop that records the loss of a connection to a remote or guest node, if the connection
	// was unmanaged or the node was in maintenance. The cluster records no failure in that case.
	Disconnected bool `json:"disconnected,omitempty"`
	// Failures is the number of failures that a record of kind Tolerated sums up. The other fields describe the last.
	Failures int `json:"failures,omitempty"`
}

// Fence describes a fencing action. See fence.Record.
type Fence struct {
	Target    string `json:"target,omitempty"`
	Act       string `json:"action,omitempty"` // reboot, off, on, or leave if the target left cleanly
	Device    string `json:"device,omitempty"`
	Delegate  string `json:"delegate,omitempty"`
	Requester string `json:"asked,omitempty"` // the program that requested the fencing
	State     string `json:"state,omitempty"`
	Proof     string `json:"proof,omitempty"`
	Failure   string `json:"failure,omitempty"`
	// Because is nil for an unfencing, and in the records of earlier releases.
	Because *cause.Cause `json:"because,omitempty"`
}

// SilenceDetails describes outages that the cluster has tolerated. Record.Node is the member that observed them.
type SilenceDetails struct {
	SilentNodes []string `json:"silent_nodes,omitempty"`
	SilentMS    int64    `json:"silent_ms,omitempty"` // the longest silence
	ToleranceMS int64    `json:"tolerance_ms,omitempty"`
	Outages     int      `json:"outages,omitempty"`
}

// UnmarshalJSON decodes a record. It ignores fields that later releases have added.
func (r *Record) UnmarshalJSON(data []byte) error {
	type plain Record
	if err := json.Unmarshal(data, (*plain)(r)); err != nil {
		return err
	}
	r.ensureDetails()
	return nil
}

// ensureDetails allocates the embedded struct for the record's kind if it is missing.
func (r *Record) ensureDetails() {
	switch r.Kind {
	case Change, Command:
		r.Edit = filled(r.Edit)
	case View:
		r.Members = filled(r.Members)
	case Transition:
		r.Decision = filled(r.Decision)
		r.classifyLegacyTrigger()
	case Action, Tolerated:
		r.Result = filled(r.Result)
	case Fencing:
		r.Fence = filled(r.Fence)
	case Silence:
		r.SilenceDetails = filled(r.SilenceDetails)
	case Replication:
		r.ReplicationDetails = filled(r.ReplicationDetails)
	}
}

func filled[T any](part *T) *T {
	if part == nil {
		return new(T)
	}
	return part
}

// Gap is a period in which records were lost.
type Gap struct {
	From int64  `json:"from"` // Unix ms
	To   int64  `json:"to"`
	Lost int    `json:"lost"` // number of lost records; 0 if unknown
	Why  string `json:"why,omitempty"`
}
