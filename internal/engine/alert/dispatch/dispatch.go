// Package dispatch passes cluster events to the alert agents that are configured for them. Every node reports node and
// fencing events, the node that ran an operation reports its result, and the DC reports node attributes. Package alert
// derives the events, and package alert/runner runs the agents.
package dispatch

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/alert"
	"gpcs/internal/engine/alert/runner"
	"gpcs/internal/engine/controller"
)

// Cluster is the part of cluster.Cluster that the dispatcher uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
}

// Options configures a Dispatcher.
type Options struct {
	Root     paths.Root
	Log      *slog.Logger
	Machine  machine.Machine
	NodeName string
	Cluster  Cluster
	// WasDownBriefly is true if gpcsd has restarted before the other nodes could treat this node as lost.
	WasDownBriefly bool
	// Cause describes what led to an event in the history. It may wait for the event until its context ends.
	Cause func(ctx context.Context, eventID string) string
}

// Dispatcher sends alerts for one run of cluster services.
type Dispatcher struct {
	ctx    context.Context // ends when cluster services stop
	opts   Options
	runner *runner.Runner

	failuresChanged chan struct{}

	mu         sync.Mutex // guards the following, and keeps events in order
	members    alert.Members
	remotes    alert.Remotes
	presence   alert.Presence
	fencings   alert.Fencings
	attributes alert.Attributes
	cache      targetCache
	isUnsaved  bool // the baseline has changed since it was saved
}

// targetCache caches the alert targets of one configuration version. An entry expires after one second, because rules can
// depend on the time.
type targetCache struct {
	adminEpoch, epoch int64
	unixTime          int64
	targets           []alert.Target
}

// New returns a dispatcher. ctx must end when cluster services stop.
func New(ctx context.Context, opts Options) *Dispatcher {
	changed := make(chan struct{}, 1)
	runnerOpts := runner.Options{Log: opts.Log, Machine: opts.Machine, FailuresChanged: func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}}
	if os.Geteuid() == 0 {
		runnerOpts.Account = func() (uid, gid int, ok bool) { return auth.IDs(opts.Root) }
	}
	d := &Dispatcher{ctx: ctx, opts: opts, runner: runner.New(runnerOpts), failuresChanged: changed}
	d.loadBaseline()
	return d
}

// Run executes alert agents until ctx ends.
func (d *Dispatcher) Run(ctx context.Context) error { return d.runner.Run(ctx) }

// Drain waits briefly until the queued alerts have been sent; see runner.Runner.Drain.
func (d *Dispatcher) Drain() { d.runner.Drain() }

func (d *Dispatcher) sendLocked(doc *cib.Document, events ...alert.Event) {
	if len(events) == 0 || doc == nil {
		return
	}
	now, v := time.Now(), doc.Version()
	if c := d.cache; c.adminEpoch != v.AdminEpoch || c.epoch != v.Epoch || c.unixTime != now.Unix() {
		d.cache = targetCache{v.AdminEpoch, v.Epoch, now.Unix(), alert.Targets(doc, now)}
	}
	for _, e := range events {
		d.runner.Send(d.cache.targets, e)
	}
}

// ViewChanged sends alerts for the nodes that have joined or left.
func (d *Dispatcher) ViewChanged(v controller.View) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.sendLocked(d.opts.Cluster.Document(), d.members.Changed(v)...)
	d.saveBaselineLocked(d.opts.Cluster.Document(), true)
}

// CIBChanged sends alerts for remote nodes, fencing and node attributes.
func (d *Dispatcher) CIBChanged(doc *cib.Document) {
	d.mu.Lock()
	defer d.mu.Unlock()
	remotes := d.remotes.Changed(doc)
	d.sendLocked(doc, remotes...)
	d.saveBaselineLocked(doc, len(remotes) > 0)
	if !d.presence.Continues(doc, d.opts.NodeName) { // doc is the new baseline
		d.fencings, d.attributes = alert.Fencings{}, alert.Attributes{}
	}
	fencings := d.fencings.Changed(doc)
	for i := range fencings {
		fencings[i].Cause = d.lazyCause(fencings[i].ID)
	}
	d.sendLocked(doc, fencings...)
	if doc.Find("alerts") == nil {
		// Stop tracking attributes. The present values will be stale by the time an alert is configured.
		d.attributes = alert.Attributes{}
		return
	}
	if events := d.attributes.Changed(doc); d.opts.Cluster.CachedState().IsDC() {
		d.sendLocked(doc, events...)
	}
}

// OperationCompleted sends the alert for the result of an operation on this node.
func (d *Dispatcher) OperationCompleted(r ophistory.Result) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e, ok := alert.OperationCompleted(d.opts.NodeName, r); ok {
		// The result of a recurring monitor is not caused by a cluster event.
		if key, valid := cib.ParseTransitionKey(r.Op.TransitionKey); valid && r.Op.IntervalMS == 0 {
			e.Cause = d.lazyCause(fmt.Sprintf("%s.%d", cib.TransitionID(key.UUID, key.Transition), key.Action))
		}
		d.sendLocked(d.opts.Cluster.Document(), e)
	}
}

// causeTimeout is the maximum time that an alert waits for its event to be recorded in the history, which supplies the
// event's cause.
const causeTimeout = 200 * time.Millisecond

// lazyCause returns a function that looks up the cause of an event. It is called only if an agent is about to run.
func (d *Dispatcher) lazyCause(eventID string) func() string {
	return func() string {
		ctx, cancel := context.WithTimeout(d.ctx, causeTimeout)
		defer cancel()
		return d.opts.Cause(ctx, eventID)
	}
}
