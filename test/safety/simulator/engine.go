package simulator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/fence"
	"gpcs/internal/remote/connection"
	"gpcs/test/safety/oracle"
)

// engine connects the controller, the executor and the cluster core, as package daemon does. The methods that the
// daemon calls are no-ops if the engine is nil.
type engine struct {
	d        *daemon
	ctl      *controller.Controller
	executor *executor
	uuid     string

	wake            alarm
	stateDue        bool
	documentDue     bool
	seenCIB         *cib.Document
	membershipID    string // as of the latest call of syncRecord
	tracker         coordinator.Tracker
	view            controller.View
	commands        ophistory.Commands
	beginnings      ophistory.PendingFilter
	results         []ophistory.Result
	recording       bool
	requestSeq      int
	lastTransition  int // number of the latest transition that this node began as the DC
	leaving         bool
	announcing      bool          // true while a change of this node's leftrunning records is in flight
	removalDue      bool          // true while removeOwnRecords is trying to remove them
	shutdownPending bool          // true while a change of the shutdown attribute is in flight
	nextShutdown    *string       // value to submit when the pending request has ended, or nil
	fencing         *fencerDriver // nil without fencing
	router          *router
}

// command is a message between the engines of two nodes.
type command struct {
	view   uint64
	key    string
	act    *graph.Action // nil if the message is a refusal
	from   uint32
	reload bool // reload corosync.conf
	// finished holds the keys of the actions that the sender has completed.
	finished []string
	// queried holds the keys of a controller.Query.
	queried []string
	// fencing is a message between fencers.
	fencing *fencer.Send
}

func newEngine(d *daemon, doc *cib.Document) *engine {
	e := &engine{d: d, uuid: fmt.Sprintf("%s-%d", d.h.name, d.self.Incarnation)}
	e.fencing = newFencing(e)
	e.ctl = controller.New(controller.Config{UUID: e.uuid, Version: version.DC, FeatureSet: version.Features,
		ClusterName: clusterName, Processors: processors(d.h.w), LastRecord: fence.LastHash(d.h.ledger.list),
		HaveWatchdog: d.h.w.fences != nil && d.h.w.fences.sbd != nil, Schedule: d.h.w.schedule, Resumed: d.h.leaseExpiry != 0})
	e.executor = &executor{process: &d.process, core: lrm.New(ophistory.LastCallID(doc, fmt.Sprint(d.h.id))), aborted: map[int]bool{}, results: e.result}
	e.router = newRouter(e)
	e.executor.router = e.router
	e.executor.restore(e.uuid)
	e.documentChanged() // the daemon also passes on its initial CIB
	return e
}

func (e *engine) step(effects []controller.Effect) {
	w := e.d.h.w
	for _, f := range effects {
		w.script.observe(f)
		e.d.h.traceController(f)
		switch f := f.(type) {
		case controller.Note:
			w.logf("%s: controller: %s (transition %d)", e.d.h.name, f.Text, f.Transition)
			if f.Transition > e.lastTransition {
				e.lastTransition = f.Transition
				w.countTransition()
			}
		case controller.Finished:
			if f.Stuck { // no simulated configuration has contradictory constraints
				w.fail("%s: the orderings of transition %d form a loop", e.d.h.name, f.Number)
			}
		case controller.Wake:
			e.wake.set(&e.d.process, f.At, func() { e.step(e.ctl.Tick(e.d.h.wall())) })
		case controller.Submit:
			e.submit(f.Request, func(err error) {
				if e.syncCIB() { // as in package daemon, the controller must see the change before it decides again
					e.step(e.ctl.Submitted(e.d.h.wall(), f.Seq, err))
				}
			})
		case controller.Query:
			e.d.sendCommand(f.Node, command{from: e.d.self.ID, queried: f.Keys})
		case controller.Execute:
			e.send(f)
		case controller.Fence, controller.Spare, controller.Lost, controller.StopFencing, controller.FenceAnswer:
			e.fencing.handleControllerEffect(f)
		}
	}
}

