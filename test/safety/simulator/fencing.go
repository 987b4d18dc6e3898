package simulator

import (
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
	"gpcs/test/safety/oracle"
)

// Mutants that disable fencing rules.
const (
	// recoverWithoutProof recovers a node's resources before the node is fenced.
	recoverWithoutProof Mutant = "recover resources without proof of fencing"
	// recoverWithoutRecord omits fencing records from the ledger.
	recoverWithoutRecord Mutant = "omit fencing records from the ledger"
	// skipStatusCheck trusts a device's success response without checking the power status.
	skipStatusCheck Mutant = "skip the power status check"
	// firstDeviceOnly uses only the first device of each fencing level.
	firstDeviceOnly Mutant = "use only the first device of a fencing level"
	// noWaitForAll disables wait_for_all, so one node of two can act alone after a boot.
	noWaitForAll Mutant = "disable wait_for_all"
)

// fencerDriver performs the effects of one daemon's fencer.Core. It models package engine/fencer/service.
type fencerDriver struct {
	e               *engine
	core            *fencer.Core
	wake            alarm
	due             bool
	targets         map[int]string  // target names, by the controller's plan number
	pendingRequests map[string]bool // administrator requests that have no response yet
	// hasAgents is set while the controller assumes that an agent runs. That can outlast an agent whose daemon has died.
	hasAgents bool
}

func newFencing(e *engine) *fencerDriver {
	if e.d.h.w.fences == nil {
		return nil
	}
	return &fencerDriver{e: e, core: fencer.New(fencer.Config{Self: e.d.self.ID, Name: e.d.h.name, ID: e.uuid}),
		targets: map[int]string{}, pendingRequests: map[string]bool{}}
}

func (f *fencerDriver) step(ev func(c *fencer.Core, now time.Time) []fencer.Effect) {
	if f == nil {
		return
	}
	d, w := f.e.d, f.e.d.h.w
	s := coordinator.FencerCluster(d.core.Status(), f.e.currentView(), d.h.holdsLease())
	s.Doc, s.Suspects = d.core.Document(), d.suspects
	w.fences.departed[d.h] = departedFile{states: controller.Departed(s.Doc, s.View.AfterDepartures(s.LeftMembers)), boots: d.h.boots}
	now := d.h.wall()
	effects := f.core.Cluster(now, s)
	for effects = append(effects, ev(f.core, now)...); len(effects) > 0; effects = effects[1:] {
		d.h.traceFencer(effects[0])
		switch e := effects[0].(type) {
		case fencer.Send:
			w.fences.noteOrder(e)
			if dropped := e.IsReply() && w.fences.dropReplies; !dropped && !d.sendCommand(e.To, command{from: d.self.ID, fencing: &e}) {
				effects = append(effects, f.core.SendFailed(now, e, errors.New("peer is lost"))...)
			}
		case fencer.RunDevice:
			f.runDevice(e)
		case fencer.AbortDevice:
			w.fences.endFlight(e.ID)
		case fencer.ReadMetadata:
			effects = append(effects, f.core.MetadataRead(now, e.Seq, nil)...)
		case fencer.Test:
			w.fences.test(d, e.Device, func(err error) {
				f.step(func(c *fencer.Core, now time.Time) []fencer.Effect { return c.Tested(now, e.Device, err) })
			})
		case fencer.Reset:
			d.selfFence.requestReset()
		case fencer.Expel:
			d.after(0, timer, func() { d.expel(e) })
		case fencer.Report:
			f.report(e)
		case fencer.Answer:
			w.logf("%s: response to %s: %s %v", d.h.name, e.ID, e.Error, e.Lost)
			delete(f.pendingRequests, e.ID)
			w.script.observe(e)
		case fencer.Wake:
			f.wake.set(&d.process, e.At, func() { f.step((*fencer.Core).Tick) })
		case fencer.Note:
			w.logf("%s: fencer: %s", d.h.name, e.Text)
		}
	}
}

