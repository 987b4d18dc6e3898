package lrm

import (
	"cmp"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// Restore loads the record that an earlier daemon saved. It must be called before any other method. The next call
// that returns effects includes a Run with Adopt set for each operation in flight.
func (c *Core) Restore(now Now, entries []Entry) {
	for _, e := range entries {
		r := c.resource(e.Rsc.ID)
		r.rsc = e.Rsc
		r.isConnected = e.Connected
		if e.Connected { // the connection itself has ended with the earlier daemon
			continue
		}
		r.entry = e
		r.interruptedMonitor = e.healthyMonitor()
		c.lastCall = max(c.lastCall, e.highestCallID())
		if e.Active {
			r.params = cloneAttrs(e.Attrs)
			r.since = e.Since
		}
		if e.InFlight != nil {
			c.adopt(now, r, e.InFlight)
		}
	}
}

// adopt makes an operation of an earlier daemon the running job of its resource. Later operations wait for it. Its
// agent may still be running, and a second one could contradict it.
func (c *Core) adopt(now Now, r *resource, inFlight *InFlight) {
	j := newJob(now, inFlight.Op, inFlight.CallID)
	j.began = now
	j.adopted = true
	r.running = j
	if isStart(j.op.Operation) {
		r.lastStart = j
	}
	if inFlight.Unkillable {
		c.block(now, r)
	}
	c.runAgent(r, j, j.op)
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
	for _, r := range c.sortedResources() {
		if r.entry.MayBeActive() || c.pendingJob(r) != nil {
			list = append(list, r.rsc)
		}
	}
	return list
}

// Left tells the core that the node has left the cluster cleanly. Unmanaged resources stay in the record. Their
// failures are cleared, because an administrator may change the resources while the node is down. The connections to
// remote nodes end with cluster services.
func (c *Core) Left(now Now) []Effect {
	for _, r := range c.sortedResources() {
		if r.isConnected {
			r.isConnected = false
			c.out = append(c.out, Save{Entry{Rsc: r.rsc}})
		}
		c.clearFailure(r)
		if e := r.entry; e.Active {
			e.Released = true
			e.Run = inDoubt
			c.saveEntry(r, e)
		}
	}
	return c.advance(now)
}

// Stopped tells the core that one of the operations returned by Stops has succeeded.
func (c *Core) Stopped(now Now, rsc string) []Effect {
	if r := c.resources[rsc]; r != nil {
		r.clearParams()
		c.saveEntry(r, Entry{})
	}
	return c.advance(now)
}

// saveEntry replaces the entry of a resource and tells the caller to store it.
func (c *Core) saveEntry(r *resource, e Entry) {
	if r.rsc.RemoteConnection() { // see recordConnection
		return
	}
	if e.Empty() {
		if r.entry.Empty() {
			return
		}
		e = Entry{}
		r.hasHistoryInCIB = false
	}
	// Recovered is always the previous failure. A new failure is not in the CIB yet, which is not a cleanup.
	if e.Recovered == nil && e.Failure != r.entry.lastFailure() {
		r.isFailureInCIB = false
	}
	e.Rsc = r.rsc
	if e.Active {
		e.Agent = cmp.Or(c.services.agent(r.rsc), e.Agent)
	}
	r.entry = e
	c.cleanups.recheck(r)
	c.out = append(c.out, Save{e})
}

// clearFailure removes the last failure from the entry of a resource, whether or not the resource has recovered.
func (c *Core) clearFailure(r *resource) {
	e := r.entry
	if e.lastFailure() == nil {
		return
	}
	e.Failure = nil
	e.Recovered = nil
	e.IsMoot = false
	e.Stop = nil
	c.saveEntry(r, e)
}

// recordBegin records a job as in flight before its agent starts, so that the next daemon can adopt it. Monitors are
// not recorded, because they change nothing.
func (c *Core) recordBegin(r *resource, j *job) {
	if j.changesState() && !outlivesDaemon(r.rsc) {
		c.markInDoubt(r) // the next daemon cannot adopt the operation
		return
	}
	// An operation in flight would make an inactive resource count as active.
	notifiesActiveResource := j.notificationID != "" && r.entry.Active
	if !j.changesState() && !notifiesActiveResource {
		return
	}
	e := r.entry
	e.InFlight = &InFlight{Op: j.op, CallID: j.callID, RunAt: j.began.Unix()}
	e.Notified = cmp.Or(j.notificationID, e.Notified)
	e.MembershipID = cmp.Or(c.membershipID, e.MembershipID)
	c.saveEntry(r, e)
}

// recordResult updates the operation record with a result that is reported to the cluster. The next daemon derives from
// it whether the resource may be active, so an inconclusive result never makes a resource inactive.
func (c *Core) recordResult(r *resource, j *job, res ophistory.Result) {
	if res.Status == cib.ExecCancelled && c.closed {
		return // an agent that was left running stays in flight for the next daemon
	}
	if r.rsc.RemoteConnection() {
		c.recordConnection(r, res)
		return
	}
	res = forRecord(res)
	e := r.entry
	wasInFlight := e.isInFlight(res.CallID)
	if wasInFlight {
		e.endFlight(j.unkillable)
	}
	switch {
	case res.Op.Operation == ophistory.Notify: // it says nothing about the state of the resource
		if wasInFlight {
			c.saveEntry(r, e)
		}
		return
	case res.Status == cib.ExecCancelled:
	case res.Op.Operation == ophistory.Delete:
		e = Entry{}
	case res.Op.Probe():
		if isConclusive := e.addProbe(res); isConclusive {
			e.Run = c.services.RunID
		} else {
			e.Run = inDoubt
		}
	case res.Op.IntervalMS > 0:
		if !e.isChangedByMonitor(res) {
			return
		}
		e.addMonitor(res)
	default:
		e.addAction(res)
		e.Run = c.services.RunID
	}
	e.trackRecovery(r.entry, res)
	if e.Failure != r.entry.Failure {
		e.MembershipID = cmp.Or(c.membershipID, e.MembershipID)
	}
	c.saveEntry(r, e)
}

// forRecord returns a result without the parts that the record does not keep.
func forRecord(res ophistory.Result) ophistory.Result {
	res.Stdout, res.Stderr = "", ""
	res.Recovered, res.RecoveredApplies = nil, false
	res.Unrecovered = nil
	return res
}

// recordConnection maintains Entry.Connected, for the next daemon only.
func (c *Core) recordConnection(r *resource, res ophistory.Result) {
	if res.Status == cib.ExecCancelled || isReload(res.Op.Operation) { // neither opens nor closes the connection
		return
	}
	isOpen := res.Active() && (isStart(res.Op.Operation) || res.Op.Operation == ophistory.Monitor)
	if isOpen != r.isConnected {
		r.isConnected = isOpen
		c.out = append(c.out, Save{Entry{Rsc: r.rsc, Connected: isOpen}})
	}
}

// handleMissingAgent handles an adopted operation for which no agent process was started: either the daemon died
// before it could start one, or the operation ran within the daemon. A stop or a notification is repeated, and the
// result is then true. After any other operation, the resource counts as active until it has been probed.
func (c *Core) handleMissingAgent(now Now, r *resource, j *job) (isRepeated bool) {
	if j.op.Operation == ophistory.Stop || j.op.Operation == ophistory.Notify {
		j.adopted = false
		c.runAgent(r, j, j.op)
		return true
	}
	e := r.entry
	e.InFlight = nil
	e.Run = inDoubt
	e.activate(j.op, j.callID)
	c.saveEntry(r, e)
	if c.membershipID != "" { // the operation was submitted as pending, and a result has to replace that entry
		c.queueProbe(now, r, noDelay)
	}
	return false
}
