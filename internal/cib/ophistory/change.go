package ophistory

import (
	"fmt"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/value"
)

// Node identifies the node whose node_state a change applies to.
type Node struct {
	ID   string // as in <node id="1">
	Name string
}

// Changes returns the CIB changes for a result: its history entries and, for a failure, the fail count. The current
// fail count is read from doc. Cancel and delete operations, and operations that were cancelled, produce no changes.
//
// nowS is the Unix time of the failure. The DC replaces it with its own time, because it also decides when the failure
// expires. If this node's clock were behind by more than failure-timeout, the failure would expire without a recovery.
func Changes(doc *cib.Document, n Node, r Result, a Agent, nowS int64) []cib.Op {
	if r.Op.Operation == Cancel || r.Op.Operation == Delete {
		return nil
	}
	entries := entriesWithRecovered(n.Name, r, a)
	if len(entries) == 0 {
		return nil
	}
	if r.Op.Node != "" {
		n = Node{ID: r.Op.Node, Name: r.Op.Node}
	}
	state := nodeState(n, r.Op, entries)
	if lock := shutdownLock(doc, n, r); lock != "" {
		state.FindElement("lrm/lrm_resources/lrm_resource").CreateAttr("shutdown-lock", lock)
	}
	attrs, lastFailureID := failureAttributes(doc, n, r, nowS)
	if attrs != nil {
		state.AddChild(attrs)
	}
	op := cib.ModifyStatus(state)
	op.Stamp = lastFailureID
	ops := append(remoteNodeChanges(doc, r), op)
	if r.isRealFailure() && doc != nil {
		if history := cib.History(doc, n.ID, r.Op.Rsc.ID); history != nil && cib.RecoveredFailure(history) != nil {
			ops = append(ops, ForgetRecovered(n.ID, r.Op.Rsc.ID))
		}
	}
	return append(ops, forgetReplacedMonitor(doc, n, r)...)
}

// forgetReplacedMonitor returns the operation that deletes the entry of a recurring operation whose successor, with other
// parameters, has failed. A failure has its own entry, so the scheduler would otherwise replace the operation again and
// again.
func forgetReplacedMonitor(doc *cib.Document, n Node, r Result) []cib.Op {
	if doc == nil || r.Op.IntervalMS == 0 || !r.Failed() {
		return nil
	}
	e := cib.FindEntry(doc, n.ID, r.Op.Rsc.ID, r.Op.Key())
	if e == nil {
		return nil
	}
	old := cib.ReadRawEntry(e)
	if old.Digest == digest.Operation(r.Op.Attrs, r.Op.IntervalMS) {
		return nil
	}
	// The transition key keeps the request from deleting a later result with the same ID.
	entry := fmt.Sprintf("/lrm_rsc_op[@id='%s' and @transition-key='%s']", r.Op.Key(), old.TransitionKey)
	return []cib.Op{{Kind: cib.Delete, Path: cib.HistoryPath(n.ID, r.Op.Rsc.ID) + entry}}
}

// isRealFailure is like Failed, but is false for a probe that has found the resource active.
func (r Result) isRealFailure() bool {
	return r.Failed() && !(r.Op.Probe() && r.Status == cib.ExecDone && (r.RC == RCOK || r.RC == RCPromoted))
}

// shutdownLock returns the new value of the shutdown-lock attribute in the resource's history, or "" to leave it
// unchanged. A successful stop may set the lock. Any other completed operation clears it, except a probe that finds the
// resource stopped.
func shutdownLock(doc *cib.Document, n Node, r Result) string {
	switch {
	case r.Op.Operation == Stop && !r.Failed() && r.Op.ShutdownLock != "":
		return r.Op.ShutdownLock
	case doc == nil || r.Status == cib.ExecPending || r.Op.Probe() && r.RC == RCNotRunning:
		return ""
	}
	if rsc := cib.History(doc, n.ID, r.Op.Rsc.ID); rsc != nil && rsc.SelectAttr("shutdown-lock") != nil {
		return "0"
	}
	return ""
}

