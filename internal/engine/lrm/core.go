package lrm

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// Now is the time of an event, together with the node's lease state at that time.
type Now struct {
	time.Time
	Epoch int64 // number of times that the virtual IPs have been withdrawn
	// NoLease is true if this node needs a membership lease to activate a resource and holds none.
	NoLease bool
}

// Core is the state machine. It is not safe for concurrent use. Create one with New.
type Core struct {
	// closed is set by Close and never cleared. A closed core starts no queued operation.
	closed bool
	// isRemote is true on a remote node; see NewRemote.
	isRemote  bool
	lastCall  int // last call ID assigned
	lastRun   int // last Run.ID assigned
	resources map[string]*resource
	// running maps the ID of each unfinished Run to its resource, whose running field is then not nil. run adds an
	// entry, and Ended removes it.
	running map[int]*resource
	// delayed holds the jobs that wait for a start-delay or a monitor interval. advance queues them when they are due.
	delayed []delayedJob
	// nextDue is the time of the earliest job in delayed. Any change to delayed other than by addDelayed sets it to
	// zero, which makes advance recompute it.
	nextDue time.Time
	// withdrawn holds the resources whose virtual IP or remote connection was lost together with the lease. Withdrawn
	// and RunMonitorsNow add them, and Recheck removes them.
	withdrawn map[string]bool
	wakeAt    time.Time   // time of the last Wake effect, to suppress duplicates
	out       []Effect    // effects of the current event
	blocked   []*resource // resources whose running operation is unkillable

	services Services
	// hasLostLease is set by LeaseLost and never cleared.
	hasLostLease bool

	// membershipID identifies the membership in which the operation record was last reported. It is "" before that.
	membershipID string
	// cutOffBy is the result of fence.CutOffBy when this node last joined.
	cutOffBy string
	// submitting is true from when the operation record is reported until Submitted is called.
	submitting bool
	// updating is true from when this node reports its unfinished operations to a new DC (see submitUpdate) until
	// Submitted is called. Document does nothing while submitting or updating is true.
	updating bool
	nodeID   string
	cleanups cleanupTracker
	doc      *cib.Document // the latest CIB, or nil; a remote node never has one
	// reader is the cached result of config, for the configuration with the version readerVersion. It may be nil.
	reader        *option.Reader
	readerVersion string
	// probesVersion is the version of the configuration under which the DC probes the resources with awaitsDCProbe, or "" if
	// there are none.
	probesVersion string
}

// delayedJob is a job that will be queued at a later time.
type delayedJob struct {
	at time.Time
	r  *resource
	j  *job
}

// New returns a core without resources. lastCall is the highest call ID in this node's history. New call IDs are
// higher.
func New(lastCall int) *Core {
	return &Core{lastCall: lastCall, resources: map[string]*resource{}, running: map[int]*resource{}, withdrawn: map[string]bool{}}
}

// NewRemote returns a core for a remote node, which has no CIB and never submits its record.
func NewRemote() *Core {
	c := New(0)
	c.isRemote = true
	return c
}

// Close stops all monitors and discards the queued operations. Running actions still report their results.
func (c *Core) Close() []Effect {
	c.closed, c.delayed, c.nextDue = true, nil, time.Time{}
	for _, r := range c.resources {
		r.queue = nil
		c.cancelRecurring(r, nil)
	}
	out := c.out
	c.out = nil
	return out
}

