package lrm

import (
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
	isRemote bool
	services Services

	lastCall  int // last call ID assigned
	lastRun   int // last Run.ID assigned
	resources map[string]*resource
	// running maps the ID of each unfinished Run to its resource, whose running field is then not nil. runAgent adds an
	// entry, and Ended removes it.
	running map[int]*resource
	// blocked holds the resources whose running operation is unkillable. block adds one, and unblock removes it.
	blocked []*resource
	// delayed holds the jobs that wait for a start-delay or a monitor interval. advance queues them when they are due.
	delayed []delayedJob
	// nextDue caches the time of the earliest job in delayed. Any change to delayed other than by addDelayed must call
	// invalidateNextDue, which makes advance recompute it.
	nextDue time.Time

	// hasLostLease is set by LeaseLost and never cleared.
	hasLostLease bool
	// withdrawn holds the resources whose virtual IP or remote connection was lost together with the lease. Withdrawn
	// and RunMonitorsNow add them, and Recheck removes them.
	withdrawn map[string]bool
	// epoch is the latest Now.Epoch. releasingSince is when the core first saw it, or zero once it knows what the node has released.
	epoch          int64
	releasingSince time.Time
	// hasKilled is set by Killed, and cleared when the node joins.
	hasKilled bool

	// nodeID and membershipID identify this node, and the membership in which it last reported the operation record.
	// Both are "" before the first join.
	nodeID       string
	membershipID string
	// cutOffBy is the result of fence.CutOffBy when this node last joined.
	cutOffBy string
	// submitting is true from when the operation record is reported until Submitted is called.
	submitting bool
	// updating is true from when this node reports its unfinished operations to a new DC (see submitUpdate) until
	// Submitted is called. Document does nothing while submitting or updating is true.
	updating bool
	// probesVersion is the version of the configuration under which the DC probes the resources with awaitsDCProbe. It
	// is "" if there are none.
	probesVersion string

	doc      *cib.Document // the latest CIB, or nil; a remote node never has one
	cleanups cleanupTracker
	// reader is the cached result of configReader, for the configuration with the version readerVersion. It may be nil.
	reader        *option.Reader
	readerVersion string

	wakeAt time.Time // time of the last Wake effect, to suppress duplicates
	out    []Effect  // effects of the current event
}

// New returns a core without resources. lastCall is the highest call ID in this node's history. New call IDs are
// higher.
func New(lastCall int) *Core {
	return &Core{
		lastCall:  lastCall,
		resources: map[string]*resource{},
		running:   map[int]*resource{},
		withdrawn: map[string]bool{},
	}
}

// NewRemote returns a core for a remote node, which has no CIB and never submits its record.
func NewRemote() *Core {
	c := New(0)
	c.isRemote = true
	return c
}

// Close stops all monitors and discards the queued operations. Running actions still report their results.
func (c *Core) Close() []Effect {
	c.closed = true
	c.delayed = nil
	c.invalidateNextDue()
	for _, r := range c.resources {
		r.queue = nil
		c.cancelAllRecurring(r)
	}
	return c.takeEffects()
}

// Do queues an operation and returns its call ID, or 0 if the core is closed. The operation "cancel" stops a recurring
// operation, and "delete" discards the resource's state.
func (c *Core) Do(now Now, op ophistory.Op) (int, []Effect) {
	if c.closed {
		return 0, nil
	}
	r := c.resource(op.Rsc.ID)
	r.rsc = op.Rsc
	j := newJob(now, op, c.newCallID())
	switch {
	case op.Operation == ophistory.Cancel:
		c.cancelRecurring(r, func(t *recurring) bool { return t.is(op.CancelTarget(), op.IntervalMS) })
		c.report(j.successWithoutAgent(now))
	case op.IntervalMS > 0 && r.needsKilledResource(op):
		// beginJob cancels it after the stop. The DC would order it again at once until it has the result of that stop.
		j.isRefused = true
		c.schedule(now, noDelay, r, j)
	case op.IntervalMS > 0:
		c.addRecurring(now, r, j)
	default:
		// A monitor would report the new state, or an intermediate one, as a failure.
		if ChangesState(op.Operation) {
			c.cancelAllRecurring(r)
			c.saveMonitors(r) // also drops the monitors of an earlier daemon
		}
		// The job waits for its own start-delay, for an earlier operation that is still delayed, and for the pause
		// before the retry of a start.
		delay := max(milliseconds(op.StartDelayMS), c.remainingDelay(now, r), r.retryDelay(now, op))
		c.schedule(now, delay, r, j)
	}
	return j.callID, c.advance(now)
}

// newCallID returns a call ID that is higher than all others of this node. The history orders results by it.
func (c *Core) newCallID() int {
	c.lastCall++
	return c.lastCall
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
	found := false
	switch r := c.resources[rsc]; {
	case r == nil:
	case intervalMS == 0:
		found = c.cancelWaiting(r, operation)
	default:
		found = c.cancelRecurring(r, func(t *recurring) bool { return t.is(operation, intervalMS) }) > 0
	}
	return found, c.advance(now)
}

// cancelWaiting discards the delayed and queued one-time jobs of an operation, and reports them as cancelled. It
// returns false if there are none.
func (c *Core) cancelWaiting(r *resource, operation string) (found bool) {
	cancel := func(j *job) bool {
		if j.recurring != nil || j.op.Operation != operation {
			return false
		}
		found = true
		c.report(cancelledResult(j.op, j.callID))
		return true
	}
	r.queue = slices.DeleteFunc(r.queue, cancel)
	c.delayed = slices.DeleteFunc(c.delayed, func(w delayedJob) bool { return w.resource == r && cancel(w.job) })
	c.invalidateNextDue()
	return found
}

// Tick handles a timer event and performs the work that is due.
func (c *Core) Tick(now Now) []Effect { return c.advance(now) }

// advance performs the work that is due, and returns the effects of the current event.
func (c *Core) advance(now Now) []Effect {
	c.noteEpoch(now)
	if !now.Before(c.nextDue) {
		c.queueDue(now)
	}
	nextExpiry := c.expireBlocked(now)
	c.requestWake(now, earliest(nextExpiry, c.nextDueTime()))
	return c.takeEffects()
}

// requestWake emits a Wake effect, unless at is zero or that tick has already been requested.
func (c *Core) requestWake(now Now, at time.Time) {
	isRequested := at.Equal(c.wakeAt) && now.Before(c.wakeAt)
	if !at.IsZero() && !isRequested {
		c.wakeAt = at
		c.out = append(c.out, Wake{at})
	}
}

// takeEffects returns and clears the collected effects.
func (c *Core) takeEffects() []Effect {
	out := c.out
	c.out = nil
	return out
}

func (c *Core) report(r ophistory.Result) { c.out = append(c.out, Report{r}) }

// earliest returns the earlier of two deadlines. The zero time stands for no deadline.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
