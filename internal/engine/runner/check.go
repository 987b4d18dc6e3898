package runner

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/engine/attr"
)

// This file implements the actions of ocf:gpcs:check. A started check is a goroutine and a marker file. The goroutine
// ends with the daemon. The next daemon's first monitor or probe finds the marker and resumes the check, which then has no
// verdict until it has reached its rise or fall count.

// publishTimeout limits how long a check waits to hand its verdict to the cluster.
const publishTimeout = 5 * time.Second

// checkLoop is the goroutine of a started check.
type checkLoop struct {
	cfg    builtin.Check
	cancel context.CancelFunc
	done   chan struct{}              // closed when the goroutine has returned
	state  atomic.Pointer[checkState] // nil before the first run
}

// checkState is the state of a check after a run.
type checkState struct {
	cfg      builtin.Check
	failure  error     // the result of the run; nil unless the verdict is a failure too
	passedAt time.Time // the beginning of the last successful run
}

// checkLoops holds the started checks. The zero value is ready for use.
type checkLoops struct {
	mu     sync.Mutex
	byRsc  map[string]*checkLoop
	closed bool
}

func (l *checkLoops) get(rsc string) *checkLoop {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byRsc[rsc]
}

// failing returns the checks that fail on this node, by their configured IDs.
func (l *checkLoops) failing() (states map[string]checkState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	states = map[string]checkState{}
	for rsc, loop := range l.byRsc {
		if s := loop.state.Load(); s != nil && s.failure != nil {
			states[model.BaseName(rsc)] = *s
		}
	}
	return states
}

// start calls run in a new goroutine, unless the runner is closed. The resource must not have a goroutine yet.
func (l *checkLoops) start(rsc string, cfg builtin.Check, run func(context.Context, *checkLoop)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	if l.byRsc == nil {
		l.byRsc = map[string]*checkLoop{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	loop := &checkLoop{cfg: cfg, cancel: cancel, done: make(chan struct{})}
	l.byRsc[rsc] = loop
	go func() {
		defer close(loop.done)
		run(ctx, loop)
	}()
}

// stop ends the goroutine of a resource, if it has one, and waits for it.
func (l *checkLoops) stop(rsc string) {
	if loop := l.get(rsc); loop != nil {
		loop.cancel()
		<-loop.done
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.byRsc, rsc)
}

// close ends all goroutines and waits for them.
func (l *checkLoops) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for _, loop := range l.byRsc {
		loop.cancel()
	}
	for _, loop := range l.byRsc {
		<-loop.done
	}
}

func (r *Runner) checkMarker(rsc string) string {
	return filepath.Join(r.outputDir(), fileName(rsc)+".check")
}

func checkAttribute(rsc string) string { return option.CheckAttributePrefix + model.BaseName(rsc) }

// runCheckAction executes an action of ocf:gpcs:check. The verdict never affects the outcome.
func (r *Runner) runCheckAction(ctx context.Context, req Request) ophistory.Outcome {
	rsc := req.Rsc.ID
	cfg, parseErr := builtin.ParseCheck(req.params())
	switch req.Action {
	case "meta-data":
		return ophistory.Outcome{Stdout: builtin.CheckMetadata}
	case ophistory.Stop:
		r.stopCheck(ctx, rsc)
		return ophistory.Outcome{}
	case ophistory.Monitor:
		running := r.checks.get(rsc) != nil
		if _, err := os.Stat(r.checkMarker(rsc)); !running && (err != nil || r.opts.Publish == nil) {
			return ophistory.Outcome{RC: ophistory.RCNotRunning}
		}
		// After a successful probe, the cluster assumes that the resource runs with the probe's parameters.
		if running && !req.isProbe() {
			return ophistory.Outcome{}
		}
	case ophistory.Start, "validate-all":
	default:
		return unimplemented(req.Action)
	}
	switch {
	case parseErr != nil:
		return ophistory.Outcome{RC: ophistory.RCConfigured, Reason: parseErr.Error()}
	case req.Action == "validate-all":
		return ophistory.Outcome{}
	case r.opts.Publish == nil:
		return notInstalled("checks run only on cluster nodes")
	}
	r.startCheck(rsc, cfg)
	return ophistory.Outcome{}
}

// startCheck starts a check, unless it is running with the same parameters.
func (r *Runner) startCheck(rsc string, cfg builtin.Check) {
	if loop := r.checks.get(rsc); loop != nil && loop.cfg == cfg {
		return
	}
	r.checks.stop(rsc)
	if err := smallfile.Write(r.checkMarker(rsc), nil, 0o600); err != nil {
		r.log.Warn("failed to save check state; it will be lost if gpcsd restarts", "rsc", rsc, "err", err)
	}
	r.checks.start(rsc, cfg, func(ctx context.Context, loop *checkLoop) { r.repeatCheck(ctx, rsc, loop) })
}

// stopCheck stops a check and removes its node attribute. It only logs errors, because a failed stop would get the node
// fenced, and the scheduler ignores the attribute of a stopped check.
func (r *Runner) stopCheck(ctx context.Context, rsc string) {
	r.checks.stop(rsc)
	err := errors.Join(r.cleanUpCheckCommands(rsc), r.publishVerdict(ctx, rsc, "", 0))
	if removeErr := os.Remove(r.checkMarker(rsc)); !errors.Is(removeErr, fs.ErrNotExist) {
		err = errors.Join(err, removeErr)
	}
	if err != nil {
		r.log.Warn("failed to clean up after check", "rsc", rsc, "err", err)
	}
}

func (r *Runner) publishVerdict(ctx context.Context, rsc, verdict string, dampen time.Duration) error {
	if r.opts.Publish == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	return r.opts.Publish(ctx, checkAttribute(rsc), verdict, dampen)
}

// repeatCheck runs a check at its interval and publishes the verdict, until ctx ends.
func (r *Runner) repeatCheck(ctx context.Context, rsc string, loop *checkLoop) {
	cfg := loop.cfg
	probe := r.newProbe(rsc, cfg)
	var passedAt time.Time
	verdict := attr.Verdict{Rise: cfg.Rise, Fall: cfg.Fall}
	publishFailed := false
	for {
		began := time.Now()
		failure := probe(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case !verdict.Add(failure == nil):
		case failure == nil:
			r.log.Info("check passed", "rsc", rsc)
		default:
			r.log.Warn("check failed", "rsc", rsc, "err", failure)
		}
		if failure == nil {
			passedAt = began
		} else if verdict.Value() != option.CheckFailed {
			failure = nil
		}
		loop.state.Store(&checkState{cfg, failure, passedAt})
		err := r.publishVerdict(ctx, rsc, verdict.Value(), cfg.Dampen)
		if err != nil && !publishFailed && ctx.Err() == nil {
			r.log.Warn("failed to publish check verdict; retrying", "rsc", rsc, "err", err)
		}
		publishFailed = err != nil
		if !ctxtime.Sleep(ctx, time.Until(attr.NextCheck(began, cfg.Interval))) {
			return
		}
	}
}