// Do queues an operation and returns its call ID, or 0 if the core is closed. The operation "cancel" stops a recurring
// operation, and "delete" discards the resource's state.
func (c *Core) Do(now Now, op ophistory.Op) (int, []Effect) {
	if c.closed {
		return 0, nil
	}
	c.lastCall++
	r := c.resource(op.Rsc.ID)
	r.rsc = op.Rsc
	j := &job{op: op, callID: c.lastCall, due: now.Time, epoch: now.Epoch}
	switch {
	case op.Operation == ophistory.Cancel:
		c.cancelRecurring(r, func(t *recurring) bool { return t.is(op.CancelTarget(), op.IntervalMS) })
		c.report(ophistory.Result{Op: op, CallID: j.callID, RunAt: now.Unix(), RCChange: now.Unix()})
	case op.IntervalMS > 0:
		c.addRecurring(now, r, j)
	default:
		if ChangesState(op.Operation) {
			c.cancelRecurring(r, nil)
			c.saveMonitors(r) // also drops the monitors of an earlier daemon
		}
		c.schedule(now, max(time.Duration(op.StartDelayMS)*time.Millisecond, c.remainingDelay(now, r), r.retryDelay(now, op)), r, j)
	}
	return j.callID, c.advance(now)
}

// remainingDelay returns the remaining start-delay of a resource's queued state-changing operation. An operation that
// is requested later, such as a probe, must not run before it.
func (c *Core) remainingDelay(now Now, r *resource) (delay time.Duration) {
	for _, w := range c.delayed {
		if w.r == r && w.j.recurring == nil && ChangesState(w.j.op.Operation) {
			delay = max(delay, w.at.Sub(now.Time), time.Nanosecond)
		}
	}
	return delay
}

// ChangesState reports whether an operation changes the state of a resource. Monitors are stopped before such an
// operation, because they could see an intermediate state.
func ChangesState(operation string) bool {
	switch operation {
	case ophistory.Monitor, ophistory.Notify, "status", "validate-all", "meta-data":
		return false
	}
	return true
}

// Cancel stops a recurring operation of a resource and reports whether it existed. A run in progress is killed and its
// outcome is discarded. With an interval of 0, Cancel discards a one-time operation that has not begun.
func (c *Core) Cancel(now Now, rsc, operation string, intervalMS int64) (bool, []Effect) {
	r, found := c.resources[rsc], false
	switch {
	case r == nil:
	case intervalMS == 0:
		found = c.cancelWaiting(r, operation)
	default:
		found = c.cancelRecurring(r, func(t *recurring) bool { return t.is(operation, intervalMS) }) > 0
	}
	return found, c.advance(now)
}

// cancelWaiting discards the delayed and queued one-time jobs of an operation, and reports them as cancelled. It returns
// false if there are none.
func (c *Core) cancelWaiting(r *resource, operation string) (found bool) {
	cancel := func(j *job) bool {
		if j.recurring != nil || j.adopted || j.op.Operation != operation {
			return false
		}
		found = true
		c.report(ophistory.Result{Op: j.op, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}, CallID: j.callID})
		return true
	}
	r.queue = slices.DeleteFunc(r.queue, cancel)
	c.delayed = slices.DeleteFunc(c.delayed, func(w delayedJob) bool { return w.r == r && cancel(w.j) })
	c.nextDue = time.Time{}
	return found
}

// RunMonitorsNow runs the recurring operations of a resource immediately, without waiting for their interval. It is for
// callers that know that the resource's state has changed. A run in progress is repeated unless it fails.
//
// Without the lease, a connection to a remote node counts as withdrawn instead. Another node may have taken it over while
// this node was stalled, and a failure would make this node fence a healthy remote node.
func (c *Core) RunMonitorsNow(now Now, rsc string) []Effect {
	if r := c.resources[rsc]; r != nil && r.rsc.RemoteConnection() && now.NoLease {
		c.withdrawn[rsc] = true
		return c.advance(now)
	}
	if r := c.resources[rsc]; r != nil && r.running != nil && r.running.recurring != nil {
		r.running.recurring.outdated = true
	}
	for i, w := range c.delayed {
		if w.r == c.resources[rsc] && w.j.recurring != nil && w.at.After(now.Time) {
			c.delayed[i].at, c.nextDue = now.Time, time.Time{}
		}
	}
	return c.advance(now)
}

// Tick handles a timer event and performs the work that is due.
func (c *Core) Tick(now Now) []Effect { return c.advance(now) }