func (e *engine) send(f controller.Execute) {
	d := e.d
	if d.h.w.opt.Mutant == staleRouter && f.Act.Router != "" {
		f.Node = d.h.w.plan.remotes.firstRouter(f.Act.NodeID, f.Node)
	}
	if ophistory.Activates(f.Act.Operation) {
		d.h.w.fences.checkNotBeingFenced(d, f.Act.Key, f.Act.Node, f.Act.Attr("CRM_meta_migrate_target"))
	}
	c := command{view: f.View, key: f.Key, act: f.Act}
	c.from = d.self.ID
	if f.Node == d.self.ID {
		d.handleCommand(c)
		return
	}
	if d.obeyedView(d.self.ID) != f.View && d.h.w.opt.Mutant != obeyStaleDC {
		d.after(d.h.w.between(20*time.Microsecond, 200*time.Microsecond), timer, func() { d.handleCommand(command{key: f.Key}) })
		return
	}
	if !d.sendCommand(f.Node, c) {
		d.after(0, timer, func() {
			e.step(e.ctl.Failed(d.h.wall(), f.Key, fmt.Errorf("node %d cannot be reached", f.Node)))
		})
	}
}

func (e *engine) submit(r txn.Request, done func(error)) {
	e.submitForReply(r, func(reply replica.Reply) { done(reply.Err) })
}

func (e *engine) submitForReply(r txn.Request, done func(replica.Reply)) {
	d := e.d
	r.Origin = d.h.name
	d.h.traceJSON("submits", r)
	switch d.h.w.opt.Mutant {
	case recoverWithoutRecord:
		r = withoutRecords(r)
	case keepHistory:
		r.Ops = slices.DeleteFunc(slices.Clone(r.Ops), func(o cib.Op) bool {
			return slices.ContainsFunc(d.h.w.remotes, func(h *host) bool { return o.Path == cib.NodeStatePath(h.name)+"/lrm" })
		})
	}
	d.after(d.h.w.between(0, 200*time.Microsecond), timer, func() {
		d.calls[r.ID] = &call{id: r.ID, done: func(reply replica.Reply) {
			d.after(0, timer, func() { done(reply) })
		}}
		d.inLoop(func() { d.applyEffects(d.core.StepReplica(replica.Submit{Request: r}, d.h.wall())) })
	})
}

// stateChanged schedules a membership update for the controller.
func (e *engine) stateChanged() {
	if e == nil || e.stateDue {
		return
	}
	e.stateDue = true
	e.fencing.changed()
	e.d.after(e.d.h.w.between(0, 200*time.Microsecond), timer, func() {
		e.stateDue = false
		a := e.tracker.Update(e.d.core.Status(), e.nodes())
		if a.Withdraw {
			e.executor.core.LeaseLost()
			e.withdraw()
		}
		if a.Recheck {
			e.executor.recheck()
		}
		if a.MemberLost {
			e.router.step(func(c *connection.Core, now time.Time) []connection.Effect { c.MemberLost(now); return nil })
		}
		if a.View != nil {
			e.view = *a.View
			e.d.h.traceView(e.view)
			e.offerLedger()
			e.syncRecord()
			e.step(e.ctl.View(e.d.h.wall(), e.view))
		}
	})
}

// closeConnections closes the remote connections of a daemon that has died.
func (e *engine) closeConnections() {
	if e != nil {
		e.router.close()
	}
}

// withdraw releases the virtual IPs and the connections to remote nodes.
func (e *engine) withdraw() {
	if e != nil && !coordinator.RetentionOf(e.d.core, e.d.h.name).KeepsAll && e.d.h.w.opt.Mutant != keepVirtualIPs {
		e.executor.withdraw()
	}
}

func (e *engine) nodes() []coordinator.Node {
	var nodes []coordinator.Node
	for _, h := range e.d.h.w.hosts {
		if e.d.conf.has(h.id) {
			nodes = append(nodes, coordinator.Node{ID: h.id, Name: h.name})
		}
	}
	return nodes
}

// currentView returns the current membership in the form that the controller uses.
func (e *engine) currentView() controller.View { return coordinator.View(e.d.core.Status(), e.nodes()) }

// viewNode returns the entry of h in a view, or the zero Node if h is not configured.
func viewNode(v controller.View, h *host) controller.Node {
	if i := slices.IndexFunc(v.Nodes, func(n controller.Node) bool { return n.ID == h.id }); i >= 0 {
		return v.Nodes[i]
	}
	return controller.Node{}
}

