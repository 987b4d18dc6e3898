package sched

import (
	"slices"
	"strings"

	"gpcs/internal/cib/model"
	series "gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
)

// addDueNotifications adds the post-notifications that an interrupted transition has not sent to the instances of a clone.
// The controller selects the series, and orders the notifications.
func (gb *graphBuilder) addDueNotifications(clone *resource) {
	for _, s := range series.Read(gb.Document()) {
		if !s.IsDue || slices.ContainsFunc(s.Announced(), func(i series.Instance) bool { return !gb.hasTakenPlace(clone, s.Operation, i) }) {
			continue
		}
		clone.eachLeaf(func(r *resource) {
			if r.ConfiguredID() != s.Primitive || !r.Managed {
				return
			}
			for _, on := range r.RunningOn {
				if on.Online && !on.Unclean {
					gb.addDueNotification(r, on, s)
				}
			}
		})
	}
}

func (gb *graphBuilder) addDueNotification(r *resource, on *node, s series.Series) {
	a := gb.ensureAction(r, r.ID+"_due-post_notify_"+s.Operation+"_0", ophistory.Notify, on, false)
	_, a.meta = gb.actionAttributes(a)
	a.meta.Set("notify_key_type", "post")
	a.meta.Set("notify_key_operation", completionOf[s.Operation])
	a.meta.Set("notify_type", "post")
	a.meta.Set("notify_operation", s.Operation)
	a.meta.Set("notify_id", s.NotificationID("post"))
	for _, list := range s.Lists {
		a.meta.Set(strings.TrimPrefix(list.Name, "CRM_meta_"), list.Value)
	}
}

var completionOf = map[string]string{ophistory.Start: taskRunning, ophistory.Stop: taskStopped,
	ophistory.Promote: taskPromoted, ophistory.Demote: taskDemoted}

// hasTakenPlace reports whether an instance is in the state that follows an operation, and the graph does not run it again.
func (gb *graphBuilder) hasTakenPlace(clone *resource, task string, i series.Instance) bool {
	isActive, isPromoted, isPlanned := false, false, false
	clone.eachLeaf(func(r *resource) {
		if r.ConfiguredID() != i.Primitive() || clone.Unique && r.ID != i.ID {
			return
		}
		if slices.ContainsFunc(r.RunningOn, func(n *node) bool { return n.Name == i.Node }) {
			isActive, isPromoted = true, isPromoted || r.Role == model.RolePromoted
		}
		isPlanned = isPlanned || slices.ContainsFunc(r.actions, func(a *action) bool {
			return a.task == task && !a.is(optional) && a.node != nil && a.node.Name == i.Node
		})
	})
	isKnown := slices.ContainsFunc(gb.Nodes, func(n *node) bool { return n.Name == i.Node && !n.Unclean })
	return isKnown && !isPlanned &&
		map[string]bool{ophistory.Start: isActive, ophistory.Stop: !isActive, ophistory.Promote: isPromoted, ophistory.Demote: !isPromoted}[task]
}
