package simulator

import (
	"fmt"
	"slices"
	"time"

	"gpcs/test/safety/oracle"
)

// Histories with stressors run in rounds. Each round applies one fault and allows enough time for recovery. Resources
// that do not depend on a stressor must recover within a time bound, however many other resources are slow or broken.
const (
	rounds           = 4
	recoveryLimit    = 12 * token  // recovery bound for independent resources, without fencing
	fencingAllowance = 15 * token  // added to the bound if a node must be fenced first
	finalSettleLimit = 600 * token // shorter than the DC's periodic recheck interval
	idlePeriod       = 60 * token  // how long the DC must stay idle at the end
	detectionTime    = 3 * token   // time during which a fault may still be undetected
)

// nodeFaults are the faults that a round can apply to one node of a healthy cluster. Each returns a function that
// repairs the fault.
var nodeFaults = []struct {
	name string
	do   func(w *world, h *host) (repair func())
}{
	{"crash", func(w *world, h *host) func() { // the BMC stays reachable
		w.fault(oracle.Loss, untilRest, w.lossOf(h))
		h.powerOff()
		return h.applyPower
	}},
	{"daemon", func(w *world, h *host) func() {
		w.restart(h, w.between(0, 2*grace))
		return func() {}
	}},
	{"cable", func(w *world, h *host) func() {
		w.silence(untilRest, w.silenceOf(h))
		for _, other := range w.hosts {
			if other != h {
				*w.net.blockCount(h.index, other.index)++
				*w.net.blockCount(other.index, h.index)++
			}
		}
		return func() { clear(w.net.blocked) }
	}},
	{"leave", func(w *world, h *host) func() {
		if d := h.d; d != nil {
			d.runOrDefer(arrival, func() { d.engine.leave(d) })
		}
		return func() {
			if d := h.d; d != nil {
				d.runOrDefer(arrival, func() { d.engine.cancelLeave() })
			}
			h.boot()
			w.after(token, h.boot) // in case the node had already left and its daemon was about to exit
		}
	}},
	{"standby", func(w *world, h *host) func() {
		w.submitStandby(h, "on")
		return func() { w.submitStandby(h, "off") }
	}},
	{"resource", func(w *world, h *host) func() {
		for _, rsc := range w.plan.single {
			h.machine.crash(rsc)
		}
		return func() {}
	}},
}

func (w *world) disturb(*step) {
	for _, b := range w.plan.stressors.list {
		if b.disturb != nil && w.chance(2) {
			b.disturb(w)
		}
	}
}

// runRound applies one fault and repairs it.
func (w *world) runRound(s *step) {
	var names []string
	for _, f := range nodeFaults {
		names = append(names, f.name)
	}
	h, f := s.h, nodeFaults[s.choice("fault", w.choices.IntN(len(names)), names...)]
	w.logf("FAULT %s on %s", f.name, h.name)
	repair := f.do(w, h)
	w.checkRecovery(f.name+" of "+h.name, h)
	w.logf("fault %s on %s is repaired", f.name, h.name)
	repair()
	if w.fences != nil && w.fences.off { // the time that the administrator takes to power the node on is not recovery time
		w.runUntil(w.now+maxPowerOnDelay, h.shouldRun)
	}
	w.checkRecovery("the end of "+f.name+" of "+h.name, nil)
	w.endRound(h)
}

// endRound ends the period of a round. The resources of the stressors may still be busy, so the oracle judges only the others.
func (w *world) endRound(faulty *host) {
	w.runUntilOK(w.now+settleLimit, w.now, token/4, func() string {
		if faulty.d == nil || !faulty.holdsLease() {
			return "the node has not rejoined"
		}
		return faulty.d.engine.fencing.unsettled()
	})
	if w.fences == nil && slices.ContainsFunc(w.hosts, func(h *host) bool { return h.machine.isBusyBeyond(token) }) {
		w.endFaults()
		return // a slow start on the node that was lost may still take effect
	}
	w.causeFor(slices.DeleteFunc(sortedKeys(w.described), func(rsc string) bool {
		return slices.Contains(w.plan.single, rsc) || slices.Contains(w.plan.clones, rsc)
	})...)
	w.rest()
}