// remoteNodeChanges returns the CIB changes that mark a remote node as joined or left after an action on its
// connection. The node has the same name as the connection resource.
func remoteNodeChanges(doc *cib.Document, r Result) []cib.Op {
	switch r.ConnectionChange {
	case Joined, Rejoined:
		var ops []cib.Op
		if node := r.Op.Rsc.ID; ResumesHistory(doc, node, r.Outcome) {
			ops = remotenode.Resumed(node)
		} else {
			incarnation := remotenode.NextIncarnation(doc, node, r.RunAt)
			ops = remotenode.Joined(node, r.ConnectionChange == Rejoined, incarnation, r.RemoteProgress.Daemon)
			ops = append(ops, markReported(doc, node, r.RemoteActive, r.EndsPause)...) // first, because a history may show a higher role
			state := cib.NodeState(doc, node)
			for _, history := range cib.Histories(state) {
				ops = append(ops, MarkIfActive(doc, state, history)...)
			}
		}
		if r.Op.Attr("CRM_meta_container") == "" {
			ops = append(ops, remotenode.RegisterOps(doc, r.Op.Rsc.ID)...)
		}
		return ops
	case Left:
		return remotenode.Left(doc, r.Op.Rsc.ID, r.RunAt)
	}
	return nil
}

// PendingOp returns the Result that represents an operation that has started but not finished.
func PendingOp(o Op, callID int, nowS int64) Result {
	return Result{Op: o, Outcome: Outcome{RC: RCUnknown, Status: cib.ExecPending}, CallID: callID, RunAt: nowS, RCChange: nowS}
}

// resourceElement returns the lrm_resource element for entries of the resource of o.
func resourceElement(o Op, entries []*cib.Element) *cib.Element {
	rsc := cib.NewElement("lrm_resource", "id", o.Rsc.ID, "type", o.Rsc.Type, "class", o.Rsc.Class)
	if o.Rsc.Provider != "" {
		rsc.CreateAttr("provider", o.Rsc.Provider)
	}
	if c := o.Attr("CRM_meta_container"); c != "" {
		rsc.CreateAttr("container", c)
	}
	for _, e := range entries {
		rsc.AddChild(e)
	}
	return rsc
}

// NewHistory returns an lrm_resource element that has only the given result.
func NewHistory(node string, r Result) *cib.Element {
	return resourceElement(r.Op, Record(node, r, Agent{}))
}

func nodeState(n Node, o Op, entries []*cib.Element) *cib.Element {
	state := cib.NewElement("node_state", "id", n.ID, "uname", n.Name, "crm-debug-origin", origin)
	if o.Node != "" {
		state.CreateAttr("remote_node", "true")
	}
	state.AddChild(cib.NewHistories(n.ID, resourceElement(o, entries)))
	return state
}

// LastCallID returns the highest call ID in a node's history, or 0 if the history is empty.
func LastCallID(doc *cib.Document, nodeID string) int {
	highest := 0
	for _, rsc := range cib.Histories(cib.NodeState(doc, nodeID)) {
		for _, op := range cib.Operations(rsc) {
			if id, err := strconv.Atoi(op.SelectAttrValue("call-id", "")); err == nil {
				highest = max(highest, id)
			}
		}
	}
	return highest
}

// String returns the node's name and ID for log messages.
func (n Node) String() string { return fmt.Sprintf("%s (%s)", n.Name, n.ID) }

// FailCountName returns the name of the node attribute that counts the failures of an operation:
// fail-count-RSC#OPERATION_INTERVAL.
func FailCountName(o Op) string { return failureName("fail-count", o) }

// LastFailureName returns the name of the node attribute that holds the Unix time of an operation's last failure.
func LastFailureName(o Op) string { return failureName("last-failure", o) }

