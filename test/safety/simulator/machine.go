package simulator

import (
	"cmp"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// machine is the state of the resources on a host. It outlives the daemon.
type machine struct {
	h          *host
	active     map[string]bool
	ended      map[string]bool          // resources that were active and have stopped
	died       map[string]bool          // resources that have died, and have not been active since
	busyUntil  map[string]time.Duration // when the running agent exits, by resource; agents outlive the daemon
	faults     map[string]agentFault
	record     map[string]lrm.Entry // the operation record in /run
	runs       map[string]agentRun
	hangsUntil time.Duration // when the last hanging agent ends

	// failedStops holds the resources whose most recent stop since the boot failed and requires fencing.
	failedStops map[string]bool
	// awaitsMigrateFrom is true between the arrival of the migratable resource and the next migrate_from or stop.
	awaitsMigrateFrom bool
	// crashed names a resource whose monitors and stops fail, also after a boot.
	crashed string
}

type agentFault int

const (
	startFails agentFault = iota + 1
	startHangs
	stopFails
	monitorHangs
	startUnkillable
)

func newMachine(h *host) *machine {
	return &machine{h: h, active: map[string]bool{}, ended: map[string]bool{}, died: map[string]bool{},
		busyUntil: map[string]time.Duration{}, faults: map[string]agentFault{},
		failedStops: map[string]bool{}, record: map[string]lrm.Entry{}, runs: map[string]agentRun{}}
}

func (m *machine) off() {
	for _, h := range m.h.w.remotes {
		if h.parent == m.h {
			h.parent = nil
			h.setMains(false)
		}
	}
	clear(m.active)
	clear(m.busyUntil)
	clear(m.record)
	clear(m.runs)
	clear(m.faults)
}

// releaseTime is how long a running daemon needs to notice an expired lease and remove its virtual IPs.
const releaseTime = 30 * time.Millisecond

// maxCoveredStall is the longest stall after which a node still releases its virtual IPs within the guard time.
const maxCoveredStall = token/8 - releaseTime

// hasVirtualIP reports whether any virtual IP is active on this machine.
func (m *machine) hasVirtualIP() bool {
	for rsc := range m.active {
		if m.h.w.plan.isVirtualIP[rsc] {
			return true
		}
	}
	return false
}

// setActive starts or stops a resource. When the resource starts, it checks the mutual exclusion invariants.
func (m *machine) setActive(rsc string, on bool) {
	if on && !m.active[rsc] {
		m.active[rsc], m.died[rsc] = true, false
		m.h.w.logf("%s: %s is active", m.h.name, rsc)
		m.h.w.checkVirtualIPUnique(m.h, rsc)
		m.h.w.checkExclusive(m.h, rsc)
		m.h.w.setGuestPower(m.h, rsc, true)
	}
	if !on && m.active[rsc] {
		delete(m.active, rsc)
		m.awaitsMigrateFrom = m.awaitsMigrateFrom && rsc != migratable
		m.ended[rsc] = true
		m.h.w.logf("%s: %s is no longer active", m.h.name, rsc)
		m.h.w.setGuestPower(m.h, rsc, false)
	}
}

// cannotRelease returns why a node is unable to release its virtual IPs in time, or "".
// These are the two limits that docs/guarantees.md states for clusters without fencing:
// the node stalls for longer than the guard time, or its daemon is not running.
func (h *host) cannotRelease() (why string) {
	switch w := h.w; {
	case h.stallDuration > maxCoveredStall && (h.stalled || w.now < h.resumed+releaseTime):
		return "stall"
	case !h.isRemote() && (h.d == nil || w.now < max(h.d.began, h.resumed)+releaseTime):
		return "dead daemon"
	}
	return ""
}

// checkVirtualIPUnique checks that a virtual IP that starts on a host is not active on any other host. Without fencing,
// this cannot be guaranteed if a node is stalled or its daemon is down. Those cases are counted in the statistics and
// are not violations.
func (w *world) checkVirtualIPUnique(on *host, rsc string) {
	if !w.plan.isVirtualIP[rsc] {
		return
	}
	for _, h := range w.machines() {
		if h == on || !h.power || h.cutOff || on.cutOff || !h.machine.active[rsc] {
			continue
		}
		switch cmp.Or(h.cannotRelease(), on.cannotRelease()) {
		case "":
			w.fail("%s is active on %s and %s", rsc, h.name, on.name)
		case "dead daemon":
			w.stats.DuplicateIPsWithoutDaemon++
		default:
			w.stats.DuplicateIPsInStall++
		}
	}
}

// run simulates an agent. It returns the outcome and the duration of op. If then is not nil, the caller must call it
// when the operation ends, to apply the effect.
func (m *machine) run(op ophistory.Op) (out ophistory.Outcome, after time.Duration, then func()) {
	w, rsc := m.h.w, op.Rsc.ID
	after = w.between(3*time.Millisecond, 50*time.Millisecond)
	if w.plan.isVirtualIP[rsc] {
		after = w.between(time.Millisecond, 2*time.Millisecond)
	}
	hang := func() (ophistory.Outcome, time.Duration, func()) {
		after := timeoutOf(op)
		m.hangsUntil = max(m.hangsUntil, w.now+after)
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout, Reason: "agent hangs"}, after, nil
	}
	switch op.Operation {
	case ophistory.Stop, ophistory.MigrateTo:
		if !w.plan.isVirtualIP[rsc] { // a virtual IP is checked when it is removed, because a withdrawal may come first
			m.h.checkStopNeeded(rsc, op.Operation)
		}
	case ophistory.Demote:
		m.h.checkStopNeeded(promotedRole, op.Operation)
	}
	if out, after, ok := m.stressorOutcome(op); ok {
		return out, after, nil
	}
	if out, finish, handled := m.runWorkload(op); handled {
		if op.Operation == ophistory.MigrateTo {
			after += w.plan.workloads.migrationTime
		}
		return out, after, finish
	}
	after += m.extraDuration(op)
	failed := ophistory.Outcome{RC: ophistory.RCError, Reason: "agent fails"}
	if rsc == m.crashed && op.Operation != ophistory.Start {
		return failed, after, nil
	}
	injected := m.faults[rsc]
	switch op.Operation {
	case ophistory.Start:
		w.stats.Starts++
		switch injected {
		case startFails:
			delete(m.faults, rsc)
			return failed, after, nil
		case startHangs:
			delete(m.faults, rsc)
			return hang()
		}
		return ophistory.Outcome{}, after, func() { m.setActive(rsc, true) }
	case ophistory.Stop:
		w.stats.Stops++
		if injected == stopFails && m.active[rsc] {
			delete(m.faults, rsc)
			return failed, after, nil
		}
		return ophistory.Outcome{}, after, func() {
			if w.plan.isVirtualIP[rsc] {
				m.h.checkStopNeeded(rsc, op.Operation)
			}
			m.setActive(rsc, false)
			w.fences.recordStopped(m.h, rsc)
		}
	case ophistory.Monitor:
		if injected == monitorHangs && op.IntervalMS > 0 {
			delete(m.faults, rsc)
			return hang()
		}
		if !m.active[rsc] {
			out.RC = ophistory.RCNotRunning
			w.fences.recordStopped(m.h, rsc)
		}
	}
	return out, after / 4, nil
}

// recordStop updates failedStops if r is the result of a stop.
func (m *machine) recordStop(r ophistory.Result) {
	if r.Op.Operation != ophistory.Stop {
		return
	}
	if r.Failed() && r.Op.Attr("CRM_meta_on_fail") != "block" {
		m.failedStops[r.Op.Rsc.ID] = true
	} else {
		delete(m.failedStops, r.Op.Rsc.ID)
	}
}
