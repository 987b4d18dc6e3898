package lrm

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// job is one run of one operation.
type job struct {
	op     ophistory.Op
	callID int
	// recurring is set if the job is a run of a recurring operation.
	recurring *recurring
	epoch     int64     // Now.Epoch when the operation was requested
	due       time.Time // when the job became runnable
	began     Now
	runID     int // Run.ID of the latest agent

	// firstOutcome is the outcome of a probe that found the resource stopped and is being repeated. retryProbe repeats
	// it with the parameters retryAttrs, and rerunMonitor as monitor. All three are nil for any other job.
	firstOutcome *ophistory.Outcome
	retryAttrs   []value.Attr
	monitor      *ophistory.Op

	// notificationID is the notification.IDAttr that has been removed from op, or "".
	notificationID string
	restore        []string // the items of the RestoreAttr that has been removed from op

	// isRefused is true for a recurring operation of a killed resource. The job only reports it as cancelled.
	isRefused bool
	// isSilent is true if the outcome is discarded; see resumeMonitors.
	isSilent bool
	// adopted is true if an earlier daemon started the agent. Only Restore creates such a job, and never queues it.
	adopted bool
	// unkillable is true if the result has been reported, but the agent's processes are still running.
	unkillable bool
}

// newJob returns a job for an operation that is requested now.
func newJob(now Now, op ophistory.Op, callID int) *job {
	return &job{op: op, callID: callID, due: now.Time, epoch: now.Epoch}
}

// changesState reports whether the job is a one-time operation that changes the state of its resource.
func (j *job) changesState() bool { return j.recurring == nil && ChangesState(j.op.Operation) }

// isCancelled reports whether the job is a run of a recurring operation that has been cancelled.
func (j *job) isCancelled() bool { return j.recurring != nil && j.recurring.cancelled }

// hasOutlivedLease reports whether the node lacks its lease, or has lost it at some time since the job was requested.
func (j *job) hasOutlivedLease(now Now) bool { return now.NoLease || j.epoch < now.Epoch }

// result returns the result of a job that ends now.
func (j *job) result(now Now, out ophistory.Outcome) ophistory.Result {
	return ophistory.Result{
		Op:       j.op,
		Outcome:  out,
		CallID:   j.callID,
		ExecMS:   now.Sub(j.began.Time).Milliseconds(),
		QueueMS:  max(0, j.began.Sub(j.due).Milliseconds()),
		RunAt:    j.began.Unix(),
		RCChange: j.began.Unix(),
	}
}

// successWithoutAgent returns the result of a job that the core completes itself.
func (j *job) successWithoutAgent(now Now) ophistory.Result {
	return ophistory.Result{Op: j.op, CallID: j.callID, RunAt: now.Unix(), RCChange: now.Unix()}
}

// pendingResult returns the result that tells the DC to wait for the job.
func (j *job) pendingResult(now Now) ophistory.Result {
	return ophistory.PendingOp(j.op, j.callID, now.Unix())
}

// cancelledResult returns the result that ends the DC's wait for an operation, and leaves the history unchanged.
func cancelledResult(op ophistory.Op, callID int) ophistory.Result {
	return ophistory.Result{Op: op, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}, CallID: callID}
}

func notRunning(out ophistory.Outcome) bool {
	return out.Status == cib.ExecDone && out.RC == ophistory.RCNotRunning
}

// isStart reports whether an operation makes an inactive resource active.
func isStart(operation string) bool {
	return operation == ophistory.Start || operation == ophistory.MigrateFrom
}

func isReload(operation string) bool {
	return operation == ophistory.Reload || operation == ophistory.ReloadAgent
}
