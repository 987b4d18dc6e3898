package orders

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/remote/wire"
)

// Executor runs operations, with the semantics of lrm.Core.
type Executor interface {
	Do(op ophistory.Op) (callID int)
	Cancel(rsc, operation string, intervalMS int64) bool
	Take() []ophistory.Result // returns and clears the results that are available
}

// Core handles the executor requests of all clients of one remote node. It is not safe for concurrent use.
type Core struct {
	exec      Executor
	broadcast func(*cib.Element)
	resources map[string]*resource
	// requesters holds the reply function of each unfinished operation with wire.RequesterOnly, by call ID.
	requesters map[int]func(*cib.Element)
	last       int // highest call ID of any operation that a client requested
}

// LastCall returns the call ID of the last requested operation, or 0 if there was none.
func (c *Core) LastCall() int { return c.last }

// New returns a Core without resources. broadcast must send its argument to every registered client immediately.
func New(exec Executor, broadcast func(*cib.Element)) *Core {
	return &Core{exec: exec, broadcast: broadcast, resources: map[string]*resource{}, requesters: map[int]func(*cib.Element){}}
}

// resource is a resource that a client has registered.
type resource struct {
	graph.Resource
	options   int64 // wire.CallOpt of its registration
	running   int   // number of one-time operations that have no result yet
	recurring map[recurringKey]*series
}

// recurringKey identifies a recurring operation of a resource.
type recurringKey struct {
	operation  string
	intervalMS int64
}

// series is the state of a recurring operation.
type series struct {
	callID    int
	timeoutMS int64
	last      *ophistory.Result // the last result sent to clients, or nil before the first
}

// Handle executes a client's request and passes the response to reply. It rejects requests that do not concern
// resources. reply may be called again later, even after the client has disconnected.
func (c *Core) Handle(m *cib.Element, reply func(*cib.Element)) {
	data := wire.Data(m)
	r := c.resources[wire.Attr(data, wire.ResourceID)]
	rc, attrs := 0, []string(nil)
	switch op := wire.Attr(m, wire.Op); op {
	case wire.Info:
		if r == nil {
			rc = wire.NoResource
			break
		}
		attrs = []string{wire.Class, r.Class, wire.Provider, r.Provider, wire.Type, r.Type}
	case wire.AddResource:
		rc = c.addResource(data, wire.Int(m, wire.CallOpt))
		defer c.notify(op, rc, data)
	case wire.DropResource:
		rc = c.dropResource(r)
		defer c.notify(op, rc, data)
	case wire.Poke:
		defer c.notify(op, rc, data)
	case wire.Exec:
		options := wire.Int(m, wire.CallOpt)
		if rc = c.order(r, data, options); rc > 0 && options&wire.RequesterOnly != 0 {
			c.requesters[rc] = reply
		}
		attrs = []string{wire.CallID, strconv.Itoa(rc)}
	case wire.Cancel:
		rc = c.cancel(r, recurringKey{wire.Attr(data, wire.Action), wire.Int(data, wire.Interval)})
	case wire.GetRecurring:
		reply(c.listRecurring(m, data))
		if wire.Attr(m, wire.RepeatFailures) != "" {
			c.repeatFailures(reply)
		}
		return
	default:
		rc = wire.Unsupported
	}
	reply(wire.Reply(m, rc, attrs...))
}

// notify sends all clients a notification with the result of one client's request.
func (c *Core) notify(op string, rc int, data *cib.Element) {
	c.broadcast(wire.Notify(op, wire.RC, strconv.Itoa(rc), wire.ResourceID, wire.Attr(data, wire.ResourceID)))
}

func (c *Core) addResource(data *cib.Element, options int64) int {
	rsc := wire.ReadResource(data)
	if rsc.ID == "" || rsc.Class == "" || rsc.Type == "" {
		return wire.Incomplete
	}
	if r := c.resources[rsc.ID]; r == nil || r.Resource != rsc {
		c.resources[rsc.ID] = &resource{Resource: rsc, options: options, recurring: map[recurringKey]*series{}}
		if r != nil {
			c.cancelAll(r)
		}
	}
	return 0
}

func (c *Core) dropResource(r *resource) int {
	if r == nil {
		return 0
	}
	c.cancelAll(r)
	c.Flush()
	delete(c.resources, r.ID)
	c.exec.Do(ophistory.Op{Rsc: r.Resource, Operation: ophistory.Delete})
	if r.running > 0 {
		return wire.Busy
	}
	return 0
}

