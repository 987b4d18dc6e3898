package controller

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/transition"
)

// step identifies one action of one transition.
type step struct {
	tr *transition.Transition
	id int
}

// noStep is the step of work for which no transition waits. Confirming or releasing it does nothing.
var noStep step

// stepOutcome tells a transition how one of its actions has ended.
type stepOutcome bool

const (
	stepSucceeded stepOutcome = true  // the dependents of the action may run
	stepFailed    stepOutcome = false // the transition is aborted
)

// outcomeIfUndelivered returns the outcome of an action that its node has refused, or that was lost with its node. A
// notification counts as successful, so that the other instances still get the later notifications.
func outcomeIfUndelivered(a *graph.Action) stepOutcome {
	if isNotification(a) {
		return stepSucceeded
	}
	return stepFailed
}

// confirm passes the outcome of the action to its transition.
func (s step) confirm(outcome stepOutcome) {
	if s.tr != nil {
		s.tr.Confirm(s.id, outcome == stepSucceeded)
	}
}

// release makes the transition stop waiting for the action, without an abort. The dependents of the action do not run.
func (s step) release() {
	if s.tr != nil {
		s.tr.Release(s.id)
	}
}

// sentAction is a resource action that this DC or a former one has sent to a node, and that has no result yet.
type sentAction struct {
	// step is the transition action that waits for the result. adoptAction moves it to a new transition. It is zero for
	// an inherited action that no transition has adopted. The controller itself then counts the action in c.load.
	step
	act      *graph.Action
	digest   string    // digest of the operation's parameters
	began    time.Time // when the action was sent, or found in the CIB if it is inherited
	deadline time.Time // when Tick abandons the action
	// inherited is true if the action was found in the CIB instead of being sent by this DC.
	inherited bool
}

// actionDone ends an action that has a result, or whose result is no longer awaited. A notification counts as delivered
// in both cases.
func (c *Controller) actionDone(key string, outcome stepOutcome) {
	if f := c.inFlight[key]; f != nil {
		c.series.actionDone(f.act, wasDelivered)
		c.removeAction(key, outcome)
	}
}

// actionLost ends an action in flight that may not have reached a member, or that its next daemon may still run. If
// the action was announced, its post-notifications are left to the next transition.
func (c *Controller) actionLost(key string, outcome stepOutcome) {
	f := c.inFlight[key]
	c.series.actionDone(f.act, mayBeUndelivered)
	if f.tr != nil && c.series.announces(f.act) {
		f.release() // a failure would let the post-notifications run
		f.tr.Abort(f.act.Key+" was interrupted", transition.Infinity)
	}
	c.removeAction(key, outcome)
}

// removeAction forgets an action that is no longer in flight, and passes the outcome to its transition. If that is not
// the current one, the scheduler runs again, because the current one may have withheld actions until this result.
func (c *Controller) removeAction(key string, outcome stepOutcome) {
	f := c.inFlight[key]
	if f == nil {
		return
	}
	delete(c.inFlight, key)
	f.confirm(outcome)
	c.drains.actionDone(f.act)
	if f.tr == nil { // a transition counts its own actions
		c.load.Count(f.act, -1)
	}
	if !c.isCurrent(f.tr) {
		c.abortTransition("an action of an earlier transition finished")
	}
}

// survivesBan reports whether the current transition stays valid although the probe f has found that its resource is
// not installed. The scheduler treats the resource as stopped on that node, as the probe expected, and bans it from the
// node. That matters only if the transition uses it or a related resource there. Remote nodes often lack most agents,
// and aborting would run the scheduler once for each probe.
func (c *Controller) survivesBan(f *sentAction, key string) bool {
	expected, _ := cib.ParseTransitionKey(key)
	primitive := primitiveOf(f.act.Rsc.ID)
	if !c.isCurrent(f.tr) || expected.TargetRC != ophistory.RCNotRunning || inBundle(c.doc, primitive) {
		return false
	}
	related := relationsOf(c.doc)
	usesRelatedThere := func(a *graph.Action) bool {
		if a.Rsc == nil || isProbe(a) {
			return false
		}
		return a.NodeID == f.act.NodeID && related.root(a.Rsc.ID) == related.root(primitive)
	}
	return !c.tr.Has(usesRelatedThere)
}

// sentActions returns the sorted keys of the actions in flight that satisfy match.
func (c *Controller) sentActions(match func(*sentAction) bool) []string {
	keys := slices.Sorted(maps.Keys(c.inFlight))
	return slices.DeleteFunc(keys, func(key string) bool { return !match(c.inFlight[key]) })
}

