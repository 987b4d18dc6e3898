package lrm

import (
	"cmp"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// Entry is the state of one resource in the node's operation record. The record outlives the daemon, but not a
// reboot. A resource that is known to be inactive has no entry, unless it has failed.
type Entry struct {
	Rsc graph.Resource `json:"resource"`

	// Active is true if the resource may be running here, wholly or in part. A successful stop clears it, and so does
	// a probe that does not find the resource.
	Active bool `json:"active,omitempty"`

	// Since, Attrs and TimeoutMS are the call ID, the parameters and the timeout of the operation that started or found
	// the resource. A reload updates Attrs.
	Since     int          `json:"since,omitempty"`
	Attrs     []value.Attr `json:"attrs,omitempty"`
	TimeoutMS int64        `json:"timeout_ms,omitempty"`

	// Last is the latest one-time operation that left the resource active. It determines the role of the resource.
	Last *ophistory.Result `json:"last,omitempty"`

	// Failure is the latest failure from which the resource has not recovered. It is cleared by a later successful
	// operation, a cleanup, fencing or a clean departure. A probe never clears the failure of a one-time operation,
	// and a demotion does not if it only precedes a stop.
	Failure *ophistory.Result `json:"failure,omitempty"`

	// Recovered is the former Failure if the resource has recovered from it. The status shows it until a cleanup, its
	// expiry, fencing or a clean departure. It has no parameters, because they may include secrets that are no longer
	// in use.
	Recovered *ophistory.Result `json:"recovered,omitempty"`

	// IsMoot is true if Recovered no longer affects the scheduler, because the resource has been active since, here or
	// on another node. Otherwise a restart restores its effect, for example on-fail=stop.
	IsMoot bool `json:"moot,omitempty"`
	// Stop is the stop or probe that has left the resource inactive after Recovered. It has no parameters.
	Stop *ophistory.Result `json:"stop,omitempty"`

	// Monitors holds the last reported result of each recurring operation of an active resource, once it has run.
	Monitors []ophistory.Result `json:"monitors,omitempty"`

	// Run is the Services.RunID under which the results above were obtained. It is inDoubt if they may no longer be
	// true, for example after a refresh.
	Run string `json:"run,omitempty"`
	// Agent holds the agent's metadata for the history. It is nil if the metadata was not loaded yet.
	Agent *ophistory.Agent `json:"agent,omitempty"`

	// Released is true if the node has left the cluster cleanly since Last. An administrator may then have
	// stopped the resource, so it has not failed if a probe does not find it.
	Released bool `json:"released,omitempty"`

	// Notified is the notification.IDAttr of the latest notification that has begun. The DC repeats a notification if
	// it has missed the result.
	Notified string `json:"notified,omitempty"`
	// InFlight is the notification or state-changing operation that is running. It is saved before the agent starts,
	// and cleared when the agent's processes have exited.
	InFlight *InFlight `json:"in_flight,omitempty"`

	// Connected is true if the resource is the connection to a remote node, and is open. No other field is set then.
	Connected bool `json:"connected,omitempty"`
	// MembershipID identifies the membership of this node in which Failure or InFlight was last changed or submitted.
	MembershipID string `json:"life,omitempty"`
}

// inDoubt is the Entry.Run of a resource whose state only a probe can tell. The next join does not resume it.
const inDoubt = ""

// InFlight is an operation whose processes may still be running. It has no deadline field, because the caller stores
// the deadline with the agent's process state, on a monotonic clock.
type InFlight struct {
	Op     ophistory.Op `json:"op"`
	CallID int          `json:"call_id"`
	RunAt  int64        `json:"run_at"` // seconds since 1970
	// Unkillable is true once the operation has been reported as timed out although its processes survived SIGKILL.
	Unkillable bool `json:"unkillable,omitempty"`
}

// Empty reports whether the entry has no active state, failure or operation in flight, and so need not be stored.
func (e Entry) Empty() bool {
	isActiveOrChanging := e.Active || e.Connected || e.InFlight != nil
	return !isActiveOrChanging && e.lastFailure() == nil
}

// lastFailure returns the latest failure, whether or not the resource has recovered from it, or nil.
func (e Entry) lastFailure() *ophistory.Result { return cmp.Or(e.Failure, e.Recovered) }

// unrecovered returns the results from which the scheduler can continue the recovery from Failure, oldest first. A
// probe cannot find a failure, so a joining node reports these results instead.
func (e Entry) unrecovered() []ophistory.Result {
	failure, last := e.Failure, e.Last
	switch {
	case failure == nil:
		return nil
	case last == nil:
		return []ophistory.Result{*failure}
	case last.CallID > failure.CallID && last.Op.Operation == ophistory.Demote: // the recovery has begun
		return []ophistory.Result{*failure, *last}
	case last.CallID < failure.CallID && failure.Op.IntervalMS > 0: // last tells the role in which the monitor failed
		return []ophistory.Result{*last, *failure}
	}
	return []ophistory.Result{*failure}
}

// MayBeActive reports whether the resource may be running here, or may begin to run. A started fence device does not
// count, because nothing runs between its monitors.
func (e Entry) MayBeActive() bool {
	if !outlivesDaemon(e.Rsc) {
		return false
	}
	// A failed stop counts even if a probe has found nothing since. A probe cannot show that the stop has released
	// everything, so the node must not leave as clean.
	hasFailedToStop := e.Failure != nil && e.Failure.Op.Operation == ophistory.Stop
	return e.Active || e.InFlight != nil || hasFailedToStop
}

func (e Entry) isInFlight(callID int) bool { return e.InFlight != nil && e.InFlight.CallID == callID }

// isPromoted reports whether the latest one-time operation has promoted the resource, or has found it promoted.
func (e Entry) isPromoted() bool {
	return e.Last != nil && (e.Last.Op.Operation == ophistory.Promote || e.Last.RC == ophistory.RCPromoted)
}

// highestCallID returns the highest call ID of all operations in the entry.
func (e Entry) highestCallID() int {
	highest := e.Since
	for _, res := range []*ophistory.Result{e.Last, e.Failure, e.Recovered, e.Stop} {
		if res != nil {
			highest = max(highest, res.CallID)
		}
	}
	for _, res := range e.Monitors {
		highest = max(highest, res.CallID)
	}
	if e.InFlight != nil {
		highest = max(highest, e.InFlight.CallID)
	}
	return highest
}

// outlivesDaemon reports whether an active resource keeps running without gpcsd. That is not true of fence devices and
// connections to remote nodes.
func outlivesDaemon(rsc graph.Resource) bool {
	return rsc.Class != "stonith" && !rsc.RemoteConnection()
}

// activate marks an inactive resource as active with the parameters of op.
func (e *Entry) activate(op ophistory.Op, callID int) {
	if e.Active {
		return
	}
	e.Active = true
	e.Since = callID
	e.Attrs = op.Attrs
	e.TimeoutMS = op.TimeoutMS
}

// setLast records a one-time operation that has left the resource active.
func (e *Entry) setLast(res *ophistory.Result) {
	e.Last = res
	e.Released = false
}

// endFlight records that the operation in flight has its result. It stays in flight if its processes have survived
// SIGKILL. The next daemon then adopts them, instead of running a second agent that they could contradict.
func (e *Entry) endFlight(isUnkillable bool) {
	if !isUnkillable {
		e.InFlight = nil
		return
	}
	updated := *e.InFlight // earlier Save effects share the original
	updated.Unkillable = true
	e.InFlight = &updated
}

// addProbe records the result of a probe. It reports whether the probe has determined the state of the resource. A
// failed start or stop is kept, because the scheduler would otherwise skip its on-fail response.
func (e *Entry) addProbe(res ophistory.Result) (isConclusive bool) {
	cannotRunHere := res.Status == cib.ExecNotInstalled || res.RC == ophistory.RCInstalled || res.RC == ophistory.RCArgs
	// An agent that cannot run says nothing about a resource that was started while it could.
	isAbsent := notRunning(res.Outcome) || (cannotRunHere && !e.Active)
	switch {
	case isAbsent:
		e.Active = false
		e.Last = nil
		if e.Failure != nil && e.Failure.Op.IntervalMS > 0 { // a failed start or stop still needs its recovery
			e.Failure = nil
		}
		return true
	case res.Active():
		e.activate(res.Op, res.CallID)
		e.Attrs = res.Op.Attrs
		e.setLast(&res)
		return true
	}
	e.activate(res.Op, res.CallID) // the probe has failed, so the resource may be running
	return false
}

// isChangedByMonitor reports whether the result of a recurring operation is a failure, or ends the recorded one. Only
// the monitor that has failed can show a recovery.
func (e Entry) isChangedByMonitor(res ophistory.Result) bool {
	return res.Failed() || (e.Failure != nil && e.Failure.Op.Key() == res.Op.Key())
}

// addMonitor records a result for which isChangedByMonitor is true. A monitor's failure does not replace that of a
// one-time operation.
func (e *Entry) addMonitor(res ophistory.Result) {
	switch {
	case !res.Failed():
		e.Failure = nil
	case e.Failure == nil || e.Failure.Op.IntervalMS > 0:
		e.Failure = &res
		e.activate(res.Op, res.CallID)
	}
}

// addAction records the result of a one-time operation other than a probe. Only a stop that succeeds, or whose failure
// is ignored, makes the resource inactive.
func (e *Entry) addAction(res ophistory.Result) {
	operation := res.Op.Operation
	hasSucceeded := res.Active() // true of any exit status that means success, also for a stop
	if operation == ophistory.Stop && (hasSucceeded || onFail(res.Op) == "ignore") {
		*e = Entry{InFlight: e.InFlight, MembershipID: e.MembershipID}
		return
	}
	e.activate(res.Op, res.CallID) // even an operation that has failed may have started something
	if !hasSucceeded {
		e.Failure = &res
		return
	}
	e.setLast(&res)
	if e.Failure != nil && endsRecovery(operation, e.Failure.Op) {
		e.Failure = nil
	}
	if isStart(operation) || isReload(operation) { // no other action applies new parameters
		e.Attrs = res.Op.Attrs
	}
}

// endsRecovery reports whether a successful operation completes the recovery from the failure of another one. A
// demotion normally only precedes the stop that the failure requires.
func endsRecovery(operation string, failed ophistory.Op) bool {
	if operation != ophistory.Demote {
		return true
	}
	return onFail(failed) == "demote" || onFail(failed) == "ignore"
}

func onFail(op ophistory.Op) string { return op.Attr("CRM_meta_on_fail") }

// trackRecovery sets Recovered, IsMoot and Stop after res has changed the entry from before. A join erases the history,
// and these fields keep a failure in the status until it is cleaned up.
func (e *Entry) trackRecovery(before Entry, res ophistory.Result) {
	e.Recovered = nil
	e.IsMoot = false
	e.Stop = nil
	hasRecovered := before.lastFailure() != nil && e.Failure == nil
	if !hasRecovered || res.Op.Operation == ophistory.Delete {
		return
	}
	e.Recovered = before.lastFailure().WithoutParameters()
	e.IsMoot = e.Active || before.IsMoot
	if e.Active {
		return
	}
	if isOneTimeResult := res.Status != cib.ExecCancelled && res.Op.IntervalMS == 0; isOneTimeResult {
		e.Stop = res.WithoutParameters()
	} else {
		e.Stop = before.Stop
	}
}
