// Package driver runs the controller, and connects the DC's controller with the other members.
//
// A Driver passes events to this node's controller and performs the resulting effects. A Link carries a node's reports
// and idle requests to the Driver on the DC. Package operations is the receiving end of the DC's commands.
package driver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/health"
	"gpcs/internal/engine/health/healthd"
	"gpcs/internal/engine/peinput"
	"gpcs/internal/engine/sched"
)

// Cluster is the part of cluster.Cluster that this package uses.
type Cluster interface {
	CachedState() cluster.State
	Watch() (<-chan cluster.State, func())
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
	Send(ctx context.Context, to uint32, kind string, payload []byte) error
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Fencer is the part of the fencing service that a Driver uses.
type Fencer interface {
	Control(controller.Effect)
}

// Recorder is the part of recorder.Recorder that a Driver uses.
type Recorder interface {
	TransitionBegan(controller.Began, []sched.Decision)
	TransitionFinished(controller.Finished)
}

// Options configures a Driver.
type Options struct {
	Log    *slog.Logger
	NodeID uint32
	// Controller configures the controller. New sets its Schedule field.
	Controller controller.Config
	Cluster    Cluster
	Fencer     Fencer
	Recorder   Recorder
	Inputs     *peinput.Writer
	// Accept starts a command on this node, and reports whether the node has accepted it. It must not block.
	Accept func(from uint32, c ophistory.Command) bool
	// SetDrains applies a drain order for this node. It must not block.
	SetDrains func(health.DrainOrder)
}

// Driver drives the controller. A single goroutine passes events to the controller in order. The resulting effects are
// executed outside the controller, and their results come back as new events. It is safe for concurrent use.
type Driver struct {
	opts  Options
	inbox chan Event

	// Only the goroutine of Run uses the following fields.
	ctl          *controller.Controller
	wg           sync.WaitGroup   // tracks the effects that are in progress
	summary      []sched.Decision // the scheduler's most recent decisions
	scheduledCIB *cib.Document    // the CIB that summary is based on
	lastCIB      *cib.Document    // the last CIB that was passed to the controller
	waiting      []idleWaiter
}

// New returns a Driver with a new controller. The Driver accepts no event until Run starts.
func New(opts Options) *Driver {
	d := &Driver{opts: opts, inbox: make(chan Event)}
	opts.Controller.Schedule = recoverPanics(opts.Log, d.schedule)
	d.ctl = controller.New(opts.Controller)
	return d
}

// Event is one input to the controller. It runs on the goroutine of Run.
type Event func(c *controller.Controller, now time.Time) []controller.Effect

type idleWaiter struct {
	ctx  context.Context
	done chan struct{}
}

// Post sends an event to the controller. It blocks until Run accepts the event or ctx ends.
func (d *Driver) Post(ctx context.Context, ev Event) {
	select {
	case d.inbox <- ev:
	case <-ctx.Done():
	}
}

// Run passes events to the controller until ctx ends.
func (d *Driver) Run(ctx context.Context) error {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer d.wg.Wait()
	for {
		var effects []controller.Effect
		select {
		case <-ctx.Done():
			return nil
		case ev := <-d.inbox:
			effects = ev(d.ctl, time.Now())
		case <-timer.C:
			effects = d.ctl.Tick(time.Now())
		}
		for _, effect := range effects {
			d.applyEffect(ctx, effect, timer)
		}
		d.notifyIdleWaiters()
	}
}

// staleViewPause delays the result of a request whose view has ended.
const staleViewPause = 5 * time.Millisecond

func (d *Driver) applyEffect(ctx context.Context, effect controller.Effect, timer *time.Timer) {
	switch effect := effect.(type) {
	case controller.Note:
		d.opts.Log.Info(effect.Text, "transition", effect.Transition)
	case controller.Began:
		d.opts.Inputs.SaveTransition(effect.Number, d.scheduledCIB, d.summary, time.Now())
		d.opts.Recorder.TransitionBegan(effect, d.summary)
	case controller.Finished:
		d.opts.Recorder.TransitionFinished(effect)
	case controller.Wake:
		timer.Reset(time.Until(effect.At))
	case controller.Submit:
		d.wg.Go(func() {
			_, err := d.opts.Cluster.Submit(ctx, effect.Request)
			if errors.Is(err, txn.ErrViewChanged) { // the controller repeats the request until it gets the next view
				time.Sleep(staleViewPause)
			}
			// Pass the new CIB before the result. Scheduling on a CIB without this change would repeat completed
			// actions, and could fence a node twice.
			d.Post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
				return append(d.syncCIB(c, now), c.Submitted(now, effect.Seq, err)...)
			})
		})
	case controller.Fence, controller.Spare, controller.Lost, controller.StopFencing, controller.FenceAnswer:
		d.opts.Fencer.Control(effect)
	case controller.Query:
		// If the node is lost, the DC stops waiting for its actions at the next view change.
		_ = d.opts.Cluster.SendJSON(ctx, effect.Node, KindQuery, effect.Keys)
	case controller.Drain:
		if effect.Node == d.opts.NodeID {
			d.opts.SetDrains(effect.Order)
		} else if err := d.opts.Cluster.SendJSON(ctx, effect.Node, healthd.KindDrain, effect.Order); err != nil {
			d.opts.Log.Warn("failed to send drain order", "node", effect.Node, "err", err)
		}
	case controller.Execute:
		if err := d.execute(ctx, effect); err != nil {
			d.wg.Go(func() {
				d.Post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
					if errors.Is(err, errRefused) {
						return c.Refused(now, effect.Key)
					}
					return c.Failed(now, effect.Key, err)
				})
			})
		}
	}
}

