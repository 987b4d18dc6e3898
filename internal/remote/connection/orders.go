package connection

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/wire"
)

// resource is the state of one resource on the remote node.
type resource struct {
	rsc    graph.Resource // as registered on the remote node, or zero if that is unknown
	orders []*order
}

// order is an operation that was sent to the remote node and has not finished. A recurring operation stays until it is
// cancelled.
type order struct {
	op ophistory.Op
	// callID is the remote node's call ID. It is 0 until the reply arrives or, for an adopted order, the first result.
	callID int
	// reported is true once a recurring operation has delivered a result, or has been adopted. The DC waits for an
	// order's first result, so an order that is dropped while reported is false must still report one.
	reported bool
	// lastChange is the RCChange of the last reported result, in seconds since 1970. Each result gets a greater value,
	// so that it supersedes the previous one. See package lrm.
	lastChange int64
	// resent is true once the order has been sent again after wire.NoResource. That happens at most once.
	resent bool
	// failures and last are used only if needsEveryResult is true. last is the latest outcome that was not tolerated.
	failures lrm.FailureCounter
	last     *ophistory.Outcome

	// adopted is true for a recurring operation that another router started. See Core.adopt.
	adopted bool
	// held is the latest result of an adopted order whose resource agent is not known yet. handleResourceInfo reports
	// and clears it.
	held *ophistory.Result
}

func (l *link) resource(id string) *resource {
	r := l.resources[id]
	if r == nil {
		r = &resource{}
		l.resources[id] = r
	}
	return r
}

