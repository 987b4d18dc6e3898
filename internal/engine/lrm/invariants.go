package lrm

import (
	"gpcs/internal/base/invariant"
	"gpcs/internal/cib/ophistory"
)

// Each function here guards one effect, and reads the state itself instead of calling the predicates that have decided
// on that effect. If it returns false, the caller takes a path that neither starts nor stops anything.

// mayActivate checks the invariants of a start, a promotion or a migration whose agent is about to run. If it returns
// false, the caller runs a probe instead, so that the DC learns the real state.
func (c *Core) mayActivate(now Now, r *resource, j *job) bool {
	hasLease := !now.NoLease && j.epoch >= now.Epoch
	mustBeRecorded := j.recurring == nil && outlivesDaemon(r.rsc)
	isRecorded := r.entry.isInFlight(j.callID)
	hasOtherAgent := false
	for _, busy := range c.running {
		hasOtherAgent = hasOtherAgent || busy == r
	}

	ok := invariant.Check(hasLease, "a resource is activated only under the lease in which that was ordered")
	ok = invariant.Check(isRecorded || !mustBeRecorded, "an activation is in the record before its agent runs") && ok
	ok = invariant.Check(!hasOtherAgent, "a resource is not activated while another agent runs for it") && ok
	return ok
}

// mayAcceptOutcome checks that the Run with the given ID is that of the resource's running job. If it returns false,
// the caller ignores the outcome, which would otherwise become the result of another operation.
func mayAcceptOutcome(r *resource, runID int) bool {
	return invariant.Check(r.running != nil && r.running.runID == runID, "a resource runs one agent at a time")
}

// isAccountedFor checks that the DC cannot take an active resource for stopped after a join. results are the
// resource's part of the submitted record. If it returns false, the caller adds a probe.
func isAccountedFor(r *resource, results []ophistory.Result) bool {
	isKnownToDC := len(results) > 0 || r.awaitsDCProbe
	return invariant.Check(isKnownToDC || !r.entry.MayBeActive(),
		"a joining node reports each resource that may be active, unless the DC probes it")
}
