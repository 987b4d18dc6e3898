package controller

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/transition"
)

// step identifies one action of one transition. The zero value identifies none, and confirming it does nothing.
type step struct {
	tr *transition.Transition
	id int
}

func (s step) confirm(ok bool) {
	if s.tr != nil {
		s.tr.Confirm(s.id, ok)
	}
}

// sentAction is a resource action that this DC or a former one has sent to a node, and that has no result yet.
type sentAction struct {
	// step is the transition action that waits for the result. takeOver moves it to a new transition. It is zero for an
	// inherited action that no transition has adopted. The controller itself then counts the action in c.load.
	step
	act      *graph.Action
	digest   string    // digest of the operation's parameters
	began    time.Time // when the action was sent, or found in the CIB if it is inherited
	deadline time.Time // when Tick abandons the action
	// inherited is true if the action was found in the CIB instead of being sent by this DC.
	inherited bool
}

// actionDone removes an action from c.inFlight and passes the outcome to its transition. If that is not the current
// transition, it requests a new scheduler run, because related actions may have been withheld.
func (c *Controller) actionDone(key string, ok bool) {
	if f := c.inFlight[key]; f != nil {
		c.series.actionDone(f.act, true)
		c.removeAction(key, ok)
	}
}

// actionLost is like actionDone for an action that may not have reached a member, or that its next daemon may still run. If the
// action was announced, its post-notifications are left to the next transition.
func (c *Controller) actionLost(key string, ok bool) {
	f := c.inFlight[key]
	if c.series.actionDone(f.act, false); f.tr != nil && c.series.announces(f.act) {
		f.tr.Release(f.id)
		f.tr.Abort(f.act.Key+" was interrupted", transition.Infinity)
	}
	c.removeAction(key, ok)
}

func (c *Controller) removeAction(key string, ok bool) {
	if f := c.inFlight[key]; f != nil {
		delete(c.inFlight, key)
		f.confirm(ok)
		c.drains.actionDone(f.act)
		if f.tr == nil {
			c.load.Count(f.act, -1)
		}
		if f.tr == nil || f.tr != c.tr {
			c.abortTransition("an action of an earlier transition finished")
		}
	}
}

// survivesBan reports whether the current transition stays valid although the probe f has found that its resource is
// not installed. The scheduler treats the resource as stopped on that node, as the probe expected, and bans it from the
// node. That matters only if the transition uses it or a related resource there. Remote nodes often lack most agents,
// and aborting would run the scheduler once for each probe.
func (c *Controller) survivesBan(f *sentAction, key string) bool {
	expected, _ := cib.ParseTransitionKey(key)
	primitive := primitiveOf(f.act.Rsc.ID)
	if f.tr == nil || f.tr != c.tr || expected.TargetRC != ophistory.RCNotRunning || inBundle(c.doc, primitive) {
		return false
	}
	related := relationsOf(c.doc)
	return !c.tr.Has(func(a *graph.Action) bool {
		return a.Rsc != nil && a.NodeID == f.act.NodeID && !isProbe(a) && related.root(a.Rsc.ID) == related.root(primitive)
	})
}

// sentActions returns the sorted keys of the actions in flight that satisfy match.
func (c *Controller) sentActions(match func(*sentAction) bool) []string {
	keys := slices.Sorted(maps.Keys(c.inFlight))
	return slices.DeleteFunc(keys, func(key string) bool { return !match(c.inFlight[key]) })
}

// endsConnection reports whether an action closes or replaces the open connection to the remote node that has the
// resource's name.
func endsConnection(a *graph.Action) bool {
	return a.Rsc.RemoteConnection() && (a.Operation == "stop" || a.Operation == "migrate_to" || a.Operation == "migrate_from")
}

// migrationEnds lists the action attributes that name the source and target of a migration. They are not part of the
// parameter digest.
var migrationEnds = []string{"CRM_meta_migrate_source", "CRM_meta_migrate_target"}

