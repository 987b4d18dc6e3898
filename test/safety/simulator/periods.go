package simulator

import (
	"fmt"
	"slices"
	"time"

	"gpcs/test/safety/oracle"
)

// period is what the simulator remembers about the time since the cluster was last at rest.
type period struct {
	// lasting holds the IDs of the faults in effect. lastsUntil is when the last fault or command will end by itself.
	lasting    []string
	lastsUntil time.Duration
	// absent lists the members that have left, or whose fencing is due.
	absent []*host
	// hasStep is true if the period has had a fault, a command or a check. The other fields record whether it has had any fault,
	// a fault of qnetd, a fault of a fence device, and a command or a failed stop that requires fencing.
	hasStep, hasFault, hasQnetdFault, hasDeviceFault, requiresFencing bool
	// kept lists the arguments of the steps "keep". fencingsLeft has an entry for each step "limit-fencing".
	kept         []string
	fencingsLeft map[*host]int
	rejoins      rejoins
}

// untilRest is the duration of a fault that the caller repairs before it waits for the cluster to come to rest.
const untilRest = 1000 * time.Hour

// fault tells the oracle about a fault that lasts for d, or until all faults are healed.
func (w *world) fault(effect oracle.Effect, d time.Duration, scope oracle.Scope) {
	w.reportFault(oracle.Event{Effect: effect, Scope: scope}, d)
}

func (w *world) reportFault(e oracle.Event, d time.Duration) {
	w.faultSeq++
	e.Kind, e.ID = oracle.Fault, fmt.Sprint(w.faultSeq)
	w.period.lasting, w.period.hasFault = append(w.period.lasting, e.ID), true
	if w.report(e); d != untilRest {
		w.lastsFor(d)
		w.after(d, func() { w.endFault(e.ID) })
	}
}

func (w *world) endFault(id string) {
	if i := slices.Index(w.period.lasting, id); i >= 0 {
		w.period.lasting = slices.Delete(w.period.lasting, i, i+1)
		w.report(oracle.Event{Kind: oracle.FaultEnd, ID: id})
	}
}

func (w *world) endFaults() {
	for _, id := range slices.Clone(w.period.lasting) {
		w.endFault(id)
	}
}

// impair reports a fault that must cause no action.
func (w *world) impair(d time.Duration) { w.fault(oracle.Impairment, d, oracle.Scope{}) }

// destabilize reports a fault that can hit again and again.
func (w *world) destabilize(d time.Duration) { w.fault(oracle.Instability, d, oracle.Scope{}) }

// lastsFor makes the step "settle" wait for at least d.
func (w *world) lastsFor(d time.Duration) { w.period.lastsUntil = max(w.period.lastsUntil, w.now+d) }

// unlessHealed calls do after d, unless healAll is called first.
func (w *world) unlessHealed(d time.Duration, do func()) {
	healings := w.healings
	w.after(d, func() {
		if w.healings == healings {
			do()
		}
	})
}

// settle lets the faults end, and waits until the cluster is at rest.
func (w *world) settle() {
	for w.violation == nil && w.now < w.period.lastsUntil {
		w.runUntil(w.period.lastsUntil, nil)
	}
	if w.healAll(); !w.opt.Stress { // a stressor can keep the cluster busy until the end of the history
		w.awaitRest()
	}
}

// healAll ends all faults and starts all machines.
func (w *world) healAll() {
	if w.faultsEnded || w.violation != nil {
		return
	}
	w.logf("all faults end")
	w.faultsEnded, w.armed, w.period.lastsUntil = true, nil, 0
	w.healings++
	clear(w.net.blocked)
	clear(w.net.filtered)
	w.net.loss, w.net.jitter = 0, 0
	w.qnetd.heal()
	for _, h := range w.machines() {
		if h.remote.launcher != "" { // the cluster starts guests and containers itself
			continue
		}
		h.maxWriteTime, h.diskFull, h.streamsBlockedUntil = 0, false, 0
		h.syncConf()
		if h.stalled {
			h.resume()
		}
		if h.mains = true; !h.power && !w.fences.inProgress(h) { // only one of the two feeds of a node that is being fenced may be off so far
			h.resetPowerSwitches()
		}
		h.applyPower()
		h.boot()
	}
	w.plan.heal(w)
	w.endFaults()
}

// awaitRest waits until the cluster is at rest, which ends the period. The caller must have repaired all faults.
func (w *world) awaitRest() {
	const (
		detectionTime = 2 * token // the last fault may not have been detected yet
		adminInterval = 3 * token
		// Each command of the administrator restarts the oracle's clock, so a cluster that needs them forever has its own limit.
		limit = 3 * settleLimit
	)
	w.endFaults()
	start, nextAdmin := w.now, w.now+detectionTime
	isAtRest := w.runUntilOK(start+limit, start+detectionTime, token/4, func() string {
		why := w.unsettled()
		if why == "" {
			return ""
		}
		if w.report(oracle.Event{Kind: oracle.Unrest, Name: why}); w.now >= nextAdmin {
			nextAdmin = w.now + adminInterval
			w.plan.tidyUp(w)
		}
		return why
	})
	if !isAtRest && w.violation == nil {
		w.violate(oracle.NoRecovery, fmt.Sprintf("%s, %v after the last fault", w.unsettled(), limit))
	}
	w.stats.MaxSettleTime = max(w.stats.MaxSettleTime, w.now-start)
	w.rest()
}

// rest ends a period. The oracle then judges its actions.
func (w *world) rest() {
	if w.period.requiresFencing && w.period.hasDeviceFault { // each attempt may have an unknown result
		w.destabilize(0)
	}
	w.endFaults()
	w.logf("the cluster is at rest")
	w.reportSetup()
	w.report(oracle.Event{Kind: oracle.Rest})
	counts := w.oracle.Counts()
	if !w.period.hasStep { // the boot, or the idle time at the end
		w.emptyPeriods++
	}
	if counts.Calm -= w.emptyPeriods; w.plan != nil && w.violation == nil {
		w.stats.Periods = counts
	}
	w.period = period{}
}
