package executor

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/engine/runner"
)

// Runner runs individual actions. It is implemented by runner.Runner, and by fakes in tests.
type Runner interface {
	Run(ctx context.Context, req runner.Request) ophistory.Outcome
	Withdraw() ([]string, error)
	Epoch() int64
}

// Options configures an Executor.
type Options struct {
	Runner Runner
	Log    *slog.Logger
	// Results is called with each result that must be reported to the cluster; see lrm.Report. It is called with the
	// executor's lock held, so it must not wait for the cluster or call the executor.
	Results func(ophistory.Result)
	// Tolerated is called like Results with each monitor failure that is withheld from the cluster. It may be nil.
	Tolerated func(ophistory.Result)
	// LastCallID is the highest call ID in this node's history (see ophistory.LastCallID). New call IDs are higher.
	LastCallID int
	// Drain is how long Run waits for running actions on shutdown. Actions that take longer keep running, and the next
	// daemon adopts them.
	Drain time.Duration
	// Store keeps the operation record across daemon restarts. If it is nil, the record is kept only in memory.
	Store *Store
	// Services is set on a cluster node.
	Services lrm.Services
	// MayActivate reports whether a start or promote operation may begin. It must not block.
	// If it is nil, these operations are always allowed.
	MayActivate func() bool
	// DisconnectRemotes closes the managed connections to remote nodes. It is called without the executor's lock, and may
	// be nil.
	DisconnectRemotes func()
	// IsRemote is true on a remote node.
	IsRemote bool
	// Now returns the current time. The default is time.Now.
	Now func() time.Time
}

// Executor runs operations on this node.
type Executor struct {
	opts   Options
	log    *slog.Logger
	ctx    context.Context // canceled when Run stops waiting for running actions
	cancel context.CancelFunc
	wg     sync.WaitGroup

	// documentMu serializes the calls of Document, and guards membershipID. It is acquired before mu.
	documentMu   sync.Mutex
	membershipID string // as of the latest call of Document

	// mu guards the following fields. It is held while the core's effects are performed, which keeps them in order.
	mu     sync.Mutex
	core   *lrm.Core
	timer  *time.Timer           // nil before the first Wake
	aborts map[int]chan struct{} // by lrm.Run.ID; closing a channel kills the agent
}

// New returns an executor that accepts operations immediately. The caller must call Run, which shuts the executor down.
func New(opts Options) *Executor {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	e := &Executor{opts: opts, log: opts.Log, core: lrm.New(opts.LastCallID), aborts: map[int]chan struct{}{}}
	if opts.IsRemote {
		e.core = lrm.NewRemote()
	}
	e.core.SetServices(opts.Services)
	e.ctx, e.cancel = context.WithCancel(context.Background())
	if opts.Store != nil {
		entries, err := opts.Store.Load()
		if err != nil {
			e.log.Error("failed to load part of the operation record; resources will be probed instead", "err", err)
		}
		e.core.Restore(e.now(), entries)
	}
	return e
}

func (e *Executor) now() lrm.Now {
	return lrm.Now{Time: e.opts.Now(), Epoch: e.opts.Runner.Epoch(), NoLease: e.opts.MayActivate != nil && !e.opts.MayActivate()}
}

// Run blocks until ctx is done. It then stops the monitors, discards the queued operations, and waits up to Options.Drain
// for the running actions. It does not stop any resource.
func (e *Executor) Run(ctx context.Context) error {
	e.step((*lrm.Core).Tick) // adopts the operations that are in flight
	<-ctx.Done()
	e.step(func(c *lrm.Core, _ lrm.Now) []lrm.Effect { return c.Close() })
	leave := time.AfterFunc(e.opts.Drain, e.cancel)
	e.wg.Wait()
	leave.Stop()
	e.cancel()
	return nil
}

// step passes one event to the core and performs the resulting effects.
func (e *Executor) step(ev func(c *lrm.Core, now lrm.Now) []lrm.Effect) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var saveErr error // result of the latest Save, which directly precedes the Run that it records
	for _, f := range ev(e.core, e.now()) {
		switch f := f.(type) {
		case lrm.Save:
			saveErr = e.save(f.Entry)
		case lrm.Run:
			if err := saveErr; err != nil && f.CallID != 0 && !f.Adopt && ophistory.Activates(f.Op.Operation) {
				e.wg.Go(func() {
					e.ended(f.ID, ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError, Reason: "Cannot save the operation record: " + err.Error()})
				})
				continue
			}
			abort := make(chan struct{})
			e.aborts[f.ID] = abort
			e.wg.Go(func() { e.run(f, abort) })
		case lrm.Abort:
			close(e.aborts[f.ID])
		case lrm.Ran:
			e.logResult(f.Result)
		case lrm.Report:
			if e.ctx.Err() == nil {
				e.opts.Results(f.Result)
			}
		case lrm.Tolerated:
			if e.opts.Tolerated != nil {
				e.opts.Tolerated(f.Result)
			}
		case lrm.Wake:
			if e.timer != nil {
				e.timer.Stop()
			}
			e.timer = time.AfterFunc(f.At.Sub(e.opts.Now()), func() { e.step((*lrm.Core).Tick) })
		}
	}
}