// matches reports whether a is the same operation as the one in flight, with the same parameters. Notifications match
// only if all their attributes except the ID are equal.
func (f *sentAction) matches(a *graph.Action) bool {
	if a.Operation == "notify" {
		return slices.Equal(a.Attrs, slices.DeleteFunc(slices.Clone(f.act.Attrs), func(attr value.Attr) bool { return attr.Name == notification.IDAttr }))
	}
	for _, end := range migrationEnds {
		if a.Attr(end) != f.act.Attr(end) {
			return false
		}
	}
	return a.Operation == f.act.Operation && digestOf(a) == f.digest
}

// actionIdentity returns a string that identifies an action's node, resource and operation. The action key is
// unsuitable, because each scheduler run may number clone instances differently.
func actionIdentity(a *graph.Action) string {
	return fmt.Sprint(a.NodeID, " ", a.Rsc.ID, " ", a.Operation, " ", intervalOf(a), " ",
		a.Attr("CRM_meta_notify_type"), a.Attr("CRM_meta_notify_operation"))
}

// isProbe reports whether an action is a probe.
func isProbe(a *graph.Action) bool { return a.Operation == "monitor" && intervalOf(a) == 0 }

func digestOf(a *graph.Action) string { return digest.Operation(a.Attrs, intervalOf(a)) }

func intervalOf(a *graph.Action) (ms int64) {
	_, _ = fmt.Sscan(a.Attr("CRM_meta_interval"), &ms)
	return ms
}

// takeOver makes the current transition wait for the action in flight f instead of sending its own action a.
func (c *Controller) takeOver(now time.Time, f *sentAction, a *graph.Action) {
	if f.tr != nil {
		f.tr.Release(f.id)
	} else {
		c.load.Count(f.act, -1)
		f.deadline = now.Add(actionTimeout(a) + c.options(now).delay)
	}
	c.tr.Adopt(a.ID)
	f.step = step{c.tr, a.ID}
}

// holdsConnection reports whether a member's history shows an open connection to a remote node. The results of actions
// that were sent over an earlier connection are lost.
func (c *Controller) holdsConnection(n Node, remote string) bool {
	e := cib.FindEntry(c.doc, idText(n.ID), remote, remote+"_last_0")
	if e == nil {
		return false
	}
	last := cib.ReadRawEntry(e)
	return last.Task != "stop" && last.ExitStatus == "0"
}

// findInherited adds the actions that a former DC sent to c.inFlight. An action that a node has begun appears as
// pending in the CIB.
func (c *Controller) findInherited(now time.Time) {
	timedOut := c.timedOut
	c.timedOut = map[string]bool{}
	for _, resultPath := range c.snapshot.diff(snapshot{}) {
		result, _ := c.snapshot.lookup(resultPath)
		if !result.pending || c.inFlight[result.key] != nil {
			continue
		}
		if timedOut[result.key] {
			c.timedOut[result.key] = true
			continue
		}
		node, _, _ := strings.Cut(resultPath, "/")
		rsc := path.Base(path.Dir(resultPath))
		e := cib.FindEntry(c.doc, node, rsc, path.Base(resultPath))
		if e == nil {
			continue
		}
		op := cib.ReadRawEntry(e)
		a := &graph.Action{Kind: graph.RscOp, Operation: op.Task, Key: op.Key,
			Node: c.view.node(node).Name, NodeID: node, Rsc: &graph.Resource{ID: rsc}}
		for i, name := range [...]string{op.MigrateSource, op.MigrateTarget} {
			if name != "" {
				a.Attrs = append(a.Attrs, value.Attr{Name: migrationEnds[i], Value: name})
			}
		}
		remote := c.snapshot.node(node).remote
		if remote {
			a.Node, a.Router = node, op.Node
		}
		if n := c.view.executingNode(a); !n.Online || c.snapshot.node(idText(n.ID)).membershipID != n.membershipID() || remote && !c.holdsConnection(n, node) {
			continue
		}
		limit := option.NewReader(c.doc).Operation(primitiveOf(rsc), a.Operation, now.Unix()).Timeout()
		c.inFlight[result.key] = &sentAction{act: a, digest: op.Digest, inherited: true,
			began: now, deadline: now.Add(limit + c.options(now).delay)}
		c.load.Count(a, 1)
	}
}