// anyInFlight reports whether an action in flight satisfies match.
func (c *Controller) anyInFlight(match func(*graph.Action) bool) bool {
	for _, f := range c.inFlight {
		if match(f.act) {
			return true
		}
	}
	return false
}

// migrationEnds lists the action attributes that name the source and target of a migration. They are not part of the
// parameter digest.
var migrationEnds = []string{"CRM_meta_migrate_source", "CRM_meta_migrate_target"}

// matches reports whether a is the same operation as the one in flight, with the same parameters. Notifications match
// only if all their attributes except the ID are equal.
func (f *sentAction) matches(a *graph.Action) bool {
	if a.Operation == ophistory.Notify {
		isID := func(attr value.Attr) bool { return attr.Name == notification.IDAttr }
		return slices.Equal(a.Attrs, slices.DeleteFunc(slices.Clone(f.act.Attrs), isID))
	}
	for _, end := range migrationEnds {
		if a.Attr(end) != f.act.Attr(end) {
			return false
		}
	}
	return a.Operation == f.act.Operation && digestOf(a) == f.digest
}

// adoptAction makes the current transition wait for the action in flight f instead of sending its own action a. Sending
// it again would run the agent twice.
func (c *Controller) adoptAction(now time.Time, f *sentAction, a *graph.Action) {
	if f.tr != nil {
		f.release()
	} else { // an inherited action, which the transition counts from here on, and whose exact timeout is in a
		c.load.Count(f.act, -1)
		f.deadline = now.Add(actionTimeout(a) + c.options(now).delay)
	}
	c.tr.Adopt(a.ID)
	f.step = step{c.tr, a.ID}
}

// holdsConnection reports whether a member's history shows an open connection to a remote node. The results of actions
// that were sent over an earlier connection are lost.
func (c *Controller) holdsConnection(n Node, remote string) bool {
	e := cib.FindEntry(c.doc, n.cibID(), remote, remote+"_last_0")
	if e == nil {
		return false
	}
	last := cib.ReadRawEntry(e)
	return last.Task != ophistory.Stop && last.ExitStatus == "0"
}

// inheritPendingActions adds the actions that a former DC sent to c.inFlight. An action that a node has begun appears
// as pending in the CIB. Without this, the new DC would repeat it, or start the resource on another node too.
func (c *Controller) inheritPendingActions(now time.Time) {
	timedOut := c.timedOut
	c.timedOut = map[string]bool{}
	allResults := c.snapshot.diff(snapshot{})
	for _, resultPath := range allResults {
		result, _ := c.snapshot.lookup(resultPath)
		switch {
		case !result.pending || c.inFlight[result.key] != nil:
		case timedOut[result.key]:
			c.timedOut[result.key] = true
		default:
			c.inheritAction(now, result.key, resultPath)
		}
	}
}

// inheritAction adds the pending history entry at a node/resource/operation path to c.inFlight, if its result can still
// arrive.
func (c *Controller) inheritAction(now time.Time, key, resultPath string) {
	nodeID, _, _ := strings.Cut(resultPath, "/")
	rsc := path.Base(path.Dir(resultPath))
	entry := cib.FindEntry(c.doc, nodeID, rsc, path.Base(resultPath))
	if entry == nil {
		return
	}
	op := cib.ReadRawEntry(entry)
	a := &graph.Action{
		Kind: graph.RscOp, Operation: op.Task, Key: op.Key,
		Node: c.view.node(nodeID).Name, NodeID: nodeID, Rsc: &graph.Resource{ID: rsc},
	}
	for i, name := range [...]string{op.MigrateSource, op.MigrateTarget} {
		if name != "" {
			a.Attrs = append(a.Attrs, value.Attr{Name: migrationEnds[i], Value: name})
		}
	}
	isRemote := c.snapshot.node(nodeID).remote
	if isRemote {
		a.Node = nodeID // a remote node's ID is its name
		a.Router = op.Node
	}
	executor := c.view.executingNode(a)
	isHistoryCurrent := executor.Online && c.snapshot.node(executor.cibID()).membershipID == executor.membershipID()
	if !isHistoryCurrent || (isRemote && !c.holdsConnection(executor, nodeID)) {
		return
	}
	timeout := option.NewReader(c.doc).Operation(primitiveOf(rsc), a.Operation, now.Unix()).Timeout()
	c.inFlight[key] = &sentAction{
		act:       a,
		digest:    op.Digest,
		began:     now,
		deadline:  now.Add(timeout + c.options(now).delay),
		inherited: true,
	}
	c.load.Count(a, 1)
}
