package simulator

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/connection"
	"gpcs/test/safety/oracle"
)

// executor runs the resource operations of one daemon on a simulated machine. It models package engine/executor.
type executor struct {
	*process
	core    *lrm.Core
	epoch   int64 // incremented by each withdrawal
	wake    alarm
	aborted map[int]bool
	results func(ophistory.Result)
	router  *router // nil on remote nodes

	running  []lrm.Run // the operations that the core has begun, and whose end it has not been told
	reported []int     // the call IDs of the one-time operations whose results it has reported

	persistent bool // the operation record outlives the daemon

	withdrawing int  // number of withdrawals in progress
	recheckDue  bool // a recheck must run when all withdrawals have finished
}

func (e *executor) step(ev func(c *lrm.Core, now lrm.Now) []lrm.Effect) {
	w, h := e.h.w, e.h
	for _, f := range ev(e.core, lrm.Now{Time: h.wall(), Epoch: e.epoch, NoLease: !h.mayActivate()}) {
		h.traceExecutor(f)
		switch f := f.(type) {
		case lrm.Run:
			e.checkRun(f)
			w.script.runAgent(e, f)
		case lrm.Save:
			e.save(f.Entry)
		case lrm.Abort:
			e.aborted[f.ID] = true
			if e.router != nil {
				e.router.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Abort(now, f.ID) })
			}
			e.after(0, timer, func() { e.ended(f.ID, ophistory.Outcome{Status: cib.ExecCancelled}) })
		case lrm.Ran:
			h.noteDeviceMonitor(f.Result)
			if r := f.Result; r.Failed() && !r.Op.Probe() {
				w.stats.Failures++
			}
			if r := f.Result; r.Op.IntervalMS == 0 || r.RC != 0 {
				w.logf("%s: %s returned %d status %d", h.name, r.Op.Key(), r.RC, r.Status)
			}
		case lrm.Report:
			r := f.Result
			e.checkReport(r)
			r.RunAt += int64(h.clockOffset.Seconds()) // convert to the node's own clock
			r.RCChange += int64(h.clockOffset.Seconds())
			e.results(r)
		case lrm.Wake:
			e.wake.set(e.process, f.At, func() { e.step((*lrm.Core).Tick) })
		}
	}
}

func (e *executor) do(op ophistory.Op) (id int) {
	e.step(func(c *lrm.Core, now lrm.Now) (effects []lrm.Effect) {
		id, effects = c.Do(now, op)
		return effects
	})
	return id
}

func (e *executor) cancel(rsc, operation string, intervalMS int64) (found bool) {
	e.step(func(c *lrm.Core, now lrm.Now) (effects []lrm.Effect) {
		found, effects = c.Cancel(now, rsc, operation, intervalMS)
		return effects
	})
	return found
}

func (e *executor) ended(id int, out ophistory.Outcome) {
	e.running = slices.DeleteFunc(e.running, func(r lrm.Run) bool { return r.ID == id })
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Ended(now, id, out) })
}

// run runs an operation on the machine. It first waits for any agent that an earlier daemon left running for the same
// resource.
func (e *executor) run(r lrm.Run) {
	if r.Adopt {
		e.adopt(r)
		return
	}
	if isConnection(r.Op.Rsc) {
		if begins := r.Op.Operation == ophistory.Start || r.Op.Operation == ophistory.MigrateFrom; begins && r.Epoch < e.epoch {
			e.after(0, timer, func() { e.ended(r.ID, ophistory.NotStarted("isolated")) })
			return
		}
		e.router.manage(r)
		return
	}
	m, w, rsc := e.h.machine, e.h.w, r.Op.Rsc.ID
	if wait := m.busyUntil[rsc] - w.now; wait > 0 {
		e.after(wait, timer, func() {
			if !e.aborted[r.ID] {
				e.run(r)
			}
		})
		return
	}
	refused := func() bool {
		endsWithLease := w.plan.isVirtualIP[rsc] || e.h.killsWithLease(rsc)
		return endsWithLease && r.Op.Operation == ophistory.Start && r.Epoch < e.epoch
	}
	if refused() {
		e.after(0, timer, func() { e.ended(r.ID, ophistory.NotStarted("isolated")) })
		return
	}
	extra := m.hangInKernel(r.Op)
	out, after, then := m.run(r.Op)
	run := agentRun{callID: r.CallID, out: out, endsAt: w.now + after, exitsAt: w.now + after + extra}
	if r.CallID != 0 && !w.plan.isVirtualIP[rsc] { // the built-in virtual IP agent leaves no exit status
		m.runs[rsc] = run
	}
	if extra > 0 {
		after, then = after+extra, func() { m.setActive(rsc, true) }
		e.reportUnkillable(r, run)
	}
	m.busyUntil[rsc] = w.now + after
	power := e.h.boots
	end := func(alive bool) {
		if e.h.boots != power {
			return // the agent died with the machine
		}
		if then != nil && (!alive || !refused()) {
			then()
		}
		if !alive || e.aborted[r.ID] {
			return
		}
		if refused() {
			out = ophistory.NotStarted("isolated")
		}
		e.ended(r.ID, out)
	}
	w.after(after, func() {
		if !e.dead {
			e.runOrDefer(timer, func() { end(true) })
		} else {
			end(false) // the agent finishes even though the daemon has died
		}
	})
}

// withdraw closes the connections to remote nodes and, after a short delay, removes the virtual IPs.
func (e *executor) withdraw() {
	e.epoch++
	e.withdrawing++
	w, m := e.h.w, e.h.machine
	connections := e.router.core.Connections()
	e.router.step((*connection.Core).HangUp)
	maxDelay := 2 * time.Millisecond
	if w.qnetd != nil { // use a longer delay, to detect a node that responds to qnetd before removing its virtual IPs
		maxDelay = 25 * time.Millisecond
	}
	e.after(w.between(500*time.Microsecond, maxDelay), timer, func() {
		e.killPromised()
		var gone []string
		for _, rsc := range w.plan.virtualIPs {
			if m.active[rsc] {
				gone = append(gone, rsc)
				e.h.reportResource(oracle.Call, rsc, oracle.Withdraw)
			}
			m.setActive(rsc, false)
		}
		e.core.Withdrawn(lrm.Now{Time: e.h.wall(), Epoch: e.epoch}, append(gone, connections...))
		if e.withdrawing--; e.recheckDue {
			e.recheck()
		}
	})
}

// recheck probes the withdrawn resources, as soon as all withdrawals have finished.
func (e *executor) recheck() {
	if e.recheckDue = e.withdrawing > 0; !e.recheckDue {
		e.step((*lrm.Core).Recheck)
	}
}