// documentChanged schedules a CIB update for the controller.
func (e *engine) documentChanged() {
	if e == nil || e.documentDue {
		return
	}
	e.documentDue = true
	e.d.after(e.d.h.w.between(0, 200*time.Microsecond), timer, func() {
		e.documentDue = false
		e.syncCIB()
	})
}

// syncCIB passes the current CIB to the controller. It returns false if the CIB shows that this node was fenced, in
// which case the daemon has exited.
func (e *engine) syncCIB() bool {
	doc := e.d.core.Document()
	if doc == e.seenCIB {
		return true
	}
	e.seenCIB = doc
	if e.d.h.ledger.merge(doc) {
		e.d.h.w.fences.checkRecords(e.d.h.ledger.list)
	}
	e.fencing.step((*fencer.Core).Tick)
	if e.restartIfFenced(doc) {
		return false
	}
	e.router.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Document(now, doc) })
	e.syncRecord()
	e.step(e.ctl.Document(e.d.h.wall(), doc))
	e.removeOwnRecords()
	if e.leaving && !e.shutdownPending && !controller.WantsToLeave(doc, fmt.Sprint(e.d.h.id)) {
		e.setShutdown(fmt.Sprint(e.d.h.wall().Unix())) // repeat the request, as package daemon does
	}
	return true
}

// obeyedView returns the number of the view in which this node accepts commands from dc.
func (d *daemon) obeyedView(dc uint32) uint64 {
	return d.core.View().CommandView(dc, d.core.Open(), d.core.Isolated())
}

// handleCommand handles a message from another engine. It does not run an action that was decided in a different view
// or that is a duplicate.
func (d *daemon) handleCommand(c command) {
	if c.reload {
		d.reload()
		return
	}
	e, w := d.engine, d.h.w
	switch {
	case c.fencing != nil:
		e.fencing.step(func(f *fencer.Core, now time.Time) []fencer.Effect {
			return f.Receive(now, c.from, c.fencing.Kind, c.fencing.Payload)
		})
		return
	case c.queried != nil:
		if keys := e.commands.NotInProgress(c.queried); len(keys) > 0 {
			d.sendCommand(c.from, command{from: d.self.ID, finished: keys})
		}
		return
	case c.finished != nil:
		if e.syncCIB() {
			e.step(e.ctl.Finished(e.d.h.wall(), c.finished))
		}
		return
	case c.act == nil:
		e.step(e.ctl.Refused(e.d.h.wall(), c.key))
		return
	}
	present := coordinator.AcceptingView(d.core.Status(), d.h.holdsLease(), d.judge.AgreedTolerance(), c.from, c.act)
	if w.opt.Mutant == obeyStaleDC && d.core.View() != nil {
		present = c.view
	}
	op, disposition := e.commands.Accept(ophistory.Command{View: c.view, Key: c.key, Action: c.act}, present)
	switch disposition {
	case ophistory.Refuse:
		w.logf("%s: command %s of view %d refused", d.h.name, c.act.Key, c.view)
		answer := command{key: c.key}
		if c.from == d.self.ID {
			// Delay the refusal. Otherwise the DC would retry in a loop at one instant, and never see the new view.
			d.after(w.between(20*time.Microsecond, 200*time.Microsecond), timer, func() { d.handleCommand(answer) })
		} else {
			d.sendCommand(c.from, answer)
		}
	case ophistory.Release:
		e.released()
	case ophistory.CancelMonitor:
		if op.Node != "" {
			e.router.step(func(c *connection.Core, now time.Time) []connection.Effect {
				return c.Cancel(now, op.Node, op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
			})
			return
		}
		e.executor.cancel(op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
	case ophistory.Execute:
		w.logf("%s: command %s %s", d.h.name, c.act.Key, c.key)
		if op.Operation != ophistory.Delete {
			w.checkCommand(d, op, c.view)
		}
		if op.NeedsAnnouncement() && w.opt.Mutant != noRemotePendingRecord {
			e.router.announceAndRun(op, membership.Ballot{Counter: c.view, Node: c.from})
		} else {
			e.run(op)
		}
	}
}

// run passes an operation to the local executor, or to the connection of its remote node.
func (e *engine) run(op ophistory.Op) {
	if op.Node != "" {
		e.router.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Do(now, op) })
	} else if call := e.executor.do(op); op.RecordsPending() {
		e.result(ophistory.PendingOp(op, call, e.d.h.timeOfDay()))
	}
}