// Do runs an operation on the remote node op.Node. Its results are emitted as Report. The operation "cancel" stops a
// recurring operation, and "delete" unregisters the resource.
func (c *Core) Do(now time.Time, op ophistory.Op) []Effect {
	l := c.links[op.Node]
	switch {
	case (l == nil || !l.up) && (op.Operation == ophistory.Delete || op.Operation == ophistory.Cancel):
		c.report(now, op, ophistory.Result{}) // without a connection, there is nothing to remove
	case l == nil || !l.up:
		c.report(now, op, ophistory.Result{Outcome: (&link{node: op.Node}).unconnected()})
	case op.Operation == ophistory.Cancel:
		c.cancel(now, l, op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
		c.report(now, op, ophistory.Result{})
	case op.Operation == ophistory.Delete:
		c.cancelAll(now, l, op.Rsc.ID)
		l.resource(op.Rsc.ID).rsc = graph.Resource{}
		c.request(now, l, wire.DropResource, resourceRef(op.Rsc.ID), func(now time.Time, _ *cib.Element) { c.report(now, op, ophistory.Result{}) })
	default:
		c.order(now, l, &order{op: c.withRestoreRequest(l, op)})
	}
	return c.flush(now)
}

func resourceRef(rsc string, attrs ...string) *cib.Element {
	return cib.NewElement("lrmd_rsc", append([]string{wire.ResourceID, rsc}, attrs...)...)
}

// order sends an operation. A recurring operation replaces the one with the same name and interval, as it does on the
// remote node. An operation that changes the resource's state first cancels the recurring ones.
func (c *Core) order(now time.Time, l *link, o *order) {
	if o.op.IntervalMS > 0 {
		c.drop(now, l.resource(o.op.Rsc.ID), func(old *order) bool { return old.is(o.op.Operation, o.op.IntervalMS) })
	} else if lrm.ChangesState(o.op.Operation) {
		c.cancelAll(now, l, o.op.Rsc.ID)
	}
	r := l.resource(o.op.Rsc.ID)
	r.orders = append(r.orders, o)
	c.send(now, l, r, o)
}

func (c *Core) send(now time.Time, l *link, r *resource, o *order) {
	// The options omit wire.DropRecurring, so recurring operations outlive the connection and the next router adopts
	// them.
	if r.rsc != o.op.Rsc {
		r.rsc = o.op.Rsc
		c.request(now, l, wire.AddResource, wire.ResourceElement(r.rsc), nil, wire.CallOpt, fmt.Sprint(wire.RequesterOnly))
	}
	op := o.op
	if op.TimeoutMS <= 0 {
		op.TimeoutMS = option.DefaultTimeout.Milliseconds()
	}
	options := wire.ChangesOnly
	if needsEveryResult(op) {
		options = 0
	}
	c.request(now, l, wire.Exec, wire.OpElement(op), func(now time.Time, m *cib.Element) {
		if m != nil {
			c.handleExecReply(now, l, o, int(wire.Int(m, wire.RC)))
		}
	}, wire.Timeout, fmt.Sprint(op.TimeoutMS), wire.CallOpt, fmt.Sprint(options))
}

// is reports whether o matches the recurring operation with the given name and interval.
func (o *order) is(operation string, intervalMS int64) bool {
	return o.op.IntervalMS > 0 && o.op.Operation == operation && o.op.IntervalMS == intervalMS
}

// Cancel cancels a recurring operation on a remote node.
func (c *Core) Cancel(now time.Time, node, rsc, operation string, intervalMS int64) []Effect {
	if l := c.links[node]; l != nil && l.up {
		c.cancel(now, l, rsc, operation, intervalMS)
	}
	return c.flush(now)
}

// cancel cancels a recurring operation, even if another router started it.
func (c *Core) cancel(now time.Time, l *link, rsc, operation string, intervalMS int64) {
	c.drop(now, l.resources[rsc], func(o *order) bool { return o.is(operation, intervalMS) })
	c.request(now, l, wire.Cancel, resourceRef(rsc, wire.Action, operation, wire.Interval, fmt.Sprint(intervalMS)), nil)
}

// cancelAll cancels all known recurring operations of a resource.
func (c *Core) cancelAll(now time.Time, l *link, rsc string) {
	if r := l.resources[rsc]; r != nil {
		for _, o := range slices.Clone(r.orders) {
			if o.op.IntervalMS > 0 {
				c.cancel(now, l, rsc, o.op.Operation, o.op.IntervalMS)
			}
		}
	}
}

// drop removes the operations of r that satisfy match. Operations that have no result yet are reported as cancelled,
// because the DC waits for the first result.
func (c *Core) drop(now time.Time, r *resource, match func(*order) bool) {
	if r == nil {
		return
	}
	r.orders = slices.DeleteFunc(r.orders, func(o *order) bool {
		is := match(o)
		if is && !o.reported {
			c.report(now, o.op, ophistory.Result{CallID: o.callID, Outcome: ophistory.Outcome{Status: cib.ExecCancelled}})
		}
		return is
	})
}

// report emits the result of an operation and returns its RCChange. It uses this node's clock, because the remote
// node's clock may be wrong.
func (c *Core) report(now time.Time, op ophistory.Op, r ophistory.Result) (rcChange int64) {
	r.Op = op
	r.RunAt = now.Add(-time.Duration(r.ExecMS) * time.Millisecond).Unix()
	r.RCChange = max(r.RunAt, r.RCChange)
	c.emit(Report{r})
	return r.RCChange
}

// unconnected returns the outcome of an operation whose result is unknown because there is no connection.
func (l *link) unconnected() ophistory.Outcome {
	return ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected, Reason: fmt.Sprintf("no connection to remote node %s", l.node)}
}

