package simulator

import (
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/test/safety/oracle"
)

// machine is the state of the resources on a host. It outlives the daemon.
type machine struct {
	h          *host
	active     map[string]bool
	ended      map[string]bool          // resources that were active and have stopped
	busyUntil  map[string]time.Duration // when the running agent exits, by resource; agents outlive the daemon
	faults     map[string]agentFault
	runID      string               // identifies the run of cluster services; in /run
	record     map[string]lrm.Entry // the operation record in /run
	runs       map[string]agentRun
	hangsUntil time.Duration // when the last hanging agent ends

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

var agentFaultNames = []string{"crash", "start-fails", "start-hangs", "stop-fails", "monitor-hangs", "start-unkillable"}

func newMachine(h *host) *machine {
	return &machine{h: h, active: map[string]bool{}, ended: map[string]bool{},
		busyUntil: map[string]time.Duration{}, faults: map[string]agentFault{},
		record: map[string]lrm.Entry{}, runs: map[string]agentRun{}}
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

// setActive starts or stops a resource.
func (m *machine) setActive(rsc string, on bool) {
	if on && !m.active[rsc] {
		m.active[rsc] = true
		m.h.w.logf("%s: %s is active", m.h.name, rsc)
		m.h.reportResource(oracle.Active, rsc, "")
		m.h.w.fences.recordStarted(m.h, rsc)
		m.h.w.setGuestPower(m.h, rsc, true)
	}
	if !on && m.active[rsc] {
		delete(m.active, rsc)
		m.ended[rsc] = true
		m.h.w.logf("%s: %s is no longer active", m.h.name, rsc)
		m.h.reportResource(oracle.Inactive, rsc, "")
		m.h.w.setGuestPower(m.h, rsc, false)
	}
}

// canRelease reports whether a node can release its virtual IPs in time. As docs/concepts/guarantees.md states, it cannot if it stalls for
// longer than the guard time, or if its daemon is not running.
func (h *host) canRelease() bool {
	return h.d != nil && !(h.stalled && h.stallDuration > maxCoveredStall) && h.w.now >= max(h.d.began, h.resumed)+releaseTime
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
		m.causeRecovery(op)
		m.hangsUntil = max(m.hangsUntil, w.now+after)
		return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout, Reason: "agent hangs"}, after, nil
	}
	m.h.reportCall(op)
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
		m.causeRecovery(op)
		return failed, after, nil
	}
	injected := m.faults[rsc]
	switch op.Operation {
	case ophistory.Start:
		w.stats.Starts++
		switch injected {
		case startFails:
			delete(m.faults, rsc)
			m.causeRecovery(op)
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
			m.causeRecovery(op)
			return failed, after, nil
		}
		return ophistory.Outcome{}, after, func() {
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

// causeRecovery tells the oracle about an operation that an injected fault makes fail.
func (m *machine) causeRecovery(op ophistory.Op) {
	w := m.h.w
	if w.causeFor(op.Rsc.ID); op.Operation == ophistory.Stop && w.fences != nil {
		w.causeFencing(m.h)
	}
}

// isBusyBeyond reports whether an agent will still be running after d.
func (m *machine) isBusyBeyond(d time.Duration) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.busyUntil)), func(until time.Duration) bool { return until > m.h.w.now+d })
}

// crash kills a resource.
func (m *machine) crash(rsc string) {
	if m.active[rsc] {
		m.h.w.causeFor(rsc, strings.TrimSuffix(rsc, oracle.Promoted(""))) // an instance that loses its role is restarted
		m.setActive(rsc, false)
	}
}

// agentFails kills a resource or makes its next action fail.
func (w *world) agentFails(s *step) {
	const armedFor = 5 * token
	m, rsc := s.h.machine, s.oneOf("resource", slices.Concat(w.plan.single, w.plan.clones)...)
	kind := s.choice("fault", w.choices.IntN(len(agentFaultNames)), agentFaultNames...)
	w.logf("FAULT %s on %s: %s", rsc, s.h.name, agentFaultNames[kind])
	if kind == 0 {
		m.crash(rsc)
		return
	}
	m.faults[rsc] = agentFault(kind)
	w.lastsFor(armedFor)
	w.unlessHealed(armedFor, func() { delete(m.faults, rsc) })
}