// order starts the requested operation on r. It returns the call ID, or a negative error number.
func (c *Core) order(r *resource, data *cib.Element, options int64) int {
	switch {
	case wire.Attr(data, wire.ResourceID) == "" || wire.Attr(data, wire.Action) == "":
		return wire.Incomplete
	case r == nil:
		return wire.NoResource
	}
	op := wire.ReadOp(data, r.Resource)
	op.ReportsEveryRun = options&wire.ChangesOnly == 0
	if op.IntervalMS == 0 && lrm.ChangesState(op.Operation) {
		c.cancelAll(r)
	}
	id := c.exec.Do(op)
	c.last = max(c.last, id)
	if op.IntervalMS > 0 {
		r.recurring[recurringKey{op.Operation, op.IntervalMS}] = &series{callID: id, timeoutMS: op.TimeoutMS}
	} else {
		r.running++
	}
	return id
}

// LastClientGone must be called when the last registered client has disconnected. It cancels the recurring operations
// of the resources that were registered with wire.DropRecurring. The resources keep running.
func (c *Core) LastClientGone() {
	for _, id := range slices.Sorted(maps.Keys(c.resources)) {
		if r := c.resources[id]; r.options&wire.DropRecurring != 0 {
			c.cancelAll(r)
		}
	}
}

func (c *Core) cancelAll(r *resource) {
	for _, e := range r.recurringKeys() {
		c.cancel(r, e)
	}
}

func (r *resource) recurringKeys() []recurringKey {
	return slices.SortedFunc(maps.Keys(r.recurring), func(a, b recurringKey) int {
		return cmp.Or(cmp.Compare(a.operation, b.operation), cmp.Compare(a.intervalMS, b.intervalMS))
	})
}

// cancel cancels a recurring operation, or a one-time operation that has not begun. The clients get its last result with
// the status cancelled.
func (c *Core) cancel(r *resource, e recurringKey) int {
	if r == nil {
		return wire.NoResource
	}
	defer delete(r.recurring, e)
	if !c.exec.Cancel(r.ID, e.operation, e.intervalMS) {
		return wire.Unsupported
	}
	c.Flush() // the executor reports an operation without a result as cancelled
	if s := r.recurring[e]; s != nil && s.last != nil {
		s.last.Status = cib.ExecCancelled
		c.sendResult(*s.last, false)
	}
	return 0
}

func (c *Core) listRecurring(m, data *cib.Element) *cib.Element {
	reply := wire.Reply(m, 0)
	only := wire.Attr(data, wire.ResourceID)
	for _, id := range slices.Sorted(maps.Keys(c.resources)) {
		r := c.resources[id]
		if only != "" && only != id || len(r.recurring) == 0 {
			continue
		}
		rsc := cib.NewElement("lrmd_rsc", wire.ResourceID, id)
		for _, e := range r.recurringKeys() {
			rsc.AddChild(cib.NewElement("lrmd_rsc_op", wire.Action, e.operation, wire.Interval, strconv.FormatInt(e.intervalMS, 10),
				wire.Timeout, strconv.FormatInt(r.recurring[e].timeoutMS, 10)))
		}
		reply.AddChild(rsc)
	}
	return reply
}

// repeatFailures sends the last result of each failing recurring operation to a client that takes over, if results are
// sent only when they change. The previous client may have been unreachable at that time.
func (c *Core) repeatFailures(send func(*cib.Element)) {
	for _, id := range slices.Sorted(maps.Keys(c.resources)) {
		r := c.resources[id]
		for _, e := range r.recurringKeys() {
			if last := r.recurring[e].last; last != nil && last.Failed() && !last.Op.ReportsEveryRun {
				repeated := *last
				repeated.IsRepeated = true
				send(wire.Result(repeated, false))
			}
		}
	}
}

// Flush sends the executor's available results to the clients.
func (c *Core) Flush() {
	for _, res := range c.exec.Take() {
		if res.Op.Operation == ophistory.Delete {
			continue
		}
		r := c.resources[res.Op.Rsc.ID]
		if r != nil && res.Op.IntervalMS == 0 {
			r.running--
		} else if r != nil {
			if s := r.recurring[recurringKey{res.Op.Operation, res.Op.IntervalMS}]; s != nil && s.callID == res.CallID && res.Status != cib.ExecCancelled {
				s.last = &res
			}
		}
		c.sendResult(res, r == nil)
	}
}

// sendResult sends a result to all clients, or only to the requester if it has asked for that.
func (c *Core) sendResult(res ophistory.Result, deleted bool) {
	send := c.requesters[res.CallID]
	if send == nil {
		send = c.broadcast
	}
	if res.Op.IntervalMS == 0 || res.Status == cib.ExecCancelled {
		delete(c.requesters, res.CallID)
	}
	send(wire.Result(res, deleted))
}
