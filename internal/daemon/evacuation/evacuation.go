// Package evacuation makes the cluster stop or move all resources of this node before its cluster services stop.
//
// The node sets its shutdown attribute and waits until the DC reports that its resources have stopped. The evacuation
// succeeds only if the node's own operation record also shows no active managed resource. An Announcer tells
// the other nodes about the unmanaged resources, which keep running.
package evacuation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/admin/fix"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
	"gpcs/internal/status/decisions"
)

// The CIB update that withdraws this node's shutdown request may take withdrawShutdownTimeout, plus the tolerance for an outage. The
// maximum keeps a start within the timeout of pacemaker.service.
const (
	withdrawShutdownTimeout    = 10 * time.Second
	maxWithdrawShutdownTimeout = time.Minute
)

// Cluster is the part of cluster.Cluster that an Evacuator uses.
type Cluster interface {
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
}

// Scores is the part of promotion.Keeper that an Evacuator uses.
type Scores interface {
	Save()
	Discard()
}

// Announcement is the part of Announcer that an Evacuator uses.
type Announcement interface {
	Force()
	Check(managed []string) error
	Announce(context.Context) error
	Withdraw()
}

// Options configures an Evacuator.
type Options struct {
	// Tolerance returns how long a silent node stays a member. It may be nil.
	Tolerance        func() time.Duration
	Log              *slog.Logger
	NodeID, NodeName string
	Cluster          Cluster
	Scores           Scores
	Announcement     Announcement
	// Change sets or removes an attribute of this node.
	Change func(context.Context, cib.Op) error
	// Active returns the managed resources that may be active on this node according to its operation record.
	Active func() []string
	// Resubmit sends the operation record to the DC again.
	Resubmit func()
	// Requested is called when an attempt begins, and when it has failed or was canceled, but not when cluster services stop.
	// It must not call the Evacuator.
	Requested func(bool)
	// Group tracks the goroutine of each attempt. Those goroutines exit when the context that was passed to New ends.
	Group *errgroup.Group
}

// Evacuator evacuates this node during one run of cluster services. Calls of Start and Cancel must not overlap. All
// other methods are safe for concurrent use.
type Evacuator struct {
	ctx  context.Context // ends when cluster services stop
	opts Options

	evacuated        atomic.Bool   // true from a successful attempt until Cancel
	mu               sync.Mutex    // guards the following
	released         chan struct{} // signaled when the DC reports that all local resources have stopped; set by Start
	attempt          *Attempt      // the running or successful attempt, or nil
	lastShutdownTime int64         // time of the last shutdown request, in Unix seconds
}

// New returns an Evacuator for the cluster services that stop when ctx ends.
func New(ctx context.Context, opts Options) *Evacuator { return &Evacuator{ctx: ctx, opts: opts} }

// Evacuated reports whether an attempt has succeeded and has not been canceled. It does not block.
func (e *Evacuator) Evacuated() bool { return e.evacuated.Load() }

// Attempt is one attempt to stop or move all resources of this node before cluster services stop.
type Attempt struct {
	ctx    context.Context // ends when the attempt is canceled or has failed
	cancel context.CancelCauseFunc
	done   chan struct{} // closed when the attempt has succeeded or failed
	exited chan struct{} // closed when the shutdown request is not renewed any more
	err    error         // valid once done is closed
}

// Done returns a channel that is closed when the attempt has succeeded or failed.
func (a *Attempt) Done() <-chan struct{} { return a.done }

// Err returns the result of the attempt. It must not be called before Done is closed.
func (a *Attempt) Err() error { return a.err }

// ErrStarted cancels an evacuation because cluster services were started again.
var ErrStarted = errors.New("cluster services were started again in the meantime")

// Requested reports whether an attempt is in progress, or has succeeded and has not been canceled.
func (e *Evacuator) Requested() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.attempt != nil
}

