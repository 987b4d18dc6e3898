// Package release tracks what a member gives up with its lease. An Announcer tells the other nodes which resources the member
// releases then (see stateless.Releasable), and makes the runner and the watchdog process keep that promise. A Policy determines
// which other virtual IPs the member removes.
//
// The announcement is the list in the CIB, and the promise is the list that the member acts on. The promise always contains
// every announcement that another node may still have. It grows before the announcement does, and shrinks afterwards.
package release

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/related"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/lrm"
	"gpcs/internal/engine/runner"
)

// retractTimeout limits how long an unreachable DC can delay the end of cluster services.
const retractTimeout = 500 * time.Millisecond

// Cluster is the part of cluster.Cluster that an Announcer uses.
type Cluster interface {
	CachedState() cluster.State
	Watch() (<-chan cluster.State, func())
	HoldsLease() bool
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Submit(context.Context, txn.Request) (cib.Version, error)
	Read(context.Context) (*cib.Document, error)
}

// Runner is the part of runner.Runner that an Announcer uses.
type Runner interface {
	EnableRelease(runner.ReleaseOptions)
	Promise(primitives []string) bool
	Unkillable() []string
	HoldingsChanged() <-chan struct{}
	Release() (unkilled []string)
}

// Watchdog is the part of member.Service that an Announcer uses.
type Watchdog interface {
	IsReliable() bool
	IsInherited() bool
	ChecksRelease() bool
	SetMustRelease(bool)
}

// Options configures an Announcer.
type Options struct {
	Root             paths.Root
	Log              *slog.Logger
	NodeID, NodeName string
	Cluster          Cluster
	Runner           Runner
	// Watchdog must have been started.
	Watchdog Watchdog
	// Record is the operation record that an earlier daemon has left.
	Record []lrm.Entry
	// Stop runs the stop actions of killed resources. It may block.
	Stop func([]lrm.KilledResource)
	// Reset brings the machine down. It returns only if that fails.
	Reset func() error
}

// Announcer is the component of one run of cluster services. Its methods are safe for concurrent use.
type Announcer struct {
	opts Options
	// busy is a lock that guards the following fields, and is held during each request.
	busy chan struct{}

	promise *promise
	// isRetracted is set by Retract, and never cleared.
	isRetracted bool
	// releasable is the result of stateless.Releasable for configuration, and sets are its related resources.
	configuration *cib.Element
	releasable    []string
	sets          related.Sets
	// excluded is the latest result of Runner.Unkillable that has been logged.
	excluded []string
}

// New returns an Announcer, which continues the promise of an earlier daemon. It must be called before the runner's first action.
func New(opts Options) *Announcer {
	a := &Announcer{opts: opts, busy: make(chan struct{}, 1), promise: loadPromise(opts)}
	opts.Runner.EnableRelease(runner.ReleaseOptions{
		HoldsLease:     opts.Cluster.HoldsLease,
		SetMustRelease: opts.Watchdog.SetMustRelease,
		Released:       func(killed []lrm.KilledResource) { go a.stop(killed) },
		Record:         opts.Record,
		Promised:       a.promise.primitives,
	})
	return a
}

func (a *Announcer) stop(killed []lrm.KilledResource) {
	a.opts.Stop(killed)
	var ids []string
	for _, rsc := range killed {
		ids = append(ids, rsc.ID)
	}
	a.opts.Log.Warn("membership lease ended; killed the resources that other nodes may take over", "resources", ids)
}

// Run updates the announcement until ctx ends. A failed update is repeated at the next change of the CIB.
func (a *Announcer) Run(ctx context.Context) error {
	docs, stopDocs := a.opts.Cluster.WatchDocument()
	defer stopDocs()
	states, stopStates := a.opts.Cluster.Watch()
	defer stopStates()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
		case <-states:
		case <-a.opts.Runner.HoldingsChanged():
		}
		a.withLock(ctx, func() {
			if !a.isRetracted {
				a.announce(ctx, a.wanted(a.opts.Cluster.Document()))
			}
		})
	}
}

// Retract empties the announcement for good. Call it before cluster services end, because no process can release the resources
// afterwards. If it fails, the promise stays. The node is then reset at the end of its lease, unless the next daemon has
// taken over or no promised resource is active.
func (a *Announcer) Retract(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, retractTimeout)
	defer cancel()
	a.withLock(ctx, func() {
		if !a.isRetracted {
			a.isRetracted = true
			a.announce(ctx, nil)
		}
	})
}

// JoinChanges returns the change that empties the announcement, for the request that submits the operation record. The CIB may
// have an announcement from before a reboot, which no promise covers. The DC starts nothing before it has the record.
func (a *Announcer) JoinChanges(doc *cib.Document) []cib.Op {
	return stateless.Announce(cib.NodeState(doc, a.opts.NodeID), nil)
}