// checkRecovery checks that all resources that do not depend on a stressor are running within the time bound. If faulty
// is not nil, that node is ignored.
func (w *world) checkRecovery(from string, faulty *host) {
	if w.violation != nil {
		return
	}
	start, bound := w.now, recoveryLimit
	if w.fences != nil {
		bound += fencingAllowance
	}
	w.runUntil(w.now+detectionTime, nil)
	problem := func() string { return w.plan.missingIndependent(w, faulty) }
	if !w.runUntilOK(start+bound, w.now, token/4, problem) && w.violation == nil {
		w.violate(oracle.NoRecovery, fmt.Sprintf("%s, %v after %s", problem(), bound, from))
	}
	w.stats.MaxRecoveryTime = max(w.stats.MaxRecoveryTime, w.now-start)
}

// missingIndependent describes a resource that does not depend on a stressor and is not running as expected. It returns
// "" if there is none.
func (p *plan) missingIndependent(w *world, faulty *host) string {
	dc := w.quorateDC()
	if dc == nil {
		return "there is no DC"
	}
	on := func(rsc string) (n int) {
		for _, h := range w.hosts {
			if h != faulty && dc.core.View().Has(h.id) && h.machine.active[rsc] {
				n++
			}
		}
		return n
	}
	for _, rsc := range append(slices.Clone(p.single), p.stressors.independent()...) {
		if n := on(rsc); n != 1 && (faulty == nil || !faulty.machine.active[rsc] || !dc.core.View().Has(faulty.id)) {
			return fmt.Sprintf("%s is active on %d nodes", rsc, n)
		}
	}
	for _, rsc := range p.clones {
		want := len(w.hosts)
		if faulty != nil {
			want--
		}
		if n := on(rsc); n != want {
			return fmt.Sprintf("%s is active on %d of %d nodes", rsc, n, want)
		}
	}
	for _, h := range w.hosts {
		if rsc := p.stressors.missingInstance(h); rsc != "" && h != faulty && dc.core.View().Has(h.id) {
			return fmt.Sprintf("%s is not active on %s", rsc, h.name)
		}
	}
	return ""
}

// checkSettlesAndIdles checks the end of a history with stressors. Every runnable resource must be active, and the DC
// must stay idle even if node attributes keep changing.
func (w *world) checkSettlesAndIdles() {
	for _, b := range w.plan.stressors.list {
		if b.resolve != nil {
			b.resolve(w)
		}
	}
	start := w.now
	problem := func() string {
		if why := w.unsettled(); why != "" {
			return why
		}
		return w.plan.stressors.unsettled(w)
	}
	if !w.runUntilOK(w.now+finalSettleLimit, w.now+detectionTime, token, problem) && w.violation == nil {
		w.violate(oracle.NoRecovery, fmt.Sprintf("%s, %v after the last fault", problem(), finalSettleLimit))
	}
	w.stats.MaxSettleTime = w.now - start
	w.forbidFencing = true
	before := w.stats
	w.runUntil(w.now+idlePeriod, nil)
	if after := w.stats; w.violation == nil && after.Transitions != before.Transitions {
		w.fail("in %v without faults, the DC ran %d transitions, with %d starts and %d stops", idlePeriod,
			after.Transitions-before.Transitions, after.Starts-before.Starts, after.Stops-before.Stops)
	}
}

// More than maxTransitions transitions within one transitionWindow indicate a transition loop.
const (
	maxTransitions   = 150
	transitionWindow = 10 * token
)

// countTransition counts a transition. In histories with stressors, a transition loop is a violation.
func (w *world) countTransition() {
	w.stats.Transitions++
	if w.now/transitionWindow != w.transitions.window {
		w.transitions.window, w.transitions.n = w.now/transitionWindow, 0
	}
	if w.transitions.n++; w.transitions.n > maxTransitions && w.opt.Stress {
		w.fail("transition loop: the DC ran %d transitions in %v", w.transitions.n, transitionWindow)
	}
}

type transitionCounter struct {
	window time.Duration
	n      int
}