// Start asks the cluster to stop all resources on this node. If an evacuation is in progress, or has succeeded and no
// managed resource has become active since, it returns that attempt. For force, see Announcer.Force.
func (e *Evacuator) Start(force bool) *Attempt {
	e.discardOutdatedSuccess()
	if force {
		e.opts.Announcement.Force()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.attempt != nil {
		return e.attempt
	}
	ctx, cancel := context.WithCancelCause(e.ctx)
	a := &Attempt{ctx: ctx, cancel: cancel, done: make(chan struct{}), exited: make(chan struct{})}
	e.attempt, e.released = a, make(chan struct{}, 1) // the new channel drops a stale signal from the DC
	e.opts.Requested(true)
	e.opts.Group.Go(func() error {
		defer close(a.exited)
		defer cancel(nil)
		if a.err = e.run(ctx); a.err == nil {
			e.opts.Scores.Save()
			e.evacuated.Store(true)
			close(a.done)
			e.renewShutdownRequest(ctx)
			return nil
		}
		defer close(a.done)
		e.opts.Announcement.Withdraw()
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.attempt = nil; e.ctx.Err() == nil { // the next stop tries again
			e.opts.Requested(false)
		}
		return nil
	})
	return a
}

// discardOutdatedSuccess ends a successful attempt if managed resources are active on this node. That happens if a
// resource that the attempt left running becomes managed again.
func (e *Evacuator) discardOutdatedSuccess() {
	if !e.Evacuated() || len(e.opts.Active()) == 0 {
		return
	}
	e.mu.Lock()
	a := e.attempt
	e.attempt = nil
	e.mu.Unlock()
	a.cancel(nil)
	<-a.exited
	e.opts.Scores.Discard()
	e.evacuated.Store(false)
	e.opts.Announcement.Withdraw()
}

// renewShutdownRequest keeps the shutdown attribute of an evacuated node set until ctx ends. The DC deletes the
// attribute if the node rejoins, and would then place resources here.
func (e *Evacuator) renewShutdownRequest(ctx context.Context) {
	docs, unwatch := e.opts.Cluster.WatchDocument()
	defer unwatch()
	for {
		select {
		case <-ctx.Done():
			return
		case <-docs:
		}
		doc, id := e.opts.Cluster.Document(), e.opts.NodeID
		if state := cib.NodeState(doc, id); state == nil || !cib.ControllerOnline(state) || controller.WantsToLeave(doc, id) {
			continue
		}
		at := strconv.FormatInt(e.nextShutdownTime(time.Now()), 10)
		if err := e.opts.Change(ctx, attr.Set(id, "shutdown", at)); err != nil && ctx.Err() == nil {
			e.opts.Log.Warn("failed to renew the shutdown request", "err", err)
		}
	}
}

// JoinChanges returns the CIB operation that repeats the shutdown request, if there is one. A joining node submits it with its
// operation record, so that the DC places nothing here in between.
func (e *Evacuator) JoinChanges() []cib.Op {
	e.mu.Lock()
	a := e.attempt
	e.mu.Unlock()
	if a == nil || a.ctx.Err() != nil {
		return nil
	}
	return []cib.Op{attr.Set(e.opts.NodeID, "shutdown", strconv.FormatInt(e.nextShutdownTime(time.Now()), 10))}
}

// nextShutdownTime returns the value for the shutdown attribute, in Unix seconds. It is always greater than the
// previous value. This lets the DC detect a new request even if it never saw that the previous one was withdrawn.
func (e *Evacuator) nextShutdownTime(now time.Time) int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lastShutdownTime = max(now.Unix(), e.lastShutdownTime+1)
	return e.lastShutdownTime
}

func (e *Evacuator) run(ctx context.Context) error {
	err := e.opts.Announcement.Check(e.opts.Active())
	if err == nil {
		if err := e.stopResources(ctx); err != nil {
			return err
		}
		err = e.opts.Announcement.Announce(ctx)
	}
	if ctx.Err() != nil {
		return e.interrupted(ctx)
	}
	if err != nil && controller.WantsToLeave(e.opts.Cluster.Document(), e.opts.NodeID) {
		e.stayInCluster()
	}
	return err
}

// stayInCluster withdraws the shutdown request of an attempt that has failed.
func (e *Evacuator) stayInCluster() {
	if err := e.withdrawShutdownRequest(); err != nil {
		e.opts.Log.Warn("failed to cancel shutdown request; node stays in the cluster", "err", err)
	}
}

