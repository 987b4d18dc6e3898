package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/transition"
	"gpcs/internal/fence"
)

// This file has the predicates and accessors for the actions of a transition graph.

// isOperation reports whether a runs an agent with one of the given operations. The scheduler also creates pseudo
// actions with those names, for example for the stop that a fencing implies.
func isOperation(a *graph.Action, operations ...string) bool {
	return a.Kind == graph.RscOp && slices.Contains(operations, a.Operation)
}

// isFencing reports whether an action powers a node off or resets it. That includes the pseudo action that fences a
// guest node.
func isFencing(a *graph.Action) bool {
	return a.Operation == graph.Fence && a.Attr("CRM_meta_stonith_action") != fence.On
}

// isUnfencing reports whether an action gives a node access to its storage.
func isUnfencing(a *graph.Action) bool {
	return a.Operation == graph.Fence && a.Attr("CRM_meta_stonith_action") == fence.On
}

// isProbe reports whether an action is a probe.
func isProbe(a *graph.Action) bool { return a.Operation == ophistory.Monitor && intervalOf(a) == 0 }

// isNotification reports whether an action notifies a clone instance.
func isNotification(a *graph.Action) bool { return isOperation(a, ophistory.Notify) }

// isNotificationOf reports whether an action is the notification of an event, such as "pre-promote".
func isNotificationOf(a *graph.Action, event string) bool {
	return isNotification(a) && eventOf(a) == event
}

// eventOf returns the event of a notification, such as "pre-promote".
func eventOf(a *graph.Action) string {
	return a.Attr("CRM_meta_notify_type") + "-" + a.Attr("CRM_meta_notify_operation")
}

// deactivates reports whether an action ends a role of its resource on its node.
func deactivates(a *graph.Action) bool {
	return isOperation(a, ophistory.Stop, ophistory.Demote, ophistory.MigrateTo)
}

// opensConnection reports whether an action starts the connection to the remote node that has the resource's name.
func opensConnection(a *graph.Action) bool {
	return a.Operation == ophistory.Start && transition.ManagesConnection(a)
}

// endsConnection reports whether an action closes or replaces the open connection to the remote node that has the
// resource's name.
func endsConnection(a *graph.Action) bool {
	switch a.Operation {
	case ophistory.Stop, ophistory.MigrateTo, ophistory.MigrateFrom:
		return a.Rsc.RemoteConnection()
	}
	return false
}

// fencingActions returns the actions of g that power a node off or reset it, by node name.
func fencingActions(g *graph.Graph) map[string]*graph.Action {
	actions := map[string]*graph.Action{}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; isFencing(a) {
			actions[a.Node] = a
		}
	}
	return actions
}

// hasAction reports whether any action of g satisfies match.
func hasAction(g *graph.Graph, match func(*graph.Action) bool) bool {
	return slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool { return match(s.Actions[0]) })
}

// digestOf returns the digest of an action's parameters, as the operation history stores it.
func digestOf(a *graph.Action) string { return digest.Operation(a.Attrs, intervalOf(a)) }

// intervalOf returns the interval of a recurring action, or 0.
func intervalOf(a *graph.Action) (ms int64) {
	_, _ = fmt.Sscan(a.Attr("CRM_meta_interval"), &ms)
	return ms
}

// actionIdentity returns a string that identifies an action's node, resource and operation. The action key is
// unsuitable, because each scheduler run may number clone instances differently.
func actionIdentity(a *graph.Action) string {
	return fmt.Sprint(a.NodeID, " ", a.Rsc.ID, " ", a.Operation, " ", intervalOf(a), " ",
		a.Attr("CRM_meta_notify_type"), a.Attr("CRM_meta_notify_operation"))
}

// notifiedNodes returns the nodes on which the action that a notification announces takes place.
func notifiedNodes(a *graph.Action) []string {
	return strings.Fields(a.Attr("CRM_meta_notify_" + a.Attr("CRM_meta_notify_operation") + "_uname"))
}

// instancePath returns the node/resource path of an action, as used by snapshot.results. It returns "" for an action
// without a resource.
func instancePath(a *graph.Action) string {
	if a.Rsc == nil {
		return ""
	}
	return a.NodeID + "/" + a.Rsc.ID
}

// destination returns the name of the node on which an action takes effect. For a migration, that is the target.
func destination(a *graph.Action) string {
	return cmp.Or(a.Attr("CRM_meta_migrate_target"), a.Node)
}

// primitiveOf removes the instance number from the name of a clone instance.
func primitiveOf(instance string) string {
	primitive, _, _ := strings.Cut(instance, ":")
	return primitive
}

// actionTimeout returns the timeout of an action plus its start-delay.
func actionTimeout(a *graph.Action) time.Duration {
	startDelay, _ := strconv.ParseInt(a.Attr("CRM_meta_start_delay"), 10, 64)
	ms, err := strconv.ParseInt(a.Attr("CRM_meta_timeout"), 10, 64)
	if err != nil || ms <= 0 {
		ms = option.DefaultTimeout.Milliseconds()
	}
	return time.Duration(ms+max(0, startDelay)) * time.Millisecond
}