func (d *daemon) expel(e fencer.Expel) {
	w := d.h.w
	events := d.judge.Expel(membership.Peer{ID: e.ID, Incarnation: e.Incarnation}, e.IfSilent, d.h.now())
	if len(events) > 0 {
		w.fences.noteExpulsion(d.h, w.hosts[e.ID-1])
	}
	d.handleLinkEvents(events)
}

// noteDeviceMonitor passes the successful start or monitor of a fence device to the fencer.
func (h *host) noteDeviceMonitor(r ophistory.Result) {
	d, op := h.d, r.Op
	if d == nil || op.Rsc.Class != "stonith" || r.RC != ophistory.RCOK || op.Operation != ophistory.Start && op.IntervalMS == 0 {
		return
	}
	run := fence.MonitorRun{Interval: time.Duration(op.IntervalMS) * time.Millisecond, Timeout: timeoutOf(op)}
	d.after(0, timer, func() {
		d.engine.fencing.step(func(c *fencer.Core, now time.Time) []fencer.Effect { return c.Monitored(now, op.Rsc.ID, run) })
	})
}

func (f *fencerDriver) changed() {
	if f == nil || f.due {
		return
	}
	f.due = true
	f.e.d.after(f.e.d.h.w.between(0, 200*time.Microsecond), timer, func() {
		f.due = false
		f.step((*fencer.Core).Tick)
	})
}

func (f *fencerDriver) report(r fencer.Report) {
	d, w := f.e.d, f.e.d.h.w
	if e, ok := r.Event.(fence.Ended); ok {
		w.logf("%s: plan %d ended: %v %q", d.h.name, r.Seq, e.OK, e.Failures)
		if !e.OK && !e.Spared {
			if target := w.hostNamed(f.targets[r.Seq]); target != nil && !target.isRemote() {
				w.trigger(onFailedFencing, target)
			}
		}
		delete(f.targets, r.Seq)
	}
	if agents, ok := r.Event.([]controller.RunningAgent); ok {
		f.hasAgents = len(agents) > 0
	}
	d.after(0, timer, func() { f.e.step(r.Deliver(f.e.ctl, f.e.d.h.wall())) })
}

// handleControllerEffect forwards a controller effect to the fencer.
func (f *fencerDriver) handleControllerEffect(e controller.Effect) {
	if f == nil {
		return
	}
	if plan, ok := e.(controller.Fence); ok {
		w := f.e.d.h.w
		plan.Request.Random = w.rnd.Float64()
		f.targets[plan.Seq] = plan.Request.Target
		switch w.opt.Mutant {
		case firstDeviceOnly:
			plan.Doc = firstOfLevels(plan.Doc)
		case recoverWithoutProof, recoverRemoteWithoutProof:
			if w.opt.Mutant == recoverRemoteWithoutProof && !w.hostNamed(plan.Request.Target).isRemote() {
				break
			}
			f.e.step(f.e.ctl.Proven(f.e.d.h.wall(), plan.Seq, fence.Proven{Proof: "none"}))
		}
		w.trigger(onFencing, f.e.d.h)
		if plan.Request.Action == fence.On {
			w.fences.checkNotBeingFenced(f.e.d, "unfencing", plan.Request.Target)
		}
		e = plan
	}
	f.step(func(c *fencer.Core, now time.Time) []fencer.Effect { return c.Controller(now, e) })
}

// firstOfLevels leaves only the first device in each level of the topology.
func firstOfLevels(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	for _, l := range doc.Section("fencing-topology").SelectElements("fencing-level") {
		first, _, _ := strings.Cut(l.SelectAttrValue("devices", ""), ",")
		l.CreateAttr("devices", first)
	}
	return doc
}

// withoutRecords returns r without the operations that add fencing ledger records.
func withoutRecords(r txn.Request) txn.Request {
	r.Ops = slices.DeleteFunc(slices.Clone(r.Ops), func(o cib.Op) bool { return strings.Contains(o.XML, "<fence_event") })
	return r
}