func (e *engine) result(r ophistory.Result) {
	e.results = append(e.results, r)
	e.d.after(0, timer, e.record)
}

func (e *engine) record() {
	if e.recording || len(e.results) == 0 {
		return
	}
	e.recording = true
	batch := e.results
	e.results = nil
	e.requestSeq++
	e.recordBatch(fmt.Sprintf("%s-result-%d", e.uuid, e.requestSeq), e.beginnings.Filter(batch), ophistory.FinishedKeys(batch))
}

func (e *engine) recordBatch(id string, kept []ophistory.Result, ended []string) {
	w := e.d.h.w
	r := txn.Request{ID: id}
	r.Ops = ophistory.Batch(e.d.core.Document(), ophistory.Node{ID: fmt.Sprint(e.d.h.id), Name: e.d.h.name}, kept,
		func(ophistory.Op) ophistory.Agent { return ophistory.Agent{} }, e.d.h.timeOfDay())
	if len(r.Ops) == 0 {
		e.recorded(ended)
		return
	}
	e.submit(r, func(err error) {
		if err != nil && !errors.Is(err, replica.ErrNotStored) {
			w.logf("%s: results not recorded: %v", e.d.h.name, err)
			e.d.after(500*time.Millisecond, timer, func() { e.recordBatch(id, kept, ended) })
			return
		}
		if ophistory.HasRecord(kept) {
			e.executor.core.Submitted()
			e.syncRecord()
		}
		e.recorded(ended)
	})
}

// recorded reports the completed actions to the DC and starts recording the next batch.
func (e *engine) recorded(ended []string) {
	e.commands.Finish(ended)
	c := command{from: e.d.self.ID, finished: ended}
	if v := e.d.core.View(); v != nil && c.finished != nil {
		if v.DC == e.d.self.ID {
			e.d.after(e.localResultDelay(), timer, func() { e.d.handleCommand(c) })
		} else {
			e.d.sendCommand(v.DC, c)
		}
	}
	e.recording = false
	e.record()
}

// leave asks the cluster to stop this node's resources. The daemon exits when the DC releases it.
func (e *engine) leave(d *daemon) {
	if e == nil {
		d.cedeAndLeave()
		return
	}
	e.leaving = true
	d.h.w.causeLeave(d.h)
	e.setShutdown(fmt.Sprint(d.h.wall().Unix()))
}

// cancelLeave withdraws the request to leave.
func (e *engine) cancelLeave() {
	if e == nil || !e.leaving {
		return
	}
	e.leaving = false
	e.d.h.report(oracle.Join)
	e.setShutdown("")
}

// setShutdown sets the shutdown attribute, or removes it if value is "". As in package evacuation, one request never
// overtakes another.
func (e *engine) setShutdown(value string) {
	if e.shutdownPending {
		e.nextShutdown = &value
		return
	}
	op := attr.Set(e.d.h.idText(), "shutdown", value)
	if value == "" {
		op = attr.Unset(e.d.h.idText(), "shutdown")
	}
	e.requestSeq++
	e.shutdownPending = true
	e.submit(txn.Request{ID: fmt.Sprintf("%s-shutdown-%d", e.uuid, e.requestSeq), Ops: []cib.Op{op}}, func(error) {
		e.shutdownPending = false
		if next := e.nextShutdown; next != nil {
			e.nextShutdown = nil
			e.setShutdown(*next)
		}
	})
}

func (e *engine) unsettled() string {
	switch {
	case e == nil:
		return ""
	case e.leaving:
		return "is about to leave"
	case e.removalDue:
		return "has a record of resources that it has left running"
	case e.fencing.unsettled() != "":
		return e.fencing.unsettled()
	case e.recording || len(e.results) > 0 || e.router.announcing > 0:
		return "has operation results that are not yet in the CIB"
	case e.d.core.View().DC == e.d.self.ID && !e.ctl.Idle():
		return "the controller is not idle"
	}
	return ""
}
