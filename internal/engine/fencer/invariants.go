package fencer

import (
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence"
)

// Each function here guards one action, and reads the state itself instead of calling the predicates that have decided
// on that action. If it returns false, the caller must not act.

// violationReply fails a job that violates an invariant. The plan then tries another member.
var violationReply = fence.Reply{NotRun: true, Reason: invariant.LogMessage}

// mayStartDevice checks the invariants of a job whose device is about to run.
func (c *Core) mayStartDevice(j *job) bool {
	isWanted := j.from == c.cluster.DC && !j.cancelled
	hasQuorumIfNeeded := c.cluster.View.Quorate || !j.Quorate
	hasLeaseIfNeeded := !c.cluster.NoLease || !j.takesDown()

	ok := invariant.Check(!j.started, "a job starts its device only once")
	ok = invariant.Check(isWanted, "a device runs only for a job that the current DC still wants") && ok
	ok = invariant.Check(hasQuorumIfNeeded, "a job that was given with quorum starts only with quorum") && ok
	ok = invariant.Check(hasLeaseIfNeeded, "a member starts to fence a node only while it holds its lease") && ok
	return ok
}

// mayConfirmReset checks the invariant of a watchdog job that is about to succeed.
func mayConfirmReset(now time.Time, j *job) bool {
	hasWaited := j.watchdog.wasTargetLost() && now.Sub(j.watchdog.lostAt) >= milliseconds(j.Job.TimeoutMS)
	return invariant.Check(hasWaited, "a watchdog job succeeds only if its target has been lost for the whole timeout")
}

// mayKeepProof checks the invariant of a job whose result is about to be offered to other DCs.
func mayKeepProof(j *job) bool {
	return invariant.Check(j.started, "only a job whose device has run proves that a daemon has ended")
}
