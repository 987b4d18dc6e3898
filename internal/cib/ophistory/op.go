package ophistory

import (
	"cmp"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
)

// Operation names that the executor or the history treats specially.
const (
	Start           = "start"
	Stop            = "stop"
	Monitor         = "monitor"
	Promote         = "promote"
	Demote          = "demote"
	Notify          = "notify"
	MigrateTo       = "migrate_to"
	MigrateFrom     = "migrate_from"
	Reload          = "reload"
	ReloadAgent     = "reload-agent"
	Cancel          = "cancel"   // cancel the recurring operation named in the attributes
	Delete          = "delete"   // delete the resource's history
	ReportedFailure = "asyncmon" // externally reported failure, as from crm_resource --fail
)

// Op is one operation to run on one node. The DC sends it to the executor, which returns it as part of the Result.
type Op struct {
	Rsc           graph.Resource
	Node          string // target remote node; empty for the local node
	Operation     string
	IntervalMS    int64
	TimeoutMS     int64        // 0: the executor's default
	StartDelayMS  int64        // delay before the first run
	Attrs         []value.Attr // parameters under their own names, meta-attributes as CRM_meta_NAME
	TransitionKey string       // ACTION:TRANSITION:EXPECTED-RC:UUID, assigned by the DC
	// ShutdownLock is set on the stop of a resource that is locked to its node by shutdown-lock. It is the Unix time at
	// which the node's shutdown began.
	ShutdownLock string
	// ReportsEveryRun is true if a recurring operation reports each result, and not only a change.
	ReportsEveryRun bool `json:",omitempty"`
}

// FromAction returns the operation for a transition graph action. For a cancel action, the interval and CancelTarget
// identify the operation to cancel.
func FromAction(a *graph.Action, transitionKey string) Op {
	op := Op{Operation: a.Operation, Attrs: a.Attrs, TransitionKey: transitionKey, ShutdownLock: a.ShutdownLock}
	if a.Rsc != nil {
		op.Rsc = *a.Rsc
	}
	if a.Router != "" {
		op.Node = a.NodeID
	}
	op.IntervalMS = parseNonNegative(a.Attr("CRM_meta_interval"))
	op.TimeoutMS = parseNonNegative(a.Attr("CRM_meta_timeout"))
	op.StartDelayMS = parseNonNegative(a.Attr("CRM_meta_start_delay"))
	return op
}

func parseNonNegative(s string) int64 {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 0 {
		return 0
	}
	return n
}

// Attr returns the value of a named attribute, or "".
func (o Op) Attr(name string) string { return graph.Value(o.Attrs, name) }

// Key returns the operation key used in the history and the transition graph: RSC_OPERATION_INTERVAL.
func (o Op) Key() string { return OpKey(o.Rsc.ID, o.Operation, o.IntervalMS) }

// CancelTarget returns the name of the operation that a cancel applies to. It is CRM_meta_operation, or "monitor" if
// that is not set.
func (o Op) CancelTarget() string {
	return cmp.Or(o.Attr("CRM_meta_operation"), Monitor)
}

// Probe reports whether the operation is a probe, that is, a monitor with interval 0.
func (o Op) Probe() bool { return o.Operation == Monitor && o.IntervalMS == 0 }

// OpKey returns the operation key RSC_OPERATION_INTERVAL.
func OpKey(rsc, operation string, intervalMS int64) string {
	return rsc + "_" + operation + "_" + strconv.FormatInt(intervalMS, 10)
}

// TargetRC returns the expected return code from a transition key, or -1 if the key is invalid.
func TargetRC(transitionKey string) int {
	k, ok := cib.ParseTransitionKey(transitionKey)
	if !ok {
		return -1
	}
	return k.TargetRC
}

// Outcome is the exit status and output of an operation.
type Outcome struct {
	RC     int
	Status cib.ExecStatus
	Reason string // exit reason: one human-readable line
	Stdout string // tail of the agent's output, kept for failures
	Stderr string
	// ConnectionChange says whether this action on a connection resource made the remote node join or leave.
	ConnectionChange ConnectionChange `json:"Standing"`
	// StartState is the state that a joining remote node requests: "online", "standby", or "" to keep its previous
	// state.
	StartState     string
	RemoteProgress RemoteProgress `json:"Past"` // reported by the remote node when it connects
	// EndsPause is true if the remote node was disconnected only by a restart of gpcsd on this node.
	EndsPause bool `json:",omitempty"`
	// RemoteActive lists the resources that may be active according to a connecting remote node; see FormatRemoteActive.
	RemoteActive string `json:",omitempty"`
}