// run executes one action and passes its outcome to the core. It blocks until the action ends.
func (e *Executor) run(r lrm.Run, abort chan struct{}) {
	callID := r.CallID
	if e.opts.Store == nil {
		callID = 0 // a restarted daemon will not need this exit status
	}
	out := e.opts.Runner.Run(e.ctx, runner.Request{Rsc: r.Op.Rsc, Action: r.Op.Operation, IntervalMS: r.Op.IntervalMS,
		Timeout: time.Duration(r.Op.TimeoutMS) * time.Millisecond, Attrs: r.Op.Attrs, Epoch: r.Epoch, Abort: abort,
		CallID: callID, Adopt: r.Adopt, Unkillable: func(out ophistory.Outcome) {
			e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Unkillable(now, r.ID, out) })
		}})
	if e.ctx.Err() != nil { // the outcome may only reflect the interruption; the next daemon adopts the action
		out = ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled}
	}
	e.ended(r.ID, out)
}

func (e *Executor) ended(id int, out ophistory.Outcome) {
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect {
		delete(e.aborts, id)
		return c.Ended(now, id, out)
	})
}

// Do queues an operation and returns its call ID, or 0 if the executor has shut down. The result is passed to
// Options.Results. The operation "cancel" stops a recurring operation, and "delete" discards the resource's state.
func (e *Executor) Do(op ophistory.Op) (id int) {
	e.step(func(c *lrm.Core, now lrm.Now) (effects []lrm.Effect) {
		id, effects = c.Do(now, op)
		return effects
	})
	return id
}

// Cancel stops a recurring operation of a resource and reports whether it existed. A run in progress is killed and its
// outcome is discarded.
func (e *Executor) Cancel(rscID, operation string, intervalMS int64) (found bool) {
	e.step(func(c *lrm.Core, now lrm.Now) (effects []lrm.Effect) {
		found, effects = c.Cancel(now, rscID, operation, intervalMS)
		return effects
	})
	return found
}

// RunMonitorsNow runs the recurring operations of a resource immediately, without waiting for their interval.
func (e *Executor) RunMonitorsNow(rscID string) {
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.RunMonitorsNow(now, rscID) })
}

// RunMonitorEarly runs a recurring monitor of a crashed resource now, or returns the reason why it does not; see
// lrm.Core.RunMonitorEarly.
func (e *Executor) RunMonitorEarly(rscID, cause string) (refusal string) {
	e.step(func(c *lrm.Core, now lrm.Now) (effects []lrm.Effect) {
		refusal, effects = c.RunMonitorEarly(now, rscID, cause)
		return effects
	})
	return refusal
}

// Withdraw immediately removes the virtual IPs of all IPaddr2 resources from this node; see
// runner.Runner.Withdraw. Virtual IP starts that were requested earlier are refused from now on. It returns the IDs of
// the resources that lost their address.
func (e *Executor) Withdraw() []string {
	withdrawn, err := e.opts.Runner.Withdraw()
	if err != nil {
		e.log.Error("failed to remove some virtual IPs from this isolated node", "err", err)
	}
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { c.Withdrawn(now, withdrawn); return nil })
	return withdrawn
}

// Killed stops the resources that runner.Runner.Release has ended; see lrm.Core.Killed.
func (e *Executor) Killed(resources []lrm.KilledResource) {
	e.step(func(c *lrm.Core, now lrm.Now) []lrm.Effect { return c.Killed(now, resources) })
}

// LeaseLost records that this node has lost its lease; see lrm.Core.LeaseLost.
func (e *Executor) LeaseLost() {
	e.step(func(c *lrm.Core, _ lrm.Now) []lrm.Effect { c.LeaseLost(); return nil })
}

// SnapshotMonitors notes which resources of this remote node are being monitored; see lrm.Core.SnapshotMonitors.
func (e *Executor) SnapshotMonitors() {
	e.step(func(c *lrm.Core, _ lrm.Now) []lrm.Effect { c.SnapshotMonitors(); return nil })
}

// Recheck probes the withdrawn resources. Call it when the node has regained its lease.
func (e *Executor) Recheck() { e.step((*lrm.Core).Recheck) }

func (e *Executor) logResult(res ophistory.Result) {
	attrs := []any{"rsc", res.Op.Rsc.ID, "op", res.Op.Operation, "interval", res.Op.IntervalMS,
		"rc", res.RC, "status", res.Status.String(), "exec_ms", res.ExecMS, "call", res.CallID}
	// A probe that finds an unexpected state is not a failure.
	if res.Failed() && (!res.Op.Probe() || res.Status != cib.ExecDone) {
		e.log.Warn("operation failed", append(attrs, "reason", res.Reason, "stderr", res.Stderr)...)
		return
	}
	if res.Op.IntervalMS == 0 {
		e.log.Info("operation done", attrs...)
	}
}
