package controller

import (
	"slices"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/transition"
)

// abort aborts a transition of the previous view because v has been installed. With quorum, the post-notifications that
// are due are still sent, because agents rely on them, for example to follow a new promoted instance. After the loss of
// a member, those about a stop or demotion on that member are withheld unless the member has been fenced,
// because the instance may still be running.
func (v View) abort(tr *transition.Transition, before View, isFenced func(Node) bool) {
	const reason = "the membership changed"
	// Without quorum, another partition may be taking over, so not even a notification is sent.
	if !v.Quorate {
		tr.Abort(reason, transition.Always)
		return
	}
	tr.Abort(reason, transition.Infinity)
	if !slices.ContainsFunc(before.Nodes, v.hasLost) {
		return
	}
	isLostWithoutProof := func(node string) bool {
		if isFenced(before.named(node)) {
			return false
		}
		// A remote or guest node is not in the view. It counts as lost if its router is.
		hasLostRouter := func(a *graph.Action) bool { return a.Node == node && v.hasLost(before.executingNode(a)) }
		return v.hasLost(before.named(node)) || tr.Has(hasLostRouter)
	}
	tr.WithholdFunc(func(a *graph.Action) bool {
		if a.Kind == graph.Pseudo { // notifications may wait for an ordering point
			return a.NeedsCIBUpdate()
		}
		if a.Operation != ophistory.Notify {
			return true
		}
		// A recipient that is offline is not withheld, because startAction skips it without blocking later
		// notifications.
		hasRecipientRejoined := v.hasLost(before.executingNode(a)) && v.executingNode(a).Online
		if hasRecipientRejoined {
			return true
		}
		operation := a.Attr("CRM_meta_notify_operation")
		announcesEnd := operation == ophistory.Stop || operation == ophistory.Demote
		return announcesEnd && slices.ContainsFunc(notifiedNodes(a), isLostWithoutProof)
	})
}

// hasLost reports whether a node of an earlier view has since gone down or restarted, without leaving cleanly.
func (v View) hasLost(was Node) bool {
	is := v.node(was.cibID())
	switch {
	case !was.Online:
		return false
	case is.Online:
		return !is.hasStayedSince(was)
	}
	return !is.Left
}
