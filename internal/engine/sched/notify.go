package sched

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

// This file schedules clone notifications. The instances of a clone with notify=true are notified before and after each
// start, stop, promote and demote (Pacemaker Explained, "Clone Notifications").

// cloneActions holds a clone's notifications, one for each kind of action.
type cloneActions struct {
	start, stop, promote, demote *notification
}

// notification holds the pseudo-actions and the data for notifying a clone about one kind of action.
type notification struct {
	task                         string
	pre, preDone, post, postDone *action
	instances                    map[string][]notifyEntry // keyed by planned task ("start") or by state ("active")
	keys                         option.Values
}

// notifyEntry is an instance listed in a notification, together with its node. The node may be nil.
type notifyEntry struct {
	rsc  *resource
	node *node
}

func (ab *actionBuilder) notifyPseudos(r *resource, start, started, stop, stopped *action) cloneActions {
	c := cloneActions{start: ab.newNotification(r, ophistory.Start, start, started), stop: ab.newNotification(r, ophistory.Stop, stop, stopped)}
	if c.start != nil && c.stop != nil {
		ab.link(c.stop.postDone, c.start.pre, ordered)
	}
	return c
}

// orderNotifications orders the notifications of a promotable clone relative to each other.
func (ab *actionBuilder) orderNotifications(c *cloneActions) {
	if c.promote == nil || c.demote == nil {
		return
	}
	ab.link(c.stop.postDone, c.promote.pre, ordered)
	ab.link(c.start.postDone, c.promote.pre, ordered)
	ab.link(c.demote.postDone, c.promote.pre, ordered)
	ab.link(c.demote.postDone, c.start.pre, ordered)
	ab.link(c.demote.postDone, c.stop.pre, ordered)
}

// newNotification creates the notification pseudo-actions before the action a and after its completion done. Either may
// be nil. It returns nil if r does not have notify=true.
func (ab *actionBuilder) newNotification(r *resource, task string, a, done *action) *notification {
	if !r.Notify {
		return nil
	}
	n := &notification{task: task, instances: map[string][]notifyEntry{}}
	if a != nil {
		n.pre = ab.notifyPoint(r, a, ophistory.Notify, "pre", n)
		n.preDone = ab.notifyPoint(r, a, taskNotified, "confirmed-pre", n)
		n.pre.set(runnable)
		n.preDone.set(runnable)
		ab.link(n.pre, n.preDone, ordered)
		ab.link(n.preDone, a, ordered)
	}
	if done != nil {
		n.post = ab.notifyPoint(r, done, ophistory.Notify, "post", n)
		n.postDone = ab.notifyPoint(r, done, taskNotified, "confirmed-post", n)
		for _, x := range []*action{n.post, n.postDone} {
			x.priority = model.Infinity
			x.clear(runnable)
			x.set(done.flags & runnable)
		}
		ab.link(done, n.post, firstImpliesThen)
		ab.link(n.post, n.postDone, firstImpliesThen)
	}
	if a != nil && done != nil {
		ab.link(n.preDone, n.post, ordered)
	}
	return n
}

func (ab *actionBuilder) notifyPoint(r *resource, target *action, task, kind string, n *notification) *action {
	a := ab.ensureAction(r, r.ID+"_"+kind+"_notify_"+target.task+"_0", task, nil, target.is(optional))
	a.set(pseudo)
	a.meta.Set("notify_key_type", kind)
	a.meta.Set("notify_key_operation", target.task)
	a.meta.Set("notify_type", strings.TrimPrefix(kind, "confirmed-"))
	a.meta.Set("notify_operation", n.task)
	return a
}

func (gb *graphBuilder) notifyClone(r *resource) {
	for i := len(r.actions) - 1; i >= 0; i-- {
		gb.actionFlags(r.actions[i], nil)
	}
	for _, n := range []*notification{r.cloneActs.start, r.cloneActs.stop, r.cloneActs.promote, r.cloneActs.demote} {
		if n == nil {
			continue
		}
		r.eachLeaf(func(k *resource) { n.collect(k, true) })
		gb.dropUnmanagedStarts(n)
		if gb.dropStrandedStops(n) {
			continue
		}
		gb.addKeys(r, n)
		n.requireIfNeeded()
		r.eachLeaf(func(k *resource) { gb.notifyInstance(k, n) })
	}
	if r.Notify {
		gb.addDueNotifications(r)
	}
}

