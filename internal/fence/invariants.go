package fence

import (
	"slices"
	"time"

	"gpcs/internal/base/invariant"
)

// Each function here guards one effect of a plan, and reads the state itself instead of calling the predicates that
// have decided on that effect. If it returns false, the plan must fail instead. The controller then retries.

// mayIssue checks the invariants of a job that the plan has just chosen.
func (p *Plan) mayIssue(now time.Time, run Run) bool {
	wantsOn := p.req.Action == On || p.poweringOn
	ok := invariant.Check(wantsOn == (run.Action == On), "only an unfencing or a proven reboot switches a node on")
	if run.Action == On {
		return ok
	}

	isLastResort := run.Node.Name != p.req.Target || len(p.req.Members) == 1
	hasWaited := p.seenOff || !now.Before(p.req.NotBefore)
	ok = invariant.Check(isLastResort, "a node fences itself only if it is the last member") && ok
	ok = invariant.Check(hasWaited, "only a node that is seen to be off is fenced within its tolerance") && ok
	ok = invariant.Check(run.Device.WrongMachine(run.Target) == "", "a BMC fences only its own machine") && ok

	byWatchdog := run.Device.Agent == WatchdogAgent
	if byWatchdog || ByDisk(run.Device.Agent) {
		ok = invariant.Check(!p.req.IsDisarmed, "a node that has disarmed SBD is not left to fence itself") && ok
	}
	if byWatchdog {
		isTimed := run.TimeoutMS > 0 && !now.Before(p.req.LeaseEnd)
		ok = invariant.Check(isTimed, "the wait for a watchdog begins after the end of the node's lease") && ok
	}
	return ok
}

// mayProve checks the invariant of the proof that the current level is about to yield.
func (p *Plan) mayProve() bool {
	isMissing := func(d Device) bool { return !d.addedToLevel && !slices.Contains(p.done, d.ID) }
	isComplete := len(p.done) > 0 && !slices.ContainsFunc(p.levels[p.level], isMissing)
	return invariant.Check(isComplete, "a proof needs the success of every device of a level")
}

// failAfterViolation ends a plan that has violated an invariant.
func (p *Plan) failAfterViolation() []Effect {
	p.failures = append(p.failures, invariant.LogMessage)
	p.cause = ""
	return p.fail()
}
