package controller

import (
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/transition"
)

// notifyAfterConnectionMoves makes the notifications on a remote or guest node wait for the live migration of its
// connection, and sends them through the new connection. A notification that the migration itself waits for uses the
// old one.
//
// The scheduler, like Pacemaker's, does not order the two. A notification would be lost whenever it is sent through a
// node that no longer holds the connection, or does not hold it yet.
func notifyAfterConnectionMoves(g *graph.Graph) {
	arrivals := map[string]*graph.Action{} // by remote node
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Operation == ophistory.MigrateFrom && transition.ManagesConnection(a) {
			arrivals[a.Rsc.ID] = a
		}
	}
	if len(arrivals) == 0 {
		return
	}
	before := precedenceOf(g)
	for _, s := range g.Synapses {
		a := s.Actions[0]
		arrival := arrivals[a.NodeID]
		switch {
		case a.Operation != ophistory.Notify || a.Router == "" || arrival == nil:
		case before.precedes(a, arrival): // waiting would form a loop
			a.Router = arrival.Attr("CRM_meta_migrate_source")
		default:
			a.Router = arrival.Node
			addInput(s, arrival.ID)
			before.inputs[a.ID] = s.Inputs
		}
	}
}

// maxReconnectionWait is how long promotions wait for the connections to remote nodes after a change of membership.
const maxReconnectionWait = 5 * time.Second

// reconnectionWait is the period in which promotions wait for connections. There is at most one for each view.
type reconnectionWait struct {
	view  uint64
	until time.Time
}

// promoteAfterReconnection withholds a promotion from the current transition if an instance that must be notified of it
// keeps running on a remote node whose connection g has to open first. An agent such as redis follows the promoted
// instance only on that notification. The wait is short, because the remote node may be down.
func (c *Controller) promoteAfterReconnection(now time.Time, g *graph.Graph) {
	isConnecting := map[string]bool{} // by remote node
	for _, s := range g.Synapses {
		if a := s.Actions[0]; opensConnection(a) {
			isConnecting[a.Rsc.ID] = true
		}
	}
	missesInstance := func(a *graph.Action) bool {
		if !isNotificationOf(a, "pre-promote") {
			return false
		}
		active := strings.Fields(a.Attr("CRM_meta_notify_active_uname"))
		stopping := strings.Fields(a.Attr("CRM_meta_notify_stop_uname"))
		return slices.ContainsFunc(active, func(node string) bool {
			return isConnecting[node] && !slices.Contains(stopping, node)
		})
	}
	// The end of a fencing causes another scheduler run, so the wait must not be used up before then.
	if len(isConnecting) == 0 || hasAction(g, isFencing) || !c.tr.Has(missesInstance) {
		return
	}
	if c.reconnection.view != c.view.Number {
		c.reconnection = reconnectionWait{c.view.Number, now.Add(maxReconnectionWait)}
	}
	if now.Before(c.reconnection.until) {
		c.tr.WithholdFunc(missesInstance) // the promotion waits for its pre-notifications
		c.recheckBy(c.reconnection.until)
	}
}