// stopResources requests the shutdown, and waits until no managed resource is active on this node.
func (e *Evacuator) stopResources(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, controller.ShutdownEscalation(e.opts.Cluster.Document(), time.Now()))
	defer cancel()
	at := strconv.FormatInt(e.nextShutdownTime(time.Now()), 10)
	err := e.opts.Change(limited, attr.Set(e.opts.NodeID, "shutdown", at))
	switch {
	case ctx.Err() != nil:
		return e.interrupted(ctx)
	case err != nil:
		return fmt.Errorf("submit shutdown request: %w", err)
	}
	e.mu.Lock()
	released := e.released
	e.mu.Unlock()
	docs, unwatch := e.opts.Cluster.WatchDocument()
	defer unwatch()
	logTicker := time.NewTicker(shutdownLogInterval)
	defer logTicker.Stop()
	var overlooked []string // resources that the DC considers stopped, but that the operation record lists as active
	for resubmitted := false; limited.Err() == nil; {
		select {
		case <-logTicker.C:
			e.opts.Log.Warn("shutdown is waiting for resources to stop", "waits_for", e.DescribeRemaining())
		case <-released:
			if overlooked = e.opts.Active(); len(overlooked) == 0 {
				return nil
			}
			e.opts.Log.Warn("the DC approved the shutdown, but this node's operation record shows active resources", "resources", overlooked)
			if resubmitted {
				cancel()
				break
			}
			resubmitted = true
			e.opts.Resubmit()
		case doc := <-docs:
			if !controller.WantsToLeave(doc, e.opts.NodeID) {
				// The DC clears the attributes of a node that has just joined, so repeat the request.
				err = e.opts.Change(limited, attr.Set(e.opts.NodeID, "shutdown", at))
			}
		case <-limited.Done():
		}
	}
	if ctx.Err() != nil {
		return e.interrupted(ctx)
	}
	if err != nil {
		e.opts.Log.Warn("failed to repeat the shutdown request", "err", err)
	}
	// The evacuation timed out. Withdraw the shutdown request, because staying in the cluster is safer than a partial
	// shutdown.
	e.stayInCluster()
	if active := e.opts.Active(); len(overlooked) > 0 && len(active) > 0 {
		return fmt.Errorf("the cluster did not stop %s on %s, so cluster services are still running. Stop the resources by hand, "+
			"run 'pcs resource refresh' and try again", report.Quote(active), e.opts.NodeName)
	}
	return &api.Error{Code: api.CodeTimeout, Message: "resources on " + e.opts.NodeName + " did not stop in time; these resources and the " +
		"cluster services are still running" + e.DescribeRemaining()}
}

// shutdownLogInterval is the interval at which a shutdown logs the resources that it is waiting for.
const shutdownLogInterval = 30 * time.Second

// DescribeRemaining lists the resources that are still active on this node, with the reasons. The text starts with "; "
// so that it can be appended to a message.
func (e *Evacuator) DescribeRemaining() string {
	list, err := decisions.WhyStillActive(e.opts.Cluster.Document(), []string{e.opts.NodeName}, fix.ApplyStep, time.Now())
	if err != nil || len(list) == 0 {
		return "; see 'pcs status'"
	}
	text := ""
	for n, r := range list {
		if n == maxListedResources {
			return text + fmt.Sprintf("; and %d more, see 'pcs status'", len(list)-n)
		}
		text += "; " + r.Sentence()
	}
	return text
}

// maxListedResources is the maximum number of resources that DescribeRemaining lists.
const maxListedResources = 5

// ErrInterrupted is the result of an evacuation during which cluster services stopped.
var ErrInterrupted = errors.New("cluster services exited before the resources were stopped. Resources may still be active on this node")

// interrupted returns the reason why an evacuation ended early. It never returns nil.
func (e *Evacuator) interrupted(ctx context.Context) error {
	if e.ctx.Err() != nil {
		return ErrInterrupted
	}
	return context.Cause(ctx)
}

// Cancel cancels a running or completed evacuation, so that this node can run resources again. The evacuation ends
// even after an error, because the DC may still apply the withdrawal and would then send starts that this node refuses.
func (e *Evacuator) Cancel() error {
	e.mu.Lock()
	a := e.attempt
	e.mu.Unlock()
	if a == nil && controller.WantsToLeave(e.opts.Cluster.Document(), e.opts.NodeID) { // a join has overtaken a cancellation
		return e.withdrawShutdownRequest()
	}
	if a == nil {
		return nil
	}
	a.cancel(ErrStarted)
	<-a.exited
	// The DC moves resources back as soon as the request is withdrawn. The next daemon must not resume the stop then.
	e.opts.Requested(false)
	e.opts.Scores.Discard()
	e.evacuated.Store(false) // first, so that this node accepts the DC's next start
	e.opts.Announcement.Withdraw()
	err := e.withdrawShutdownRequest()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.attempt = nil
	if err != nil {
		return fmt.Errorf("cancel shutdown request: %w. Repeat the command if this node gets no resources", err)
	}
	return nil
}

// withdrawShutdownRequest deletes the shutdown attribute that an evacuation has set.
func (e *Evacuator) withdrawShutdownRequest() error {
	timeout := withdrawShutdownTimeout
	if e.opts.Tolerance != nil {
		timeout = min(timeout+e.opts.Tolerance(), maxWithdrawShutdownTimeout)
	}
	ctx, cancel := context.WithTimeout(e.ctx, timeout)
	defer cancel()
	return e.opts.Change(ctx, attr.Unset(e.opts.NodeID, "shutdown"))
}

// Release signals to the evacuation that the DC considers all resources on this node stopped.
func (e *Evacuator) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	select {
	case e.released <- struct{}{}:
	default:
	}
}
