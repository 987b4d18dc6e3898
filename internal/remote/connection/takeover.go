package connection

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/wire"
)

// connectionChangeAfterMove classifies a connection that this node has taken over. reply is the response to the
// registration, and elapsed is the duration of migrate_from.
//
// The old router reports no failures during a move. If the remote daemon restarted meanwhile, its monitors are gone and
// the host may have rebooted, so the node is probed again. pacemaker-remoted does not identify its instance and reports
// only its uptime.
func (c *Core) connectionChangeAfterMove(node string, reply *cib.Element, elapsed time.Duration) ophistory.ConnectionChange {
	name := ophistory.ParseRemoteProgress(wire.Attr(reply, wire.RemoteProgress)).Daemon
	uptime := time.Duration(wire.Int(reply, wire.Uptime)) * time.Second
	switch {
	case c.doc == nil:
	case name != remotenode.Daemon(c.doc, node):
		return ophistory.Joined
	case name == "" && wire.Attr(reply, wire.Uptime) != "" && uptime <= elapsed+uptimeMargin:
		return ophistory.Rejoined
	}
	return ophistory.Unchanged
}

// listRecurring requests the recurring operations on the remote node, and calls handle for each one that was not
// started through this connection. The reply contains only the resource ID, the operation name and the interval.
func (c *Core) listRecurring(now time.Time, l *link, handle func(now time.Time, op ophistory.Op)) {
	c.request(now, l, wire.GetRecurring, nil, func(now time.Time, m *cib.Element) {
		l.adopting = false
		if m == nil {
			return
		}
		for _, rsc := range m.SelectElements("lrmd_rsc") {
			id := wire.Attr(rsc, wire.ResourceID)
			for _, e := range rsc.SelectElements("lrmd_rsc_op") {
				op := ophistory.Op{Rsc: graph.Resource{ID: id}, Operation: wire.Attr(e, wire.Action), IntervalMS: wire.Int(e, wire.Interval)}
				if !l.resource(id).has(op) {
					handle(now, op)
				}
			}
		}
	}, wire.RepeatFailures, "true")
}

// hasMissed reports whether the CIB has the recurring operation of a repeated failure, but not that failure. After a cleanup,
// it has neither.
func (c *Core) hasMissed(l *link, failure ophistory.Result) bool {
	if c.doc == nil {
		return false
	}
	history := cib.History(c.doc, l.node, failure.Op.Rsc.ID)
	return history != nil && !lrm.HasFailure(history, &failure) && slices.ContainsFunc(cib.Operations(history), func(e *cib.Element) bool {
		return cib.ReadRawEntry(e).TransitionKey == failure.Op.TransitionKey
	})
}

func (r *resource) has(op ophistory.Op) bool {
	for _, o := range r.orders {
		if o.is(op.Operation, op.IntervalMS) {
			return true
		}
	}
	return false
}

// adopt takes over a recurring operation that another router started. The DC does not schedule it again, so this node
// must report its results from now on. adopt returns nil if op is not recurring.
func (c *Core) adopt(now time.Time, l *link, op ophistory.Op) *order {
	if op.IntervalMS == 0 {
		return nil
	}
	op.Node = l.node
	r := l.resource(op.Rsc.ID)
	o := &order{op: op, adopted: true, reported: true}
	r.orders = append(r.orders, o)
	if r.rsc == (graph.Resource{}) && len(r.orders) == 1 {
		c.request(now, l, wire.Info, resourceRef(op.Rsc.ID), func(now time.Time, m *cib.Element) {
			if m != nil && wire.Int(m, wire.RC) == 0 {
				c.handleResourceInfo(now, l, r, op.Rsc.ID, m)
			}
		})
	}
	return o
}

// handleResourceInfo records the agent of an adopted resource, and reports the results that were held until it was
// known.
func (c *Core) handleResourceInfo(now time.Time, l *link, r *resource, id string, m *cib.Element) {
	if r.rsc == (graph.Resource{}) {
		r.rsc = wire.ReadResource(m)
		r.rsc.ID = id
	}
	for _, o := range r.orders {
		if o.held != nil {
			held := *o.held
			o.held = nil
			o.op.Rsc = r.rsc
			held.RCChange = 0 // it is by the remote node's clock
			o.lastChange = c.report(now, o.op, held)
			l.trackFailure(o, o.op, held)
		}
	}
}

// learn uses a result to fill in the unknown fields of an operation that another router started. If the resource's
// agent is not known yet, it saves the result in o.held and returns false.
func (o *order) learn(r *resource, received ophistory.Result) bool {
	o.op.Attrs, o.op.TransitionKey, o.op.TimeoutMS, o.callID = received.Op.Attrs, received.Op.TransitionKey, received.Op.TimeoutMS, received.CallID
	if r.rsc == (graph.Resource{}) {
		o.held = &received
		return false
	}
	o.op.Rsc = r.rsc
	return true
}