// errRefused means that a command was issued in a view that is not this node's current view.
var errRefused = errors.New("the membership has changed")

// execute sends an action to the node that must run it. An action for this node is accepted directly.
func (d *Driver) execute(ctx context.Context, x controller.Execute) error {
	self, c := d.opts.NodeID, ophistory.Command{View: x.View, Key: x.Key, Action: x.Act}
	if x.Node == self {
		if !d.opts.Accept(self, c) {
			return errRefused
		}
		return nil
	}
	// The controller may not have seen the latest view change yet. A stalled or partitioned node that is still in the
	// old view would accept the stale command, so refuse it here.
	if d.opts.Cluster.CachedState().CommandView(self) != c.View {
		return errRefused
	}
	return d.opts.Cluster.SendJSON(ctx, x.Node, KindExecute, c)
}

// schedule runs the scheduler, and remembers its input and its decisions for the history.
func (d *Driver) schedule(doc *cib.Document, now int64) (*graph.Graph, error) {
	r, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		d.opts.Inputs.SaveFailure(doc, time.Unix(now, 0))
		return nil, err
	}
	d.summary, d.scheduledCIB = r.Summary, doc
	return r.Graph, nil
}

// CIBChanged passes the newest CIB to the controller, and returns how long the controller took to process it. It
// returns an error only if ctx ends first.
func (d *Driver) CIBChanged(ctx context.Context) (time.Duration, error) {
	took := make(chan time.Duration, 1)
	d.Post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
		effects := d.syncCIB(c, now)
		took <- time.Since(now)
		return effects
	})
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case t := <-took:
		return t, nil
	}
}

// ViewChanged passes a view to the controller. The DC first gets the newest CIB, because it may have adopted
// another node's CIB with the view.
func (d *Driver) ViewChanged(ctx context.Context, v controller.View) {
	d.Post(ctx, func(c *controller.Controller, now time.Time) (effects []controller.Effect) {
		if v.DC {
			effects = d.syncCIB(c, now)
		}
		return append(effects, c.View(now, v)...)
	})
}

// syncCIB is the event that passes a changed CIB to the controller. It reads the newest CIB when it runs, because the
// event may have been queued. The controller must never go back to an older CIB, which lacks results that it has
// already acted on.
func (d *Driver) syncCIB(c *controller.Controller, now time.Time) []controller.Effect {
	doc := d.opts.Cluster.Document()
	if doc == d.lastCIB {
		return nil
	}
	d.lastCIB = doc
	return c.Document(now, doc)
}

// waitIdle waits until the controller has seen the newest CIB and has nothing left to do. It must be called on the DC.
func (d *Driver) waitIdle(ctx context.Context) error {
	done := make(chan struct{})
	d.Post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
		d.waiting = append(d.waiting, idleWaiter{ctx, done})
		return d.syncCIB(c, now)
	})
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (d *Driver) notifyIdleWaiters() {
	idle := d.ctl.Idle()
	kept := d.waiting[:0]
	for _, w := range d.waiting {
		switch {
		case w.ctx.Err() != nil:
		case idle:
			close(w.done)
		default:
			kept = append(kept, w)
		}
	}
	d.waiting = kept
}

// scheduleFunc computes a transition graph from a CIB and a time in Unix seconds.
type scheduleFunc func(doc *cib.Document, now int64) (*graph.Graph, error)

// recoverPanics wraps the scheduler so that a panic becomes an error. Otherwise each new DC would crash on the same
// CIB, and one bug would bring down all daemons in turn. After such an error, the cluster takes no action until the
// configuration changes.
func recoverPanics(log *slog.Logger, p scheduleFunc) scheduleFunc {
	return func(doc *cib.Document, now int64) (g *graph.Graph, err error) {
		defer func() {
			if r := recover(); r != nil {
				log.Error("scheduler panicked", "version", doc.Version().String(), "err", r, "stack", string(debug.Stack()))
				g, err = nil, fmt.Errorf("the scheduler failed because of a bug in gpcs (%v). The cluster takes no action until "+
					"the configuration changes. Undo the last configuration change", r)
			}
		}()
		begin := time.Now()
		defer func() {
			log.Debug("scheduler run finished", "version", doc.Version().String(), "took", time.Since(begin))
		}()
		return p(doc, now)
	}
}
