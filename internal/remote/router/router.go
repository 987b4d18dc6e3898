package router

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/connection"
)

// Options configures a Router. The callbacks Results, Broken, Released and Proxied are called one at a time, in the
// order of the events, and may call the Router.
type Options struct {
	Log     *slog.Logger
	Machine machine.Machine
	// Secure performs mutual authentication on a new connection and returns the encrypted connection. It closes the
	// connection on failure.
	Secure func(net.Conn) (net.Conn, error)
	// Results receives the results of operations on remote nodes. It must not block.
	Results func(ophistory.Result)
	// Tolerated receives the monitor failures that are withheld from the cluster. It must not block.
	Tolerated func(ophistory.Result)
	// Broken receives the resource ID of a lost connection. It must run the resource's monitors immediately.
	Broken func(resource string)
	// Released receives the stop operation for a connection that ended in maintenance. It must pass it to the executor.
	Released func(stop ophistory.Op)
	// Proxied receives the messages that a remote node, or a client on it, sends to the cluster's daemons.
	Proxied func(node string, m *cib.Element)
}

// Router manages this node's connections to remote nodes. It is safe for concurrent use.
type Router struct {
	opts   Options
	log    *slog.Logger
	ctx    context.Context // canceled when Run returns
	cancel context.CancelFunc
	work   sync.WaitGroup

	// mu guards the fields below.
	mu           sync.Mutex
	core         *connection.Core
	timer        *time.Timer // for the latest Wake, or nil
	lastManageID int         // ID of the most recent Manage call
	// waiting holds the buffered result channel of each blocked Manage call, by ID.
	waiting map[int]chan ophistory.Outcome
	conns   map[int]*conn // by Dial.ID
	// callbacks queues the calls of the Options callbacks, which are made without holding mu.
	callbacks []func()
	// dispatching is true while a call of step is draining callbacks. Other calls then only append to the queue, which
	// keeps the callbacks in order and lets them call the Router.
	dispatching bool
}

// New returns a Router that is ready for use. The caller must call Run, which releases its resources on return.
func New(opts Options) *Router {
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	r := &Router{opts: opts, log: opts.Log, core: connection.New(), waiting: map[int]chan ophistory.Outcome{}, conns: map[int]*conn{}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Run blocks until ctx ends, and then closes all connections. Resources on remote nodes keep running.
func (r *Router) Run(ctx context.Context) error {
	<-ctx.Done()
	r.HangUp()
	r.mu.Lock()
	r.cancel()
	if r.timer != nil {
		r.timer.Stop()
	}
	r.mu.Unlock()
	r.work.Wait()
	return nil
}

// step passes one event to the core and executes the resulting effects. It then runs the queued callbacks, unless
// another call is already doing so.
func (r *Router) step(event func(c *connection.Core, now time.Time) []connection.Effect) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range event(r.core, time.Now()) {
		r.do(e)
	}
	if r.dispatching {
		return
	}
	r.dispatching = true
	for len(r.callbacks) > 0 {
		callback := r.callbacks[0]
		r.callbacks = r.callbacks[1:]
		r.mu.Unlock()
		callback()
		r.mu.Lock()
	}
	r.dispatching, r.callbacks = false, nil
}

// do executes an effect. The caller must hold r.mu.
func (r *Router) do(e connection.Effect) {
	switch e := e.(type) {
	case connection.Dial:
		if r.ctx.Err() != nil {
			return // Run has ended, so the waiting Manage call is about to be canceled
		}
		c := &conn{id: e.ID, node: e.Node}
		c.ctx, c.cancel = context.WithCancel(r.ctx)
		r.conns[e.ID] = c
		r.work.Go(func() { r.open(c, e) })
	case connection.Send:
		if c := r.conns[e.ID]; c != nil {
			r.send(c, e.Message)
		}
	case connection.HangUp:
		if c := r.conns[e.ID]; c != nil {
			delete(r.conns, e.ID)
			c.closeAfterWrite()
		}
	case connection.Managed:
		if answer := r.waiting[e.ID]; answer != nil {
			delete(r.waiting, e.ID)
			answer <- e.Outcome
		}
	case connection.Report:
		r.callbacks = append(r.callbacks, func() { r.opts.Results(e.Result) })
	case connection.Tolerated:
		r.callbacks = append(r.callbacks, func() { r.opts.Tolerated(e.Result) })
	case connection.Broken:
		r.callbacks = append(r.callbacks, func() { r.opts.Broken(e.Resource) })
	case connection.Released:
		r.callbacks = append(r.callbacks, func() { r.opts.Released(e.Stop) })
	case connection.Proxied:
		r.callbacks = append(r.callbacks, func() { r.opts.Proxied(e.Node, e.Message) })
	case connection.Wake:
		if r.timer != nil {
			r.timer.Stop()
		}
		r.timer = time.AfterFunc(time.Until(e.At), func() { r.step((*connection.Core).Tick) })
	}
}

// Manage runs an action of a connection resource and waits for its outcome, at most for the action's timeout. It
// implements runner.Options.Connections.
func (r *Router) Manage(ctx context.Context, req runner.Request) ophistory.Outcome {
	op := ophistory.Op{Rsc: req.Rsc, Operation: req.Action, IntervalMS: req.IntervalMS, TimeoutMS: req.Timeout.Milliseconds(), Attrs: req.Attrs}
	answer := make(chan ophistory.Outcome, 1)
	id := 0
	r.step(func(c *connection.Core, now time.Time) []connection.Effect {
		r.lastManageID++
		id = r.lastManageID
		r.waiting[id] = answer
		return c.Manage(now, id, op)
	})
	select {
	case out := <-answer:
		return out
	case <-ctx.Done():
	case <-req.Abort:
	}
	r.step(func(c *connection.Core, now time.Time) []connection.Effect {
		delete(r.waiting, id)
		return c.Abort(now, id)
	})
	return ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled, Reason: "the action was aborted"}
}

// Do runs an operation on the remote node op.Node. The results are passed to Options.Results.
func (r *Router) Do(op ophistory.Op) {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Do(now, op) })
}

// Cancel cancels a recurring operation on a remote node.
func (r *Router) Cancel(node, rsc, operation string, intervalMS int64) {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect {
		return c.Cancel(now, node, rsc, operation, intervalMS)
	})
}

// Answer sends a wire.Proxy message to a remote node.
func (r *Router) Answer(node string, m *cib.Element) {
	r.step(func(c *connection.Core, _ time.Time) []connection.Effect { return c.Answer(node, m) })
}

// HangUp closes all connections and returns the IDs of their resources. It is called when this node is isolated, so
// that other nodes can take the connections over.
func (r *Router) HangUp() (resources []string) {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect {
		resources = c.Connections()
		return c.HangUp(now)
	})
	return resources
}

// HangUpManaged closes the connections that the cluster can open again. It is called when this node has rejoined.
func (r *Router) HangUpManaged() { r.step((*connection.Core).HangUpManaged) }

// Document passes the latest CIB to the core. See connection.Core.Document.
func (r *Router) Document(doc *cib.Document) {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect { return c.Document(now, doc) })
}

// MemberLost records that the cluster has lost a member, whose connections this node may take over. A remote node that
// kept running since then keeps its transient attributes.
func (r *Router) MemberLost() {
	r.step(func(c *connection.Core, now time.Time) []connection.Effect { c.MemberLost(now); return nil })
}

// Inherit names the nodes to which the previous daemon was connected. See connection.Core.Inherit.
func (r *Router) Inherit(nodes []string) {
	r.step(func(c *connection.Core, _ time.Time) []connection.Effect { c.Inherit(nodes); return nil })
}
