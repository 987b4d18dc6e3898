package lrm

import (
	"cmp"
	"maps"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// Entry is the state of one resource in the node's operation record. The record outlives the daemon, but not a
// reboot. A resource that is known to be inactive has no entry, unless it has failed.
type Entry struct {
	Rsc graph.Resource `json:"resource"`

	// Active is true if the resource may be running here, wholly or in part. A successful stop clears it, and so does
	// a probe that does not find the resource.
	Active bool `json:"active,omitempty"`

	// Since, Attrs and TimeoutMS are the call ID, the parameters and the timeout of the operation that started or found
	// the resource. A reload updates Attrs.
	Since     int          `json:"since,omitempty"`
	Attrs     []value.Attr `json:"attrs,omitempty"`
	TimeoutMS int64        `json:"timeout_ms,omitempty"`

	// Last is the latest one-time operation that left the resource active. It determines the role of the resource.
	Last *ophistory.Result `json:"last,omitempty"`

	// Failure is the latest failure from which the resource has not recovered. It is cleared by a later successful
	// operation, a cleanup, fencing or a clean departure. A probe never clears the failure of a one-time operation,
	// and a demotion does not if it only precedes a stop.
	Failure *ophistory.Result `json:"failure,omitempty"`

	// Recovered is the former Failure if the resource has recovered from it. The status shows it until a cleanup, its
	// expiry, fencing or a clean departure. It has no parameters, because they may include secrets that are no longer in use.
	Recovered *ophistory.Result `json:"recovered,omitempty"`

	// IsMoot is true if Recovered no longer affects the scheduler, because the resource has been active since, here or on another
	// node. Otherwise a restart restores its effect, for example on-fail=stop.
	IsMoot bool `json:"moot,omitempty"`
	// Stop is the stop or probe that has left the resource inactive after Recovered. It has no parameters.
	Stop *ophistory.Result `json:"stop,omitempty"`

	// Monitors holds the last reported result of each recurring operation of an active resource, once it has run.
	Monitors []ophistory.Result `json:"monitors,omitempty"`

	// Run is the Services.RunID under which the results above were obtained. It is "" if only a probe can tell whether they are
	// still true, for example after a refresh.
	Run string `json:"run,omitempty"`
	// Agent holds the agent's metadata for the history. It is nil if the metadata was not loaded yet.
	Agent *ophistory.Agent `json:"agent,omitempty"`

	// Released is true if the node has left the cluster cleanly since Last. An administrator may then have
	// stopped the resource, so it has not failed if a probe does not find it.
	Released bool `json:"released,omitempty"`

	// Notified is the notification.IDAttr of the latest notification that has begun. The DC repeats a notification if it has
	// missed the result.
	Notified string `json:"notified,omitempty"`
	// InFlight is the notification or state-changing operation that is running. It is saved before the agent starts, and cleared when
	// the agent's processes have exited.
	InFlight *InFlight `json:"in_flight,omitempty"`

	// Connected is true if the resource is the connection to a remote node, and is open. No other field is set then.
	Connected bool `json:"connected,omitempty"`
	// MembershipID identifies the membership of this node in which Failure or InFlight was last changed or submitted.
	MembershipID string `json:"life,omitempty"`
}

// InFlight is an operation whose processes may still be running. It has no deadline field, because the caller stores
// the deadline with the agent's process state, on a monotonic clock.
type InFlight struct {
	Op     ophistory.Op `json:"op"`
	CallID int          `json:"call_id"`
	RunAt  int64        `json:"run_at"` // seconds since 1970
	// Unkillable is true once the operation has been reported as timed out although its processes survived SIGKILL.
	Unkillable bool `json:"unkillable,omitempty"`
}

// Empty reports whether the entry has no active state, failure or operation in flight, and so need not be stored.
func (e Entry) Empty() bool {
	return !e.Active && e.lastFailure() == nil && e.InFlight == nil && !e.Connected
}

func (e Entry) lastFailure() *ophistory.Result { return cmp.Or(e.Failure, e.Recovered) }

// unrecovered returns the results from which the scheduler can continue the recovery from Failure, oldest first.
func (e Entry) unrecovered() []ophistory.Result {
	switch f := e.Failure; {
	case f == nil:
		return nil
	case e.Last != nil && e.Last.CallID > f.CallID && e.Last.Op.Operation == ophistory.Demote:
		return []ophistory.Result{*f, *e.Last}
	case e.Last != nil && e.Last.CallID < f.CallID && f.Op.IntervalMS > 0:
		return []ophistory.Result{*e.Last, *f}
	default:
		return []ophistory.Result{*f}
	}
}

// MayBeActive reports whether the resource may be running here, or may begin to run. A started fence device does not count,
// because nothing runs between its monitors.
func (e Entry) MayBeActive() bool {
	return outlivesDaemon(e.Rsc) && (e.Active || e.InFlight != nil || e.Failure != nil && e.Failure.Op.Operation == ophistory.Stop)
}

// outlivesDaemon reports false for fence devices and connections to remote nodes.
func outlivesDaemon(rsc graph.Resource) bool {
	return rsc.Class != "stonith" && !rsc.RemoteConnection()
}

// Restore loads the record that an earlier daemon saved. It must be called before any other method. The next call
// that returns effects includes a Run with Adopt set for each operation in flight.
func (c *Core) Restore(now Now, entries []Entry) {
	for _, e := range entries {
		r := c.resource(e.Rsc.ID)
		if r.rsc, r.isConnected = e.Rsc, e.Connected; e.Connected {
			continue
		}
		r.entry, r.interruptedMonitor = e, e.healthyMonitor()
		c.lastCall = max(c.lastCall, e.Since)
		if e.Active {
			r.params, r.since = append([]value.Attr{}, e.Attrs...), e.Since
		}
		for _, res := range []*ophistory.Result{e.Last, e.Failure, e.Recovered, e.Stop} {
			if res != nil {
				c.lastCall = max(c.lastCall, res.CallID)
			}
		}
		for _, res := range e.Monitors {
			c.lastCall = max(c.lastCall, res.CallID)
		}
		if f := e.InFlight; f != nil {
			c.lastCall = max(c.lastCall, f.CallID)
			j := &job{op: f.Op, callID: f.CallID, due: now.Time, epoch: now.Epoch, began: now, adopted: true}
			r.running = j
			if isStart(f.Op.Operation) {
				r.lastStart = j
			}
			if f.Unkillable {
				c.block(now, r)
			}
			c.run(r, j, j.op)
		}
	}
}

// Active returns the ids of the resources that may be active according to the record, sorted.
func (c *Core) Active() (ids []string) {
	for _, rsc := range c.ActiveResources() {
		ids = append(ids, rsc.ID)
	}
	return ids
}

// ActiveResources is like Active, but also returns the agents.
func (c *Core) ActiveResources() (list []graph.Resource) {
	for _, r := range c.sorted() {
		if r.entry.MayBeActive() || c.nextChange(r) != nil {
			list = append(list, r.rsc)
		}
	}
	return list
}

// Left tells the core that the node has left the cluster cleanly. Unmanaged resources stay in the record. Their
// failures are cleared, because an administrator may change the resources while the node is down. The connections to remote
// nodes end with cluster services.
func (c *Core) Left(now Now) []Effect {
	for _, r := range c.sorted() {
		if r.isConnected {
			r.isConnected = false
			c.out = append(c.out, Save{Entry{Rsc: r.rsc}})
		}
		c.clearFailure(r)
		if e := r.entry; e.Active {
			e.Released, e.Run = true, ""
			c.save(r, e)
		}
	}
	return c.advance(now)
}

// Stopped tells the core that one of the operations returned by Stops has succeeded.
func (c *Core) Stopped(now Now, rsc string) []Effect {
	if r := c.resources[rsc]; r != nil {
		r.params, r.lastStart, r.formerParams = nil, nil, nil
		c.save(r, Entry{})
	}
	return c.advance(now)
}

func (c *Core) sorted() []*resource {
	return slices.SortedFunc(maps.Values(c.resources), func(a, b *resource) int { return cmp.Compare(a.rsc.ID, b.rsc.ID) })
}

func isStart(operation string) bool {
	return operation == ophistory.Start || operation == ophistory.MigrateFrom
}

// save replaces the entry of a resource and tells the caller to store it.
func (c *Core) save(r *resource, e Entry) {
	if r.rsc.RemoteConnection() || e.Empty() && r.entry.Empty() {
		return
	}
	if e.Empty() {
		e, r.listed = Entry{}, false
	}
	if e.Recovered == nil && e.Failure != r.entry.lastFailure() { // Recovered is always the previous failure
		r.failureListed = false
	}
	if e.Rsc = r.rsc; e.Active {
		e.Agent = cmp.Or(c.services.agent(r.rsc), e.Agent)
	}
	r.entry = e
	c.cleanups.recheck(r)
	c.out = append(c.out, Save{e})
}

func (c *Core) clearFailure(r *resource) {
	if e := r.entry; e.lastFailure() != nil {
		e.Failure, e.Recovered, e.Stop, e.IsMoot = nil, nil, nil, false
		c.save(r, e)
	}
}

// recordBegin updates the operation record before a job runs.
func (c *Core) recordBegin(r *resource, j *job) {
	changesState := j.recurring == nil && ChangesState(j.op.Operation)
	if changesState && !outlivesDaemon(r.rsc) {
		c.doubt(r) // the next daemon cannot adopt the operation
	} else if changesState || j.notificationID != "" && r.entry.Active {
		e := r.entry
		e.Notified = cmp.Or(j.notificationID, e.Notified)
		e.InFlight, e.MembershipID = &InFlight{Op: j.op, CallID: j.callID, RunAt: j.began.Unix()}, cmp.Or(c.membershipID, e.MembershipID)
		c.save(r, e)
	}
}

// recordResult updates the operation record with a result that is reported to the cluster.
func (c *Core) recordResult(r *resource, j *job, res ophistory.Result) {
	if res.Status == cib.ExecCancelled && c.closed {
		return // an agent that was left running stays in flight for the next daemon
	}
	if r.rsc.RemoteConnection() {
		c.recordConnection(r, res)
		return
	}
	res = stored(res)
	e := r.entry
	if f := e.InFlight; f != nil && f.CallID == res.CallID {
		e.InFlight = nil
		if j.unkillable {
			e.InFlight = &InFlight{Op: f.Op, CallID: f.CallID, RunAt: f.RunAt, Unkillable: true}
		}
	}
	switch {
	case res.Op.Operation == ophistory.Notify:
		if e.InFlight != r.entry.InFlight {
			c.save(r, e)
		}
		return
	case res.Status == cib.ExecCancelled:
	case res.Op.Operation == ophistory.Delete:
		e = Entry{}
	case res.Op.Probe():
		if e.addProbe(res); res.Active() || !e.Active {
			e.Run = c.services.RunID
		} else {
			e.Run = ""
		}
	case res.Op.IntervalMS > 0:
		if !res.Failed() && (e.Failure == nil || e.Failure.Op.Key() != res.Op.Key()) {
			return
		}
		e.addMonitor(res)
	default:
		e.addAction(res)
		e.Run = c.services.RunID
	}
	if e.Recovered = nil; e.Failure == nil && res.Op.Operation != ophistory.Delete {
		e.Recovered = r.entry.lastFailure().WithoutParameters()
	}
	e.IsMoot = e.Recovered != nil && (e.Active || r.entry.IsMoot)
	if e.Stop = nil; e.Recovered != nil && !e.Active {
		e.Stop = r.entry.Stop
		if res.Status != cib.ExecCancelled && res.Op.IntervalMS == 0 {
			e.Stop = res.WithoutParameters()
		}
	}
	if e.Failure != r.entry.Failure {
		e.MembershipID = cmp.Or(c.membershipID, e.MembershipID)
	}
	c.save(r, e)
}

// stored returns a result without the parts that the record does not keep.
func stored(res ophistory.Result) ophistory.Result {
	res.Stdout, res.Stderr, res.Recovered, res.RecoveredApplies, res.Unrecovered = "", "", nil, false, nil
	return res
}

// recordConnection maintains Entry.Connected, for the next daemon only.
func (c *Core) recordConnection(r *resource, res ophistory.Result) {
	isOpen := res.Active() && (isStart(res.Op.Operation) || res.Op.Operation == ophistory.Monitor)
	if res.Status != cib.ExecCancelled && res.Op.Operation != ophistory.Reload && res.Op.Operation != ophistory.ReloadAgent && isOpen != r.isConnected {
		r.isConnected = isOpen
		c.out = append(c.out, Save{Entry{Rsc: r.rsc, Connected: isOpen}})
	}
}

// activate marks the resource as active with the parameters of op.
func (e *Entry) activate(op ophistory.Op, callID int) {
	if !e.Active {
		e.Active, e.Since, e.Attrs, e.TimeoutMS = true, callID, op.Attrs, op.TimeoutMS
	}
}

func (e *Entry) addProbe(res ophistory.Result) {
	cannotRunHere := res.Status == cib.ExecNotInstalled || res.RC == ophistory.RCInstalled || res.RC == ophistory.RCArgs
	switch {
	case notRunning(res.Outcome), cannotRunHere && !e.Active:
		e.Active, e.Last = false, nil
		if e.Failure != nil && e.Failure.Op.IntervalMS > 0 {
			e.Failure = nil
		}
	case res.Active():
		e.activate(res.Op, res.CallID)
		e.Attrs, e.Last, e.Released = res.Op.Attrs, &res, false
	default:
		e.activate(res.Op, res.CallID)
	}
}

// addMonitor records a recurring monitor's failure, or a success that follows a failure.
func (e *Entry) addMonitor(res ophistory.Result) {
	switch {
	case !res.Failed():
		e.Failure = nil
	case e.Failure == nil || e.Failure.Op.IntervalMS > 0:
		e.Failure = &res
		e.activate(res.Op, res.CallID)
	}
}

func (e *Entry) addAction(res ophistory.Result) {
	operation := res.Op.Operation
	failed := res.Status != cib.ExecDone || !res.Active()
	if operation == ophistory.Stop && (!failed || res.Op.Attr("CRM_meta_on_fail") == "ignore") {
		*e = Entry{InFlight: e.InFlight, MembershipID: e.MembershipID}
		return
	}
	e.activate(res.Op, res.CallID)
	if failed {
		e.Failure = &res
		return
	}
	e.Last, e.Released = &res, false
	if f := e.Failure; f != nil && (operation != ophistory.Demote || slices.Contains([]string{"demote", "ignore"}, f.Op.Attr("CRM_meta_on_fail"))) {
		e.Failure = nil
	}
	if isStart(operation) || operation == ophistory.Reload || operation == ophistory.ReloadAgent {
		e.Attrs = res.Op.Attrs
	}
}

// adoptedWithoutAgent handles an adopted operation for which no agent process was started: either the daemon died
// before it could start one, or the operation ran within the daemon. A stop or a notification is repeated. After any
// other operation the resource counts as active until it has been probed.
func (c *Core) adoptedWithoutAgent(now Now, r *resource, j *job) {
	if j.op.Operation == ophistory.Stop || j.op.Operation == ophistory.Notify {
		j.adopted = false
		c.run(r, j, j.op)
		return
	}
	r.running = nil
	e := r.entry
	e.InFlight, e.Run = nil, ""
	e.activate(j.op, j.callID)
	c.save(r, e)
	if c.membershipID != "" { // the operation was submitted as pending, and a result has to replace that entry
		c.probe(now, r, 0)
	}
	c.runNext(now, r)
}
