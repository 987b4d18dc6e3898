package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/engine/peinput"
	"gpcs/internal/engine/sched"
	"gpcs/internal/history/recorder"
)

// engine drives the controller. A single goroutine passes events to the controller in order. The resulting effects are
// executed outside the controller, and their results come back as new events.
type engine struct {
	ctl          *controller.Controller
	log          *slog.Logger
	submit       func(context.Context, cib.Request) (cib.Version, error)
	execute      func(context.Context, controller.Execute) error
	query        func(context.Context, controller.Query)
	latest       func() *cib.Document // returns this node's newest CIB
	fencing      *service.Service
	recorder     *recorder.Recorder
	inputs       *peinput.Writer
	summary      []sched.Decision // the scheduler's most recent decisions
	scheduledCIB *cib.Document    // the CIB that summary is based on

	inbox   chan event
	wg      sync.WaitGroup
	lastCIB *cib.Document // the last CIB that was passed to the controller
	waiting []idleWaiter
}

// event is one input to the controller. It runs on the engine's goroutine.
type event func(c *controller.Controller, now time.Time) []controller.Effect

type idleWaiter struct {
	ctx  context.Context
	done chan struct{}
}

// post sends an event to the controller. It blocks until the engine accepts the event or ctx ends.
func (e *engine) post(ctx context.Context, ev event) {
	select {
	case e.inbox <- ev:
	case <-ctx.Done():
	}
}

func (e *engine) run(ctx context.Context) error {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer e.wg.Wait()
	for {
		var effects []controller.Effect
		select {
		case <-ctx.Done():
			return nil
		case ev := <-e.inbox:
			effects = ev(e.ctl, time.Now())
		case <-timer.C:
			effects = e.ctl.Tick(time.Now())
		}
		for _, effect := range effects {
			e.applyEffect(ctx, effect, timer)
		}
		e.notifyIdleWaiters()
	}
}

func (e *engine) applyEffect(ctx context.Context, effect controller.Effect, timer *time.Timer) {
	switch effect := effect.(type) {
	case controller.Note:
		e.log.Info(effect.Text, "transition", effect.Transition)
	case controller.Began:
		e.inputs.SaveTransition(effect.Number, e.scheduledCIB, e.summary, time.Now())
		e.recorder.TransitionBegan(effect, e.summary)
	case controller.Finished:
		e.recorder.TransitionFinished(effect)
	case controller.Wake:
		timer.Reset(time.Until(effect.At))
	case controller.Submit:
		e.wg.Go(func() {
			_, err := e.submit(ctx, effect.Request)
			// Pass the new CIB before the result. Scheduling on a CIB without this change would repeat completed
			// actions, and could fence a node twice.
			e.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
				return append(e.syncCIB(c, now), c.Submitted(now, effect.Seq, err)...)
			})
		})
	case controller.Fence, controller.Spare, controller.Lost, controller.StopFencing, controller.FenceAnswer:
		e.fencing.Control(effect)
	case controller.Query:
		e.query(ctx, effect)
	case controller.Execute:
		if err := e.execute(ctx, effect); err != nil {
			e.wg.Go(func() {
				e.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
					if errors.Is(err, errRefused) {
						return c.Refused(now, effect.Key)
					}
					return c.Failed(now, effect.Key, err)
				})
			})
		}
	}
}

// schedule runs the scheduler, and remembers its input and its decisions for the history.
func (e *engine) schedule(doc *cib.Document, now int64) (*graph.Graph, error) {
	r, err := sched.Schedule(doc, sched.Options{Now: now})
	if err != nil {
		e.inputs.SaveFailure(doc, time.Unix(now, 0))
		return nil, err
	}
	e.summary, e.scheduledCIB = r.Summary, doc
	return r.Graph, nil
}

// syncCIB is the event that passes a changed CIB to the controller. It reads the newest CIB when it runs, because the
// event may have been queued. The controller must never go back to an older CIB, which lacks results that it has
// already acted on.
func (e *engine) syncCIB(c *controller.Controller, now time.Time) []controller.Effect {
	doc := e.latest()
	if doc == e.lastCIB {
		return nil
	}
	e.lastCIB = doc
	return c.Document(now, doc)
}

// waitIdle waits until the controller has seen the newest CIB and has nothing left to do. It must be called on the DC.
func (e *engine) waitIdle(ctx context.Context) error {
	done := make(chan struct{})
	e.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
		e.waiting = append(e.waiting, idleWaiter{ctx, done})
		return e.syncCIB(c, now)
	})
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (e *engine) notifyIdleWaiters() {
	idle := e.ctl.Idle()
	kept := e.waiting[:0]
	for _, w := range e.waiting {
		switch {
		case w.ctx.Err() != nil:
		case idle:
			close(w.done)
		default:
			kept = append(kept, w)
		}
	}
	e.waiting = kept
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

// idleRequestTimeout is how long an idle request waits for the DC before it is repeated. The DC may have changed, or
// its response may have been lost.
const idleRequestTimeout = 2 * time.Second

// errServicesStopped is returned if the instance stops during a wait.
var errServicesStopped = errors.New("cluster services stopped")

// waitIdle waits until the current DC has nothing left to do.
func (i *instance) waitIdle(ctx context.Context) error {
	for {
		requestCtx, cancel := context.WithTimeout(ctx, idleRequestTimeout)
		unwatch := context.AfterFunc(i.ctx, cancel)
		err := i.requestIdle(requestCtx)
		unwatch()
		cancel()
		switch {
		case err == nil || ctx.Err() != nil:
			return ctx.Err()
		case i.ctx.Err() != nil:
			return errServicesStopped
		}
	}
}

// requestIdle sends one idle request to the DC and waits for the response. The caller retries after any error.
func (i *instance) requestIdle(ctx context.Context) error {
	dc := i.dc()
	if dc == i.self {
		return i.engine.waitIdle(ctx)
	}
	requestID, answered := strconv.FormatInt(i.idleRequestSeq.Add(1), 10), make(chan struct{})
	i.idleRequests.Store(requestID, answered)
	defer i.idleRequests.Delete(requestID)
	if dc != 0 {
		if err := i.cluster.Send(ctx, dc, kindIdle, []byte(requestID)); err != nil {
			i.log.Debug("failed to send idle request to the DC", "err", err)
		}
	}
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