// schedule queues a job after a delay, or at once if the delay is not positive.
func (c *Core) schedule(now Now, delay time.Duration, r *resource, j *job) {
	if delay > 0 {
		c.addDelayed(delayedJob{now.Add(delay), r, j})
		return
	}
	r.queue = append(r.queue, j)
	c.runNext(now, r)
}

func (c *Core) addDelayed(w delayedJob) {
	c.delayed = append(c.delayed, w)
	if w.at.Before(c.nextDue) {
		c.nextDue = w.at
	}
}

// advance queues the delayed jobs that are due. It returns and clears the collected effects.
func (c *Core) advance(now Now) []Effect {
	if !now.Before(c.nextDue) {
		c.queueDue(now)
	}
	c.requestWake(now, c.expireBlocked(now))
	out := c.out
	c.out = nil
	return out
}

// queueDue queues the delayed jobs that are due, and drops the cancelled ones.
func (c *Core) queueDue(now Now) {
	c.nextDue = time.Time{}
	var due []delayedJob
	c.delayed = slices.DeleteFunc(c.delayed, func(w delayedJob) bool {
		if is := !now.Before(w.at); is {
			due = append(due, w)
			return true
		}
		return w.j.recurring != nil && w.j.recurring.cancelled
	})
	slices.SortStableFunc(due, func(a, b delayedJob) int { return a.at.Compare(b.at) })
	for _, w := range due {
		w.j.due = now.Time
		c.schedule(now, 0, w.r, w.j)
	}
}

// requestWake requests a Tick for the earliest delayed job, or at next if that is set and earlier.
func (c *Core) requestWake(now Now, next time.Time) {
	if c.nextDue.IsZero() && len(c.delayed) > 0 {
		c.nextDue = slices.MinFunc(c.delayed, func(a, b delayedJob) int { return a.at.Compare(b.at) }).at
	}
	if !c.nextDue.IsZero() && (next.IsZero() || c.nextDue.Before(next)) {
		next = c.nextDue
	}
	if next.IsZero() {
		return
	}
	if !next.Equal(c.wakeAt) || !now.Before(c.wakeAt) {
		c.wakeAt = next
		c.out = append(c.out, Wake{next})
	}
}

func (c *Core) report(r ophistory.Result) { c.out = append(c.out, Report{r}) }

// Withdrawn records the resources whose virtual IP was removed because this node is isolated. Their monitors continue,
// but a "not running" result is not a failure and is not reported until Recheck.
func (c *Core) Withdrawn(resources []string) {
	for _, rsc := range resources {
		c.withdrawn[rsc] = true
	}
}

// Recheck probes the withdrawn resources. Call it when the node has regained its lease. A probe is used so that the DC
// sees the resource as stopped and starts it again without counting a failure.
func (c *Core) Recheck(now Now) []Effect {
	for _, rsc := range slices.Sorted(maps.Keys(c.withdrawn)) {
		delete(c.withdrawn, rsc)
		if r := c.resources[rsc]; r != nil {
			c.lastCall++
			c.schedule(now, 0, r, &job{op: r.unscheduledProbe(), callID: c.lastCall, due: now.Time, epoch: now.Epoch})
		}
	}
	return c.advance(now)
}

// unscheduledProbe returns a probe of the resource that does not belong to any transition.
func (r *resource) unscheduledProbe() ophistory.Op {
	return ophistory.Op{Rsc: r.rsc, Operation: ophistory.Monitor, Attrs: withoutMeta(r.params),
		TransitionKey: cib.TransitionKey{TargetRC: ophistory.RCNotRunning, UUID: cib.NoTransition}.String()}
}

// causedByWithdrawal reports whether a monitor found a resource stopped only because its virtual IP was withdrawn.
// duringRun is true if a withdrawal happened while the monitor was running.
func (c *Core) causedByWithdrawal(r *resource, out ophistory.Outcome, duringRun bool) bool {
	return notRunning(out) && (c.withdrawn[r.rsc.ID] || duringRun)
}
