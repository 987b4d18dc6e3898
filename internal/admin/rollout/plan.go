package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/base/report"
)

// ErrFailed is returned by an operation that has failed and has already reported the reasons.
var ErrFailed = errors.New("the operation failed; see the errors above")

// errExplained wraps ErrFailed. A step returns it after reporting both the failure and the recovery instructions.
var errExplained = fmt.Errorf("%w", ErrFailed)

// pcsErrorf returns an error whose text is shown to the user unchanged. Such text follows pcs and may start with a
// capital letter.
func pcsErrorf(format string, args ...any) error { return fmt.Errorf(format, args...) }

// Plan is an operation on several nodes.
type Plan struct {
	// Steps run in order. If one fails, it and all earlier steps are rolled back in reverse order.
	Steps []Step
	// Done is reported after all Steps have succeeded. A dry run shows its warnings, so they must not describe completed work.
	Done report.List
	// Then holds the steps that run after Steps. If one of them fails, the plan stops without a rollback.
	Then []Step
	// Finally is reported after all steps in Then have succeeded. A dry run omits it.
	Finally report.List
	// Stops and Starts list the nodes that the plan stops and starts. They are recorded in the history.
	Stops, Starts []string
	// IsOrderly is true if the nodes in Stops leave cleanly.
	IsOrderly bool

	deliver func(...report.Report)
}

// NewPlan returns an empty plan for steps that the caller implements.
func (e *Env) NewPlan() *Plan { return &Plan{deliver: e.Report} }

// Step is an action that runs concurrently on a set of nodes.
type Step struct {
	Description string // an imperative phrase, such as "store corosync.conf"
	Nodes       []string

	// do runs the step and reports its progress. It returns ErrFailed or a descriptive error unless all nodes
	// succeeded.
	do func(context.Context) error
	// undo rolls the step back, and reports the nodes on which that fails. It is nil if no rollback is needed.
	undo func(context.Context)
	// manualCommand is the command with which the user can complete the step later, or "" if none is needed.
	manualCommand string
	// uninterruptible makes a step in Plan.Then run even after cancellation. It is set if skipping the step would leave
	// the nodes inconsistent.
	uninterruptible bool
}

// NewStep returns a step that is implemented by the caller, such as a CIB edit. undo may be nil.
func NewStep(description string, nodes []string, do func(context.Context) error, undo func(context.Context)) Step {
	return Step{Description: description, Nodes: nodes, do: do, undo: undo}
}

// Uninterruptible returns a copy of the step that runs even if the plan's context is canceled. manualCommand is the
// command with which the user can complete the step if it fails.
func (s Step) Uninterruptible(manualCommand string) Step {
	s.uninterruptible, s.manualCommand = true, manualCommand
	return s
}

// String returns a numbered list of the steps and their nodes, one per line.
func (p *Plan) String() string {
	var b strings.Builder
	for i, s := range slices.Concat(p.Steps, p.Then) {
		fmt.Fprintf(&b, "  %d. %s\n", i+1, s)
	}
	return b.String()
}

// String returns the step's nodes and description on one line.
func (s Step) String() string { return strings.Join(s.Nodes, ", ") + ": " + s.Description }

// Run executes the plan. If ctx is canceled during Steps, Run rolls them back. If it is canceled during Then, Run
// reports the steps that remain.
func (p *Plan) Run(ctx context.Context) error {
	runningPlans.RLock()
	defer runningPlans.RUnlock()
	return p.run(ctx)
}

// run is Run for a plan that is a step of another plan.
func (p *Plan) run(ctx context.Context) error {
	if ctx.Err() != nil {
		p.deliver(report.NewError("INTERRUPTED", "Interrupted, nothing was changed"))
		return ErrFailed
	}
	for i, s := range p.Steps {
		err := s.do(ctx)
		if err == nil && ctx.Err() == nil {
			continue
		}
		if ctx.Err() != nil {
			err = ErrFailed
			p.deliver(report.NewError("INTERRUPTED", "Interrupted, rolling back the changes. Interrupt again to skip the rollback"))
		}
		for _, begun := range slices.Backward(p.Steps[:i+1]) {
			if begun.undo != nil {
				begun.undo(context.WithoutCancel(ctx))
			}
		}
		return err
	}
	p.deliver(p.Done...)
	for i, s := range p.Then {
		ctx := ctx
		if s.uninterruptible {
			ctx = context.WithoutCancel(ctx)
		}
		err := ErrFailed
		if ctx.Err() == nil {
			err = s.do(ctx)
		}
		if err != nil {
			if !errors.Is(err, errExplained) {
				p.deliver(remainingStepsReport(p.Then[i:], ctx.Err() != nil)...)
			}
			return err
		}
	}
	p.deliver(p.Finally...)
	return nil
}

// remainingStepsReport returns a report that explains how to complete steps manually. If interrupted is true, it also
// lists the steps that have no manual command.
func remainingStepsReport(steps []Step, interrupted bool) report.List {
	var list []string
	for _, s := range steps {
		switch {
		case s.manualCommand != "":
			list = append(list, fmt.Sprintf("to %s on %s, run '%s'", s.Description, strings.Join(s.Nodes, ", "), s.manualCommand))
		case interrupted:
			list = append(list, s.String())
		}
	}
	if len(list) == 0 {
		return nil
	}
	reason := ""
	if interrupted {
		reason = "Interrupted. "
	}
	return report.List{report.NewError("NOT_FINISHED", reason+"Completed steps remain in effect. Remaining steps: "+strings.Join(list, "; "))}
}

// runningPlans is read-locked by each Plan.Run in progress. Drain write-locks it and never unlocks it.
var runningPlans sync.RWMutex

// Drain blocks new plans from starting, and returns a channel that is closed when no plan is running. A process calls
// it before it exits on a signal.
func Drain() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		runningPlans.Lock()
		close(done)
	}()
	return done
}

// responseGrace is how long requests may continue after cancellation, so that the rollback knows which nodes were
// changed.
const responseGrace = 3 * time.Second

// withResponseGrace returns a context that is canceled responseGrace after ctx.
func withResponseGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	late, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-late.Done():
		case <-time.After(responseGrace):
			cancel()
		}
	})
	return late, func() { stop(); cancel() }
}
