package controller

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/remotenode"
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
	// dirty is true if the scheduler has to run. Any relevant event sets it, and decide clears it.
	dirty bool

	// tr is the current transition, or nil. decide sets it, and finishTransition clears it. The scheduler runs only
	// while tr is nil.
	tr *transition.Transition
	// latest is the transition of the last scheduler run, even after it has ended with withheld actions. It is nil if
	// that run has found nothing to do, or if schedulerFailed is true. decide sets both.
	latest          *transition.Transition
	schedulerFailed bool
	// draining holds the aborted transitions that still have actions in flight or notifications to send.
	draining []*transition.Transition
	// inFlight holds the resource actions that have no result yet, by transition key. startAction and findInherited add
	// entries, and actionDone removes them. An entry can outlive its transition.
	inFlight map[string]*sentAction
	// timedOut holds the keys of the actions that Tick abandoned at their deadline. They may remain pending in the CIB,
	// and findInherited must not pick them up again. findInherited removes the keys that are no longer pending.
	timedOut map[string]bool
	// cleanedUp holds the keys of the actions that were in flight when their resource's history was removed. If the
	// value is true, a successful result with that key is deleted from the CIB. Finished removes the entry.
	cleanedUp map[string]bool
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
	config    configAttempt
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

	confirmation viewConfirmation
	// migrations holds the live migrations whose outcome on the target is unknown. It survives a change of the DC.
	migrations map[migration]migrationState

	// deferredScores holds, by primitive, the latest change of a promotion score that has not triggered a scheduler run
	// yet.
	deferredScores map[string]Cause

	// syncSeq is the sequence number of the membership update that is being submitted, or 0. advance sets it, and
	// Submitted clears it. At most one update is in flight.
	syncSeq int
	// resultsRequest is the last such update that would have included requestResults.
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
	// leases holds the booth ticket leases, by ticket ID. Every node maintains it, not only the DC.
	leases map[string]lease
}

// New returns a controller that is not the DC yet.
func New(cfg Config) *Controller {
	c := &Controller{shared: shared{cfg: cfg}, capacities: map[uint32]Capacity{}, longRunning: map[string]int{},
		hungConnections: map[string]int{}, migrations: map[migration]migrationState{},
		oldNodes: map[string]bool{}}
	c.fencing = newFenceCoordinator(&c.shared, c)
	c.resetDCState()
	return c
}

// Document handles a new version of the CIB.
func (c *Controller) Document(now time.Time, doc *cib.Document) []Effect {
	seen := snapshotOf(doc, c.snapshot)
	if c.view.DC && c.doc != nil {
		c.compare(doc, seen)
	}
	c.doc, c.snapshot = doc, seen
	c.dropOutdatedDepartures()
	c.trackMigrations()
	c.abandonDisconnected()
	c.trackLeases(now, doc)
	return c.advance(now)
}

// Tick handles a timer event. It abandons the actions that have reached their deadline.
func (c *Controller) Tick(now time.Time) []Effect {
	for _, key := range c.sentActions(func(f *sentAction) bool { return !now.Before(f.deadline) }) {
		act := c.inFlight[key].act
		c.log(c.transitionNum, fmt.Sprintf("timed out waiting for the result of %s on %s", act.Key, act.Node))
		c.timedOut[key] = true
		c.actionDone(key, false)
		c.notBefore = now.Add(retryDelay)
	}
	return c.advance(now)
}

// Submitted handles the outcome of the Submit effect with the given sequence number.
func (c *Controller) Submitted(now time.Time, seq int, err error) []Effect {
	if seq == c.series.writeSeq {
		c.series.stored(now, err)
		return c.advance(now)
	}
	confirms, known := c.pending[seq]
	if !known {
		return nil
	}
	delete(c.pending, seq)
	c.confirmation.recordResult(seq, err)
	c.resultsRequest.isStored = c.resultsRequest.isStored || seq == c.resultsRequest.seq && err == nil
	if c.syncSeq == seq {
		c.syncSeq = 0
	}
	if err != nil && !errors.Is(err, txn.ErrViewChanged) {
		c.log(c.transitionNum, "failed to update the CIB: "+err.Error())
		c.notBefore = now.Add(retryDelay)
	}
	confirms.confirm(err == nil)
	c.fencing.submitted(seq, err)
	return c.advance(now)
}

// Failed handles an Execute effect that could not be delivered to its node.
func (c *Controller) Failed(now time.Time, key string, err error) []Effect {
	if f := c.inFlight[key]; f != nil {
		c.log(c.transitionNum, fmt.Sprintf("failed to send %s to %s: %v", f.act.Key, f.act.Node, err))
		c.actionLost(key, false)
		c.notBefore = now.Add(retryDelay)
	}
	return c.advance(now)
}

