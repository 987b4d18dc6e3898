package controller

import (
	"errors"
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// Config configures a Controller.
type Config struct {
	UUID        string // random ID that identifies this controller's transitions
	Version     string // written as dc-version
	FeatureSet  string // written for each member whose feature set is unknown
	ClusterName string // written as cluster-name
	// EarlierWatchdogs holds the watchdog timeouts that nodes announced before this node started.
	EarlierWatchdogs fence.Watchdogs
	// Resumed is true if the previous daemon on this node exited while cluster services were running.
	Resumed bool
	// HaveWatchdog is true if this node feeds a watchdog. It is written as have-watchdog.
	HaveWatchdog bool
	Processors   int    // number of processors of this node; 0 is treated as 1
	LastRecord   string // hash of the newest ledger record when the node started
	// Schedule runs the scheduler on a CIB at the Unix time now, and returns the transition graph.
	Schedule func(doc *cib.Document, now int64) (*graph.Graph, error)
}

// retryDelay is how long to wait before scheduling again after a failure that has left the CIB unchanged.
const retryDelay = 2 * time.Second

// Controller is the DC's state machine. It is not safe for concurrent use. Create one with New.
type Controller struct {
	shared
	fencing *fenceCoordinator

	// snapshot summarizes the current CIB, so that changes in the next CIB can be detected. Document updates it
	// together with doc.
	snapshot snapshot
	// mustSchedule is true if the scheduler has to run. Any relevant event sets it, and decide clears it.
	mustSchedule bool

	// tr is the current transition, or nil. decide sets it, and finishTransition clears it. The scheduler runs only
	// while tr is nil.
	tr *transition.Transition
	// latest is the transition of the last scheduler run, even after it has ended with withheld actions. It is nil if
	// that run has found nothing to do, or if schedulerFailed is true. decide sets both.
	latest          *transition.Transition
	schedulerFailed bool
	// draining holds the aborted transitions that still have actions in flight or notifications to send.
	draining []*transition.Transition
	// inFlight holds the resource actions that have no result yet, by transition key. startAction and
	// inheritPendingActions add entries, and removeAction removes them. An entry can outlive its transition.
	inFlight map[string]*sentAction
	// timedOut holds the keys of the actions that Tick abandoned at their deadline. They may remain pending in the CIB,
	// and inheritPendingActions must not pick them up again. inheritPendingActions removes the keys that are no longer
	// pending.
	timedOut map[string]bool
	// unreliableResults is the set of the keys of the state-changing actions that were in flight when a cleanup removed
	// their resource's history. Such an action may still be running, and its success would be misleading without that
	// history; see deleteStaleResult. abandonCleanedUp adds a key, and Finished removes it.
	unreliableResults map[string]bool
	// load counts the actions in flight on each node. All transitions of this DC share it.
	load *transition.Load

	// notBefore is the earliest time for the next membership update or scheduler run. It implements the pauses after a
	// failure or a refusal.
	notBefore time.Time
	// restartDelay is true if transition-delay has to start over. abortTransition sets it, and advance clears it when
	// it updates delayUntil.
	restartDelay bool
	// delayUntil is the end of the current transition-delay. The scheduler does not run before that time.
	delayUntil time.Time
	// recheckAt is when the scheduler runs again even without a change: after cluster-recheck-interval, or earlier if a
	// time-based rule requires it.
	recheckAt time.Time
	// configAttempt keeps the DC from repeating a configuration change without pause; see beginConfigAttempt.
	configAttempt configAttempt
	// quorumLostAt is when this node lost quorum. It is zero if the node has quorum or never had it.
	quorumLostAt time.Time
	// lastRefusal identifies the latest transition during which a node refused a command.
	lastRefusal refusal
	// reconnection limits how long promotions wait for remote nodes.
	reconnection reconnectionWait

	// drains holds the health endpoints that fail ahead of a planned stop.
	drains drainTracker
	// series holds the clone notifications that have begun and have not ended.
	series openSeries

	// confirmation shows that no other DC has replaced this one, before a recovery without a proof or a remote fencing.
	confirmation viewConfirmation
	// releasing holds the IDs of the nodes for which the latest transition has a release. deferReleases sets it.
	releasing []string
	// migrations holds the live migrations whose outcome on the target is unknown. It survives a change of the DC.
	migrations map[migration]migrationState

	// deferredScores holds, by primitive, the latest change of a promotion score that has not triggered a scheduler run
	// yet.
	deferredScores map[string]Cause

	// membershipSeq is the sequence number of the membership update that is being submitted, or 0. syncMembership sets
	// it, and Submitted clears it. At most one update is in flight.
	membershipSeq int
	// resultsRequest is the last such update that would have included requestResults. syncMembership sets seq,
	// Submitted sets isStored, and resetDCState clears isStored.
	resultsRequest struct {
		seq      int
		isStored bool // this update or an earlier one of this DC has been applied
	}

	firstViewAt time.Time // when the first view was installed

	// oldNodes holds the names of the configured nodes that this node, as the DC, has seen outside cib.NewNodes. Such a
	// node is not taken for a new one if its entry is deleted.
	oldNodes map[string]bool
	// renumberedAt holds the time at which a node got its current ID, until the node joins with that ID. Every node
	// maintains it.
	renumberedAt map[uint32]time.Time

	// lostNodes describes the nodes that were lost while this node was the DC, by node ID. An entry is removed when its
	// node rejoins, and all are removed when this DC loses its majority.
	lostNodes map[string]lostNode
	// reasons holds the causes recorded since the last scheduler run.
	reasons []reason
	// longRunning counts the agents that have been in flight for at least longRunningAfter, by node name.
	// hungConnections counts the actions on remote node connections that have been in flight that long, also by node
	// name. That map is shared with c.load.
	longRunning, hungConnections map[string]int
	// capacities holds the latest load report of each node. It survives a change of the DC.
	capacities map[uint32]Capacity
	// ticketLeases holds the leases of the booth tickets, by ticket ID. Every node maintains it, not only the DC.
	ticketLeases map[string]ticketLease
}

// New returns a controller that is not the DC yet.
func New(cfg Config) *Controller {
	c := &Controller{
		shared:          shared{cfg: cfg},
		capacities:      map[uint32]Capacity{},
		longRunning:     map[string]int{},
		hungConnections: map[string]int{},
		migrations:      map[migration]migrationState{},
		oldNodes:        map[string]bool{},
	}
	c.fencing = newFenceCoordinator(&c.shared, c)
	c.resetDCState()
	return c
}

// Document handles a new version of the CIB. Only the DC reacts to the changes, but every node tracks the state that it
// needs if it becomes the DC.
func (c *Controller) Document(now time.Time, doc *cib.Document) []Effect {
	next := snapshotOf(doc, c.snapshot)
	// handleChanges compares doc with the previous CIB, so it precedes the assignments. The calls after them read the
	// new CIB.
	if c.isActiveDC() {
		c.handleChanges(doc, next)
	}
	c.doc = doc
	c.snapshot = next
	c.dropOutdatedDepartures()
	c.trackMigrations()
	c.abandonDisconnected()
	c.trackTicketLeases(now, doc)
	return c.advance(now)
}

// Tick handles a timer event. It abandons the actions that have reached their deadline. Their results may never come,
// and the related resources would stay blocked. The scheduler then runs after a pause, so that a node that does not
// respond causes no busy loop.
func (c *Controller) Tick(now time.Time) []Effect {
	for _, key := range c.sentActions(func(f *sentAction) bool { return !now.Before(f.deadline) }) {
		act := c.inFlight[key].act
		c.logf("timed out waiting for the result of %s on %s", act.Key, act.Node)
		c.timedOut[key] = true
		c.actionDone(key, stepFailed)
		c.notBefore = now.Add(retryDelay)
	}
	return c.advance(now)
}

// Submitted handles the outcome of the Submit effect with the given sequence number. A failure aborts the transition
// that waits for the change, so that no action relies on a change that the CIB lacks.
func (c *Controller) Submitted(now time.Time, seq int, err error) []Effect {
	if seq == c.series.writeSeq {
		c.series.writeEnded(now, err)
		return c.advance(now)
	}
	waiting, isPending := c.pendingSubmits[seq]
	if !isPending { // this node has ceased to be the DC since it submitted the request
		return nil
	}
	delete(c.pendingSubmits, seq)
	c.confirmation.recordResult(seq, err)
	if seq == c.resultsRequest.seq && err == nil {
		c.resultsRequest.isStored = true
	}
	if seq == c.membershipSeq {
		c.membershipSeq = 0
	}
	// A changed view is not a failure of the CIB, and a pause would delay the recovery that the next view may need.
	if err != nil && !errors.Is(err, txn.ErrViewChanged) {
		c.logf("failed to update the CIB: %v", err)
		c.notBefore = now.Add(retryDelay)
	}
	waiting.confirm(stepOutcome(err == nil))
	c.fencing.submitted(seq, err)
	return c.advance(now)
}

// Failed handles an Execute effect that could not be delivered to its node. The scheduler runs again after a pause,
// because the CIB is unchanged and would yield the same action at once.
func (c *Controller) Failed(now time.Time, key string, err error) []Effect {
	if f := c.inFlight[key]; f != nil {
		c.logf("failed to send %s to %s: %v", f.act.Key, f.act.Node, err)
		c.actionLost(key, stepFailed)
		c.notBefore = now.Add(retryDelay)
	}
	return c.advance(now)
}

// Refused handles an Execute effect that its node rejected, because the node is in a different view or has no lease.
// The action has not run, so its resource gets no failure. The scheduler decides again.
func (c *Controller) Refused(now time.Time, key string) []Effect {
	if f := c.inFlight[key]; f != nil {
		c.logf("%s was refused by %s: the membership has changed, or the node has no lease",
			f.act.Key, f.act.Node)
		// actionLost would not abort the transition for a notification.
		if f.tr != nil {
			f.tr.Abort(f.act.Key+" was refused", transition.Infinity)
		}
		c.actionLost(key, outcomeIfUndelivered(f.act))
		c.mustSchedule = true
		c.backOffAfterRefusal(now)
	}
	return c.advance(now)
}

// Idle reports whether the cluster has no pending work. It always returns false on a node that is not the DC.
func (c *Controller) Idle() bool {
	isExecuting := c.tr != nil || len(c.inFlight) > 0
	awaitsFencing := len(c.fencing.heldNodes) > 0
	return c.isScheduleCurrent() && !isExecuting && !awaitsFencing
}

// isScheduleCurrent reports whether this node is the DC, and no event or pending write calls for another scheduler run.
func (c *Controller) isScheduleCurrent() bool {
	return c.isActiveDC() && !c.mustSchedule && len(c.pendingSubmits) == 0
}

// flushEffects returns and clears the effects of the current event.
func (c *Controller) flushEffects() []Effect {
	out := c.out
	c.out = nil
	return out
}

// submitInView submits operations that are valid only in the current view, and returns the sequence number. A
// partitioned DC may receive the other partition's CIB before the view that goes with it. The changes that it derives
// from that CIB must not reach the next DC.
func (c *Controller) submitInView(ops ...cib.Op) int {
	return c.submitRequest(noStep, c.requestInView(ops))
}

func (c *Controller) requestInView(ops []cib.Op) txn.Request {
	return txn.Request{View: c.ballot(), Ops: ops}
}

// ballot returns the value of txn.Request.View for the current view.
func (c *Controller) ballot() string { return fmt.Sprintf("%d.%d", c.view.Number, c.view.Self) }

// resetDCState discards all state that only a DC has. Another DC may act before this node is the DC again, so none of
// that state would be reliable.
func (c *Controller) resetDCState() {
	c.mustSchedule = false
	c.reasons = nil
	c.deferredScores = map[string]Cause{}
	c.schedulerFailed = false
	c.lostNodes = map[string]lostNode{}

	c.tr = nil
	c.latest = nil
	c.draining = nil
	c.load = transition.NewLoad()
	c.inFlight = map[string]*sentAction{}
	c.timedOut = map[string]bool{}
	c.unreliableResults = map[string]bool{}
	c.drains = drainTracker{}
	c.series = openSeries{}

	c.pendingSubmits = map[int]step{}
	c.membershipSeq = 0
	c.resultsRequest.isStored = false
	c.confirmation.remoteFencings = nil
	c.fencing.reset()
}

// advance runs the state machine until it has to wait for another event, and returns the resulting effects. Every event
// ends with it.
func (c *Controller) advance(now time.Time) []Effect {
	if !c.isActiveDC() {
		return c.flushEffects()
	}

	// These steps can abort the current transition, so they precede the start of its next actions.
	c.fencing.applyResults(now)
	if c.tr != nil && !now.Before(c.recheckAt) { // a long transition must not postpone the recheck
		c.recheckAt = now.Add(c.options(now).recheck)
		c.abortWithCause("the recheck timer expired")
	}
	c.drains.now = now
	c.fencing.releaseHeld()
	c.applyDeferredScores()
	reprobes := c.reprobeTargets(now)
	if c.restartDelay {
		c.restartDelay = false
		c.delayUntil = now.Add(c.options(now).Duration("transition-delay"))
	}

	// Continue the work that has begun.
	c.countLongRunning(now)
	c.fencing.resumePostponed(now)
	c.series.load(now, c.doc)
	c.runTransitions(now)
	if hasProgress := c.series.update(now); hasProgress {
		c.mustSchedule = true
	}
	c.fencing.spareFulfilled()
	c.fencing.takeOverFencing(now)
	c.revokeExpiredTickets(now)

	// Between transitions, first record the view in the CIB. The scheduler runs only on a CIB that has all of this DC's
	// writes. Otherwise it could use a node that is lost, or fence one twice.
	if c.tr == nil && c.membershipSeq == 0 && !now.Before(c.notBefore) {
		c.syncMembership(now, reprobes)
	}
	if c.tr == nil && len(c.pendingSubmits) == 0 {
		c.decide(now)
	}

	c.confirmReleases(now)
	c.storeSeries(now)
	c.sendDrains()
	c.requestWake(now)
	return c.flushEffects()
}

// requestWake emits a Wake effect for the earliest future deadline, if there is one.
func (c *Controller) requestWake(now time.Time) {
	var earliest time.Time
	wakeBy := func(deadline time.Time) {
		if deadline.After(now) && (earliest.IsZero() || deadline.Before(earliest)) {
			earliest = deadline
		}
	}
	wakeBy(c.recheckAt) // may be in the past if this node was the DC earlier
	if c.mustSchedule {
		wakeBy(c.holdUntil(now))
	}
	wakeBy(c.notBefore)
	c.fencing.deadlines(wakeBy)
	for _, at := range c.releaseTimes() {
		wakeBy(at)
	}
	wakeBy(c.configAttempt.retryAt())
	wakeBy(c.series.retryAt)
	for _, f := range c.inFlight {
		wakeBy(f.deadline)
		if c.tr != nil && c.tr.Throttled() { // the action frees its slot at that time
			wakeBy(f.began.Add(longRunningAfter))
		}
	}
	for _, d := range c.drains.active {
		wakeBy(d.until)
	}
	for _, l := range c.ticketLeases {
		wakeBy(l.end())
	}
	if earliest.After(now) {
		c.out = append(c.out, Wake{At: earliest})
	}
}

// recheckBy makes the scheduler run again no later than the given time. The next scheduler run forgets that request.
func (c *Controller) recheckBy(at time.Time) {
	if at.Before(c.recheckAt) {
		c.recheckAt = at
	}
}
