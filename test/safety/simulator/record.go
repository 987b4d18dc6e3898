package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/connection"
)

// agentRun is the latest recorded action of a resource on a machine. It outlives the daemon.
type agentRun struct {
	callID int
	out    ophistory.Outcome
	// endsAt is when the result of the action becomes known. exitsAt is when the agent's processes exit, which is later
	// if they cannot be killed.
	endsAt, exitsAt time.Duration
}

// restore loads the machine's operation record into the core. uuid identifies the daemon.
func (e *executor) restore(uuid string) {
	e.persistent = true
	if m := e.h.machine; m.runID == "" || e.h.leaseExpiry == 0 {
		m.runID = uuid
	}
	e.core.SetServices(lrm.Services{RunID: e.h.machine.runID, Agent: func(graph.Resource) *ophistory.Agent { return &ophistory.Agent{} }})
	var entries []lrm.Entry
	for _, rsc := range slices.Sorted(maps.Keys(e.h.machine.record)) {
		entries = append(entries, e.h.machine.record[rsc])
	}
	e.core.Restore(lrm.Now{Time: e.h.wall()}, entries)
	e.after(0, timer, func() { e.step((*lrm.Core).Tick) })
}

func (e *executor) save(entry lrm.Entry) {
	switch {
	case !e.persistent:
	case entry.Empty():
		delete(e.h.machine.record, entry.Rsc.ID)
	default:
		e.h.machine.record[entry.Rsc.ID] = entry
	}
}

// stopRecorded stops all resources without a command from the DC, as a node does after it was cut off from its storage. It
// returns the time until that is done, because no stop can succeed while an earlier agent has not exited.
func (m *machine) stopRecorded() (wait time.Duration) {
	h, boots := m.h, m.h.boots
	for _, run := range m.runs {
		wait = max(wait, run.exitsAt-h.w.now+time.Millisecond)
	}
	h.w.after(wait, func() {
		if h.boots != boots || h.d != nil {
			return
		}
		for _, rsc := range slices.Sorted(maps.Keys(m.record)) {
			m.setActive(rsc, false)
			h.w.fences.recordStopped(h, rsc)
		}
		clear(m.record)
	})
	return wait
}

// adopt waits for an agent that an earlier daemon started.
func (e *executor) adopt(r lrm.Run) {
	run, now := e.h.machine.runs[r.Op.Rsc.ID], e.h.w.now
	if run.callID != r.CallID {
		e.after(0, timer, func() { e.ended(r.ID, ophistory.Outcome{Status: cib.ExecCancelled}) })
		return
	}
	e.reportUnkillable(r, run)
	e.after(max(0, run.exitsAt-now)+time.Microsecond, timer, func() { e.ended(r.ID, run.out) })
}

func (e *executor) reportUnkillable(r lrm.Run, run agentRun) {
	if now := e.h.w.now; run.exitsAt > max(run.endsAt, now) {
		e.after(max(0, run.endsAt-now), timer, func() {
			e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Unkillable(now, r.ID, run.out) })
		})
	}
}

// hangInKernel injects the startUnkillable fault, if it is armed: the start times out, survives SIGKILL, and takes
// effect later. It returns how long the agent outlives its timeout, or 0.
func (m *machine) hangInKernel(op ophistory.Op) time.Duration {
	w, rsc := m.h.w, op.Rsc.ID
	if m.faults[rsc] != startUnkillable || op.Operation != ophistory.Start || w.plan.isVirtualIP[rsc] { // the virtual IP agent is built in and has no process
		return 0
	}
	m.faults[rsc] = startHangs
	if w.fences != nil { // the stop that follows times out
		w.causeFencing(m.h)
	}
	extra := w.between(token, 3*timeoutOf(op))
	m.hangsUntil = max(m.hangsUntil, w.now+timeoutOf(op)+extra)
	w.logf("%s: the start of %s cannot be killed for %v", m.h.name, rsc, extra)
	return extra
}

// syncRecord passes the current CIB and membership to the executor's lrm.Core.
func (e *engine) syncRecord() {
	before := e.membershipID
	if e.membershipID = e.currentView().MembershipID(); before != "" && before != e.membershipID {
		e.executor.step((*lrm.Core).CancelConnectionMonitors)
		e.router.step((*connection.Core).HangUpManaged)
	}
	e.executor.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect {
		return c.Document(now, e.d.core.Document(), e.d.h.idText(), e.membershipID)
	})
}

// unprobed is the ID of a resource that no node probes and whose start is delayed. Only the operation record shows
// where it runs.
const unprobed = "unprobed"

// hasUnprobed reports whether a layout has the resource "unprobed".
func (w *world) hasUnprobed() bool { return w.settings.flag("unprobed", w.opt.Seed%3 == 0) }

func configureUnprobed(doc *cib.Document) {
	addTo(doc, "resources", []string{strings.Replace(primitive(unprobed, "Dummy"), `name="start"`, `name="start" start-delay="700ms"`, 1)})
	addTo(doc, "constraints", []string{fmt.Sprintf(`<rsc_location id="never" rsc="%s" resource-discovery="never">`+
		`<rule id="never-rule" score="0"><expression id="never-any" attribute="#uname" operation="defined"/></rule></rsc_location>`, unprobed)})
}