// runDevice runs a job from the DC on a device. It checks that a node without quorum does not fence a node outside
// its own partition, unless the administrator requested it or no-quorum-policy is "ignore".
func (f *fencerDriver) runDevice(e fencer.RunDevice) {
	d, w := f.e.d, f.e.d.h.w
	w.logf("%s: %s of %s with %s", d.h.name, e.Job.Action, e.Job.Target, e.Job.Device.ID)
	if e.Job.Action != fence.Status {
		w.trigger(onFenceAgent, d.h)
	}
	target := w.hostNamed(e.Job.Target)
	isMember := func() bool { return !target.isRemote() && viewNode(f.e.currentView(), target).Incarnation != 0 }
	if (e.Job.Action == fence.Off || e.Job.Action == fence.Reboot) && !isMember() {
		w.period.rejoins.deviceRuns(target, strings.HasPrefix(e.Job.Device.ID, "feed-"))
	}
	w.fences.beginFlight(d, e)
	w.fences.runJob(d, e.Job, func() (inForce bool) {
		f.step(func(c *fencer.Core, _ time.Time) []fencer.Effect { inForce = c.BeginAttempt(e.ID); return nil })
		// A partition without quorum may fence one of its own members, for example after a failed stop. That does not
		// affect the resources of other partitions.
		if inForce && !f.e.currentView().Quorate && e.Job.Action != fence.On && !w.fences.isRequested[target.name] && !isMember() &&
			w.plan.workloads.noQuorumPolicy() != "ignore" {
			w.fail("%s fences %s without a quorum", d.h.name, target.name)
		}
		if inForce && !d.h.mayActivate() && !w.conf.votes.TwoNode && (e.Job.Action == fence.Off || e.Job.Action == fence.Reboot) {
			w.fail("%s fences %s in a quorate view, but without a lease", d.h.name, target.name)
		}
		return inForce
	}, func(r fence.Reply) {
		w.fences.endFlight(e.ID)
		f.step(func(c *fencer.Core, now time.Time) []fencer.Effect { return c.DeviceFinished(now, e.ID, r) })
	})
}

func (f *fencerDriver) request(ask controller.FenceRequest) {
	ask.Origin, ask.Client = f.e.d.h.name, "stonith_admin"
	f.step(func(c *fencer.Core, now time.Time) []fencer.Effect {
		id, effects := c.Request(now, ask)
		f.pendingRequests[id] = true
		return effects
	})
}

func (f *fencerDriver) unsettled() string {
	switch {
	case f == nil:
		return ""
	case f.core.Fencing("") || f.hasAgents || f.e.d.h.w.fences.runningAgents > 0 || len(fence.Pending(f.e.d.core.Document())) > 0:
		return "a node is being fenced"
	case len(f.pendingRequests) > 0:
		return "an administrator's fencing request has no response"
	}
	return ""
}

// restartIfFenced restarts the daemon if the CIB records this node as fenced, and reports whether it did.
func (e *engine) restartIfFenced(doc *cib.Document) bool {
	h := e.d.h
	if e.fencing == nil {
		return false
	}
	verdict := coordinator.JudgeOwnFencing(doc, e.currentView(), e.executor.core.RecordState)
	if verdict == coordinator.NotFenced {
		return false
	}
	if verdict == coordinator.MissedReset && h.clock.lag > 0 {
		h.w.logf("%s: recorded as fenced by its watchdog, which had stopped with its clock; resetting", h.name)
		h.reset()
		return true
	}
	h.w.logf("%s: recorded as fenced but still running (verdict %d); restarting", h.name, verdict)
	for _, rsc := range h.w.plan.virtualIPs {
		h.reportResource(oracle.Call, rsc, oracle.Withdraw)
		h.machine.setActive(rsc, false)
	}
	downtime := 10 * time.Millisecond
	if verdict == coordinator.CutOff {
		downtime += h.machine.stopRecorded()
	}
	delete(h.w.fences.departed, h)
	h.restartDaemon(downtime)
	return true
}