// Active reports whether the agent has found or left the resource running, in any role.
func (o Outcome) Active() bool {
	switch o.RC {
	case RCOK, RCPromoted, RCDegraded, RCDegradedProm:
		return o.Status == cib.ExecDone
	}
	return false
}

// ConnectionChange describes whether a remote node has joined or left the cluster.
type ConnectionChange int

const (
	Unchanged ConnectionChange = iota
	Joined                     // the node is connected, and its resources must be probed
	Rejoined                   // like Joined, but the node kept running, so its transient attributes stay valid
	Left                       // the cluster has disconnected from the node
)

// NotStarted returns the outcome of a start that was refused before the agent ran. The history then records the
// resource as not running on the node.
func NotStarted(reason string) Outcome {
	return Outcome{RC: RCNotRunning, Status: cib.ExecCancelled, Reason: reason}
}

// Result is an operation with its outcome.
type Result struct {
	Op Op
	Outcome
	CallID   int   // assigned by the executor; later operations have higher IDs
	ExecMS   int64 // running time
	QueueMS  int64 // time spent in the queue after becoming due
	RunAt    int64 // Unix time at which the operation ran
	RCChange int64 // Unix time at which the return code last changed
	// Digest is the digest of the operation's parameters. It is set only by WithoutParameters.
	Digest string `json:",omitempty"`
	// IsPremature is true for a failed start that only crash detection has made possible so soon. The scheduler recovers from it,
	// but it does not change the fail count.
	IsPremature bool `json:",omitempty"`
	// Tolerated is set only in a monitor failure that is withheld from the cluster. It is the number of consecutive
	// failures so far, which is below FailureThreshold.
	Tolerated, FailureThreshold int `json:"-"`
	// Recovered, if set, is an earlier failure from which the resource has recovered. The first result after a join carries
	// it, because the DC has erased the history. It must be a result of WithoutParameters.
	Recovered *Result `json:"-"`
	// RecoveredApplies is true if Recovered still affects the scheduler, for example through on-fail=stop. Otherwise it is only
	// shown.
	RecoveredApplies bool `json:"-"`
	// Unrecovered is like Recovered, for a failure whose recovery has not ended. It includes the action that determines the
	// role. Only a remote node sets it.
	Unrecovered []Result `json:"-"`
	// IsRepeated is true for a result that the cluster may have had before. It causes no alert, and no increase of a fail count.
	IsRepeated bool `json:"-"`
	// Record, if set, is the node's operation record, and all other fields are zero. The record is sent in a Result
	// so that it reaches the CIB after the results that it includes and before all later ones.
	Record *NodeRecord `json:"-"`
}

// WithoutParameters returns a copy of r that has only the digest of its parameters, or nil if r is nil.
func (r *Result) WithoutParameters() *Result {
	if r == nil || r.Digest != "" {
		return r
	}
	stripped := *r
	stripped.Op.Attrs, stripped.Digest = nil, digest.Operation(r.Op.Attrs, r.Op.IntervalMS)
	return &stripped
}

// Failed reports whether the history treats the result as a failure. That is the case if the agent could not be run to
// completion, or if its return code is not the one that the transition expected. A notification never fails.
func (r Result) Failed() bool {
	if r.Op.Operation == Notify {
		return false
	}
	switch r.Status {
	case cib.ExecCancelled, cib.ExecPending:
		return false
	case cib.ExecNotSupported, cib.ExecTimeout, cib.ExecError, cib.ExecNotConnected, cib.ExecInvalid:
		return true
	}
	target := TargetRC(r.Op.TransitionKey)
	return target >= 0 && r.RC != target
}

// Return codes of resource agents (OCF 1.1, section "Return codes"), and codes that Pacemaker adds for results that do
// not come from an agent.
const (
	RCOK             = 0
	RCError          = 1
	RCArgs           = 2
	RCUnimplemented  = 3
	RCPermission     = 4
	RCInstalled      = 5
	RCConfigured     = 6
	RCNotRunning     = 7
	RCPromoted       = 8
	RCFailedPromoted = 9
	RCDegraded       = 190
	RCDegradedProm   = 191
	RCUnknown        = 193 // the operation is still pending
)