// Excluded releases the promised resources of a node that has learned of its exclusion. The other nodes may already run them.
// If one cannot be killed, Excluded resets the machine. The watchdog process would not, because the node may get its next lease
// at once.
func (a *Announcer) Excluded() {
	unkilled := a.opts.Runner.Release()
	if len(unkilled) == 0 || !a.opts.Watchdog.ChecksRelease() {
		return
	}
	a.opts.Log.Error("this node was excluded and cannot kill resources that other nodes may have taken over; resetting the machine",
		"resources", unkilled)
	if err := a.opts.Reset(); err != nil {
		a.opts.Log.Error("failed to reset the machine; stopping the resources instead", "err", err)
	}
}

// withLock calls f while it holds a.busy, unless ctx ends first.
func (a *Announcer) withLock(ctx context.Context, f func()) {
	select {
	case a.busy <- struct{}{}:
		defer func() { <-a.busy }()
		f()
	case <-ctx.Done():
	}
}

// wanted returns the primitives that this node should announce: those that the configuration allows and the node can kill.
func (a *Announcer) wanted(doc *cib.Document) []string {
	if doc.Configuration() != a.configuration {
		a.configuration = doc.Configuration()
		a.releasable = stateless.Releasable(doc, a.opts.NodeName)
		if len(a.releasable) > 0 {
			a.sets = related.Of(doc)
		}
	}
	switch watchdog := a.opts.Watchdog; {
	case len(a.releasable) == 0, !watchdog.IsReliable():
		return nil
	case !watchdog.ChecksRelease() && option.TakesOverAtLease(doc):
		// Nothing would reset this node in time if gpcsd hung. With stateless-requires alone, the administrator has accepted that.
		return nil
	}
	unkillable := slices.DeleteFunc(a.opts.Runner.Unkillable(), func(id string) bool { return !slices.Contains(a.releasable, id) })
	if len(unkillable) > 0 && !slices.Equal(unkillable, a.excluded) {
		a.opts.Log.Info("resources are outside their cgroups or cannot be killed; their takeover would wait for fencing",
			"resources", unkillable)
	}
	a.excluded = unkillable
	waits := map[string]bool{}
	for _, id := range unkillable {
		waits[a.sets.Root(id)] = true
	}
	return slices.DeleteFunc(slices.Clone(a.releasable), func(id string) bool { return waits[a.sets.Root(id)] })
}

// announce makes ids the announcement and then the promise.
func (a *Announcer) announce(ctx context.Context, ids []string) {
	c := a.opts.Cluster
	switch s := c.CachedState(); {
	case !c.HoldsLease(): // the other nodes may be acting on the announcement that they have
		return
	case len(ids) > 0 && (s.View == nil || !s.View.Quorum.Quorate):
		return // the lease is left from an earlier view and may soon end, so a new promise would only kill resources
	}
	if !a.promise.extend(ids) {
		ids = nil
	}
	if ops := stateless.Announce(cib.NodeState(c.Document(), a.opts.NodeID), ids); ops != nil {
		r := txn.Request{Origin: a.opts.NodeName, Client: "pacemaker-controld", User: "hacluster", Ops: ops}
		if _, err := c.Submit(ctx, r); err != nil {
			a.opts.Log.Info("failed to announce the resources that need no fencing", "err", err)
			return
		}
	}
	if a.promise.exceeds(ids) && a.isOnlyAnnouncement(ctx, ids) {
		a.promise.reduceTo(ids)
	}
}

// isOnlyAnnouncement reports whether each node that could replace this one knows that its announcement is ids.
func (a *Announcer) isOnlyAnnouncement(ctx context.Context, ids []string) bool {
	c := a.opts.Cluster
	before := c.CachedState()
	if !reachesAllSurvivors(before, c.Document()) {
		return false
	}
	// The members acknowledge a read, and it follows any earlier request whose result is unknown.
	doc, err := c.Read(ctx)
	if err != nil || c.CachedState().View != before.View {
		return false
	}
	state := cib.NodeState(doc, a.opts.NodeID)
	return state != nil && cib.ControllerOnline(state) && stateless.Announce(state, ids) == nil
}

// reachesAllSurvivors reports whether a change of the status in the current view is known to every later quorum. A view that
// needs the quorum device is not enough: a partitioned peer still has the earlier status, and may get the device's vote next. A
// peer that has been fenced or has left has lost that status.
func reachesAllSurvivors(s cluster.State, doc *cib.Document) bool {
	if !s.Open || !s.Quorate() {
		return false
	}
	mayHaveOldStatus := func(m cluster.Member) bool {
		state := cib.NodeState(doc, strconv.FormatUint(uint64(m.ID), 10))
		isKnownDown := state != nil && cib.RecordedDown(state) && cib.ExpectedDown(state)
		return !m.Online && !isKnownDown
	}
	return s.View.Quorum.Majority || !slices.ContainsFunc(s.Members, mayHaveOldStatus)
}