// dropUnmanagedStarts removes the starts and promotions of unmanaged instances from a notification. The restart of a
// guest node requires them, but the graph omits them.
func (gb *graphBuilder) dropUnmanagedStarts(n *notification) {
	for _, task := range []string{ophistory.Start, ophistory.Promote} {
		n.instances[task] = slices.DeleteFunc(n.instances[task], func(e notifyEntry) bool { return gb.nativeRules() && !e.rsc.Managed })
	}
}

// dropStrandedStops removes the stops on unclean nodes that cannot be fenced from a notification, because nothing
// performs them. It reports whether that leaves a stop notification with nothing to announce.
func (gb *graphBuilder) dropStrandedStops(n *notification) (isEmptied bool) {
	planned := len(n.instances[ophistory.Stop])
	n.instances[ophistory.Stop] = slices.DeleteFunc(n.instances[ophistory.Stop], func(e notifyEntry) bool {
		return gb.nativeRules() && e.node.Unclean && !gb.canFence(e.node)
	})
	return n.task == ophistory.Stop && planned > 0 && len(n.instances[ophistory.Stop]) == 0
}

// requireIfNeeded makes the notification required if an instance runs the action that it announces. An ordering may
// have made that action required after the notification was created.
func (n *notification) requireIfNeeded() {
	if len(n.instances[n.task]) == 0 {
		return
	}
	for _, a := range []*action{n.pre, n.preDone, n.post, n.postDone} {
		a.clear(optional)
	}
}

// notifyAfterFencing notifies the other instances of a clone that fencing has stopped r.
func (ab *actionBuilder) notifyAfterFencing(r *resource, stop, fence *action) {
	n := ab.newNotification(r, ophistory.Stop, nil, fence)
	if n == nil {
		return
	}
	n.collect(r, false)
	n.keys.Set("notify_stop_resource", r.ID)
	n.keys.Set("notify_stop_uname", stop.node.Name)
	r.top.eachLeaf(func(k *resource) { ab.notifyInstance(k, n) })
}

// collect adds the current state of instance r to the notification. If withActions is true, it also adds the instance's
// scheduled actions.
func (n *notification) collect(r *resource, withActions bool) {
	add := func(what string, on *node) { n.instances[what] = append(n.instances[what], notifyEntry{r, on}) }
	var now *node
	if len(r.RunningOn) > 0 {
		now = r.RunningOn[0]
	}
	switch r.Role {
	case model.RoleStopped:
		add("inactive", now)
	case model.RoleUnpromoted:
		add("unpromoted", now)
	case model.RolePromoted:
		add("promoted", now)
	}
	if r.Role > model.RoleStopped {
		add("active", now)
	}
	for _, a := range r.actions {
		if withActions && !a.is(optional) && a.node != nil && (a.is(runnable) || a.task == ophistory.Stop && a.node.Unclean) {
			add(a.task, a.node)
		}
	}
}

// formatEntries returns the space-separated instance IDs and node names of list, sorted by ID. An empty list is
// formatted as a single space.
func formatEntries(list []notifyEntry) (resources, nodes string) {
	list = slices.SortedStableFunc(slices.Values(list), func(a, b notifyEntry) int { return strings.Compare(a.rsc.ID, b.rsc.ID) })
	var rs, ns []string
	for _, e := range slices.CompactFunc(list, func(a, b notifyEntry) bool { return a.rsc == b.rsc }) {
		rs = append(rs, e.rsc.ID)
		if e.node != nil {
			ns = append(ns, e.node.Name)
		}
	}
	return cmp.Or(strings.Join(rs, " "), " "), cmp.Or(strings.Join(ns, " "), " ")
}