// abandon fails all pending requests and operations of a closed connection. out is the outcome to report for operations
// that have no result yet.
func (c *Core) abandon(now time.Time, l *link, out ophistory.Outcome) {
	pending, resources := l.pending, l.resources
	l.pending, l.resources, l.failing = nil, map[string]*resource{}, nil
	for _, a := range pending {
		if a.done != nil {
			a.done(now, nil)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(resources)) {
		for _, o := range resources[id].orders {
			if !o.reported {
				c.report(now, o.op, ophistory.Result{CallID: o.callID, Outcome: out})
			}
		}
	}
}

// handleExecReply handles the remote node's reply to an operation request. rc is the call ID if it is positive, and
// otherwise an error number.
func (c *Core) handleExecReply(now time.Time, l *link, o *order, rc int) {
	r := l.resources[o.op.Rsc.ID]
	if r == nil || !slices.Contains(r.orders, o) {
		return // the order has already finished
	}
	switch {
	case rc > 0:
		o.callID = rc
	case rc == wire.NoResource && !o.resent:
		// Another client unregistered the resource. Register it again and retry once.
		o.resent, r.rsc = true, graph.Resource{}
		c.send(now, l, r, o)
	default:
		r.remove(o)
		c.report(now, o.op, ophistory.Result{Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError,
			Reason: fmt.Sprintf("remote node %s rejected the operation: error %d", l.node, rc)}})
	}
}

func (r *resource) remove(o *order) {
	r.orders = slices.DeleteFunc(r.orders, func(other *order) bool { return other == o })
}

// handleResult handles the result of an operation, which can arrive before the reply with its call ID. A result without
// an order belongs to an operation that was cancelled or that another router started.
func (c *Core) handleResult(now time.Time, l *link, m *cib.Element) {
	received := wire.ReadResult(m)
	r := l.resource(received.Op.Rsc.ID)
	o := r.orderFor(received)
	if o == nil && l.adopting {
		o = c.adopt(now, l, received.Op)
	}
	if o == nil {
		return
	}
	if o.op.IntervalMS == 0 || received.Status == cib.ExecCancelled {
		r.remove(o)
	}
	if received.IsRepeated && o.op.IntervalMS > 0 {
		if received.IsRepeated = false; !c.hasMissed(l, received) {
			return
		}
	}
	// After a takeover, the new router reports the results of recurring operations.
	if o.reported && (l.takenOver || received.Status == cib.ExecCancelled) || o.adopted && !o.learn(r, received) {
		return
	}
	if o.op.Attr(lrm.RestoreAttr) != "" {
		wire.ReadFailures(m, o.op.Rsc, &received)
		received.RecoveredApplies = c.keepsEffect(now, l, o.op.Rsc.ID, received)
	}
	if c.withhold(now, o, received) || c.reportUnrecovered(now, l, o.op, received) {
		return
	}
	o.reported = o.op.IntervalMS > 0
	op := o.op
	op.Attrs = o.params(received)
	received.RCChange = o.lastChange + 1
	o.lastChange = c.report(now, op, received)
	l.trackFailure(o, op, received)
}

// orderFor returns the pending or recurring operation to which a result belongs, or nil.
func (r *resource) orderFor(received ophistory.Result) *order {
	i := slices.IndexFunc(r.orders, func(o *order) bool {
		return o.op.Operation == received.Op.Operation && o.op.IntervalMS == received.Op.IntervalMS &&
			(o.op.TransitionKey == received.Op.TransitionKey && (o.callID == 0 || o.callID == received.CallID) || o.adopted && o.callID == 0)
	})
	if i < 0 {
		return nil
	}
	return r.orders[i]
}

// params returns the parameters to record with a result. If a probe finds the resource running with parameters other
// than the requested ones, params returns the actual ones, so that the cluster restarts the resource. The comparison
// allows for the escaping that pacemaker-remoted applies.
func (o *order) params(received ophistory.Result) []value.Attr {
	if !o.op.Probe() || received.RC == ophistory.RCNotRunning || slices.Equal(comparableParams(o.op.Attrs), comparableParams(received.Op.Attrs)) {
		return o.op.Attrs
	}
	return received.Op.Attrs
}

var pacemakerEscaper = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", "    ")

// comparableParams returns the parameters as sorted, normalized NAME=VALUE lines, without meta attributes.
func comparableParams(attrs []value.Attr) (lines []string) {
	for _, a := range attrs {
		if !strings.HasPrefix(a.Name, "CRM_meta_") && a.Name != "crm_feature_set" {
			lines = append(lines, a.Name+"="+pacemakerEscaper.Replace(a.Value))
		}
	}
	slices.Sort(lines)
	return lines
}