func failureName(prefix string, o Op) string {
	return fmt.Sprintf("%s-%s#%s_%d", prefix, o.Rsc.ID, o.Operation, o.IntervalMS)
}

// failureAttributes returns the <transient_attributes> to set for a failed result, or nil if there are none. It also
// returns the ID of their last-failure attribute.
//
// A failed recurring operation, promote or demote increments the fail count, as does an externally reported failure. A
// failed stop sets the count to INFINITY. So does a failed start, unless start-failure-is-fatal is false. Probes,
// notifications, migrations and premature starts are not counted. With on-fail=ignore, only failures of recurring operations
// after their first run are counted, as in Pacemaker.
func failureAttributes(doc *cib.Document, n Node, r Result, nowS int64) (attrs *cib.Element, lastFailureID string) {
	if !r.Failed() || r.IsPremature || r.IsRepeated && !isFinalFailure(doc, r, nowS) {
		return nil, ""
	}
	switch r.Op.Operation {
	case Start, Stop, Promote, Demote, ReportedFailure:
	default:
		if r.Op.IntervalMS == 0 {
			return nil, ""
		}
	}
	var pairs []*cib.Element
	if r.Op.Attr("CRM_meta_on_fail") != "ignore" || r.Op.IntervalMS > 0 && hasResult(doc, n, r.Op) {
		count := value.Infinity
		if !isFinalFailure(doc, r, nowS) {
			count = min(value.Infinity, currentFailCount(doc, n, FailCountName(r.Op))+1)
		}
		pairs = append(pairs, attribute(doc, n, FailCountName(r.Op), score(count)))
	}
	last := attribute(doc, n, LastFailureName(r.Op), strconv.FormatInt(nowS, 10))
	return cib.NewTransient(n.ID, append(pairs, last)...), cib.ID(last)
}

// isFinalFailure reports whether r is a failure that sets the fail count to INFINITY, unless it is ignored.
func isFinalFailure(doc *cib.Document, r Result, nowS int64) bool {
	return r.Failed() && r.Op.IntervalMS == 0 &&
		(r.Op.Operation == Stop || r.Op.Operation == Start && (doc == nil || option.Read(doc, nowS).Flag("start-failure-is-fatal")))
}

// hasResult reports whether the history has a result of an earlier run of the recurring operation o.
func hasResult(doc *cib.Document, n Node, o Op) bool {
	if doc == nil {
		return false
	}
	history := cib.History(doc, n.ID, o.Rsc.ID)
	return history != nil && slices.ContainsFunc(cib.Operations(history), func(e *cib.Element) bool {
		entry := cib.ReadRawEntry(e)
		return entry.Key == o.Key() && entry.TransitionKey == o.TransitionKey && !entry.Pending()
	})
}

// attribute returns the nvpair for a transient node attribute. An existing attribute keeps its ID. A new one gets the
// ID that Pacemaker's attribute manager would assign.
func attribute(doc *cib.Document, n Node, name, value string) *cib.Element {
	pair := cib.NewTransientPair(n.ID, name, value)
	if old := findAttribute(doc, n, name); old != nil {
		pair.CreateAttr("id", old.SelectAttrValue("id", cib.ID(pair)))
	}
	return pair
}

func findAttribute(doc *cib.Document, n Node, name string) *cib.Element {
	for _, nv := range cib.Transient(cib.NodeState(doc, n.ID)) {
		if nv.SelectAttrValue("name", "") == name {
			return nv
		}
	}
	return nil
}

func currentFailCount(doc *cib.Document, n Node, name string) int {
	if nv := findAttribute(doc, n, name); nv != nil {
		count, _ := value.Score(nv.SelectAttrValue("value", ""))
		return max(0, count)
	}
	return 0
}

func score(n int) string {
	if n >= value.Infinity {
		return "INFINITY"
	}
	return strconv.Itoa(n)
}