func (gb *graphBuilder) addKeys(r *resource, n *notification) {
	legacyNames := map[string]string{"unpromoted": "slave", "promoted": "master"}
	for _, what := range []string{ophistory.Stop, ophistory.Start, ophistory.Demote, ophistory.Promote, "active", "unpromoted", "promoted"} {
		rs, ns := formatEntries(n.instances[what])
		for _, name := range []string{what, cmp.Or(legacyNames[what], what)} {
			n.keys.Set("notify_"+name+"_resource", rs)
			n.keys.Set("notify_"+name+"_uname", ns)
		}
	}
	rs, _ := formatEntries(n.instances["inactive"])
	n.keys.Set("notify_inactive_resource", rs)
	var available, all []string
	for _, node := range gb.Nodes {
		if r.Allowed[node.Index].In {
			available = append(available, node.Name)
		}
		all = append(all, node.Name)
	}
	n.keys.Set("notify_available_uname", cmp.Or(strings.Join(available, " "), " "))
	n.keys.Set("notify_all_uname", cmp.Or(strings.Join(all, " "), " "))
	if !r.UsesHostAttributes() {
		return
	}
	var hosts []string
	for _, node := range gb.Nodes {
		if launcher := node.launcher(); launcher != nil {
			node = cmp.Or(launcher.current(), node)
		}
		hosts = append(hosts, node.Name)
	}
	n.keys.Set("notify_all_hosts", cmp.Or(strings.Join(hosts, " "), " "))
}

// notifyInstance creates the notify actions of an instance. It also adds the notification data to the instance's start,
// stop, promote and demote actions.
func (as *actionSet) notifyInstance(r *resource, n *notification) {
	for _, a := range r.actions {
		switch a.task {
		case ophistory.Start, ophistory.Stop, ophistory.Promote, ophistory.Demote:
			if !a.is(optional) && a.node != nil {
				a.meta.SetAll(n.keys)
			}
		}
	}
	if n.task != ophistory.Stop && len(n.instances[n.task]) == 0 {
		return
	}
	stop, start := r.find("", ophistory.Stop, nil), r.find("", ophistory.Start, nil)
	if r.Role != model.RoleStopped && (n.task == ophistory.Stop || n.task == ophistory.Demote) {
		for _, node := range r.RunningOn {
			if stop != nil && stop.is(pseudo) && (node.Unclean || node.RequiresReset) {
				continue
			}
			as.notifyAction(r, node, n.pre, n.preDone, n)
			if n.task == ophistory.Demote || stop == nil || stop.is(optional) {
				as.notifyAfter(r, node, n)
			}
		}
	}
	if r.NextRole != model.RoleStopped && r.assignedTo != nil && (n.task == ophistory.Start || n.task == ophistory.Promote) && !connectionBlocked(start) {
		if n.task == ophistory.Promote || start == nil || start.is(optional) {
			as.notifyAction(r, r.assignedTo, n.pre, n.preDone, n)
		}
		as.notifyAfter(r, r.assignedTo, n)
	}
}

// connectionBlocked reports whether start, which may be nil, is on a remote or guest node whose connection cannot start.
func connectionBlocked(start *action) bool {
	if start == nil || start.node == nil || start.node.Connection == nil {
		return false
	}
	connect := start.node.Connection.find("", ophistory.Start, nil)
	return connect != nil && !connect.is(runnable)
}

func (as *actionSet) notifyAction(r *resource, node *node, point, done *action, n *notification) *action {
	if point == nil || !node.Online || !point.is(runnable) {
		return nil
	}
	key := r.ID + "_" + point.meta.Get("notify_type") + "_notify_" + point.meta.Get("notify_operation") + "_0"
	a := as.ensureAction(r, key, ophistory.Notify, node, point.is(optional))
	_, a.meta = as.actionAttributes(a)
	_, pointMeta := as.actionAttributes(point)
	a.meta.SetDefaults(pointMeta)
	a.meta.SetAll(n.keys)
	as.link(point, a, ordered)
	as.link(a, done, ordered)
	return a
}

// notifyAfter creates the post-notification for r on node, and orders the recurring operations of r after it.
func (as *actionSet) notifyAfter(r *resource, node *node, n *notification) {
	if a := as.notifyAction(r, node, n.post, n.postDone, n); a != nil {
		a.priority = model.Infinity
	}
	if n.postDone == nil {
		return
	}
	for i := len(r.actions) - 1; i >= 0; i-- {
		if a := r.actions[i]; a.interval > 0 && a.task != ophistory.Cancel {
			as.link(n.postDone, a, ordered)
		}
	}
}