// Refused handles an Execute effect that its node rejected, because the node is in a different view or has no lease.
func (c *Controller) Refused(now time.Time, key string) []Effect {
	if f := c.inFlight[key]; f != nil {
		c.log(c.transitionNum, fmt.Sprintf("%s was refused by %s: the membership has changed, or the node has no lease", f.act.Key, f.act.Node))
		if f.tr != nil {
			f.tr.Abort(f.act.Key+" was refused", transition.Infinity)
		}
		c.actionLost(key, isNotification(f.act)) // later notifications that are due are still sent
		c.dirty = true
		c.backOffAfterRefusal(now)
	}
	return c.advance(now)
}

// Idle reports whether the cluster has no pending work. It always returns false on a node that is not the DC.
func (c *Controller) Idle() bool {
	return c.view.DC && c.doc != nil && c.tr == nil && len(c.inFlight) == 0 && !c.dirty && len(c.pending) == 0 &&
		len(c.fencing.held) == 0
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
	return c.submitRequest(step{}, txn.Request{View: c.ballot(), Ops: ops})
}

// ballot returns the value of txn.Request.View for the current view.
func (c *Controller) ballot() string { return fmt.Sprintf("%d.%d", c.view.Number, c.view.Self) }

// resetDCState discards all state that only a DC has.
func (c *Controller) resetDCState() {
	c.tr, c.draining, c.dirty, c.syncSeq = nil, nil, false, 0
	c.latest, c.schedulerFailed, c.resultsRequest.isStored = nil, false, false
	c.load = transition.NewLoad()
	c.pending, c.inFlight, c.timedOut, c.cleanedUp = map[int]step{}, map[string]*sentAction{}, map[string]bool{}, map[string]bool{}
	c.lostNodes, c.reasons = map[string]lostNode{}, nil
	c.deferredScores = map[string]Cause{}
	c.drains, c.series, c.confirmation.remoteFencings = drainTracker{}, openSeries{}, nil
	c.fencing.reset()
}

// advance runs the state machine until it has to wait for another event, and returns the resulting effects.
func (c *Controller) advance(now time.Time) []Effect {
	if !c.view.DC || c.doc == nil {
		return c.flushEffects()
	}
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
		c.restartDelay, c.delayUntil = false, now.Add(c.options(now).Duration("transition-delay"))
	}
	c.countLongRunning(now)
	c.fencing.fencePostponed(now)
	c.series.load(now, c.doc)
	c.runTransitions(now)
	c.dirty = c.series.update(now) || c.dirty
	c.fencing.spareFulfilled()
	c.fencing.takeOverFencing(now)
	c.revokeExpiredTickets(now)
	if c.tr == nil && c.syncSeq == 0 && !now.Before(c.notBefore) {
		c.syncMembership(now, reprobes)
	}
	if c.tr == nil && len(c.pending) == 0 {
		c.decide(now)
	}
	c.storeSeries(now)
	c.sendDrains()
	c.requestWake(now)
	return c.flushEffects()
}

// syncMembership submits the changes that bring the CIB in line with the view, if there are any, followed by extra.
func (c *Controller) syncMembership(now time.Time, extra []cib.Op) {
	// The other changes refer to nodes by ID, so they are derived from the result of a renumbering.
	renumbering := renumberChanges(c.doc, c.view)
	if renumbering != nil && c.mayAttempt(now, renumbering[:1]) {
		c.syncSeq = c.submitRequest(step{}, txn.Request{View: c.ballot(), Base: &cib.Base{Version: c.doc.Version()}, Ops: renumbering})
		return
	}
	admitted := c.fencing.admittedView()
	unproven := c.fencing.unprovenResets(now, admitted)
	var config []cib.Op
	if renumbering == nil {
		config = c.configChanges(now, unproven)
	}
	if ops := slices.Concat(config, c.featureSetChanges(), membership(c.cfg, c.doc, admitted), c.requestResults(admitted),
		remotenode.ForgetRemoved(c.doc), c.fencing.accessChecks(), extra); len(ops) > 0 {
		c.syncSeq = c.submitInView(append(ops, c.fencing.membershipRecords(now, unproven)...)...)
		c.resultsRequest.seq = c.syncSeq
	}
}

// requestWake emits a Wake effect for the earliest future deadline, if there is one.
func (c *Controller) requestWake(now time.Time) {
	var at time.Time
	earlier := func(t time.Time) {
		if t.After(now) && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	earlier(c.recheckAt) // may be in the past if this node was the DC earlier
	if c.dirty {
		earlier(c.holdUntil(now))
	}
	earlier(c.notBefore)
	c.fencing.deadlines(earlier)
	earlier(c.config.retryAt())
	earlier(c.series.retryAt)
	for _, f := range c.inFlight {
		earlier(f.deadline)
		if c.tr != nil && c.tr.Throttled() {
			earlier(f.began.Add(longRunningAfter))
		}
	}
	for _, d := range c.drains.active {
		earlier(d.until)
	}
	for _, l := range c.leases {
		earlier(l.end())
	}
	if at.After(now) {
		c.out = append(c.out, Wake{At: at})
	}
}
