package evacuation

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

const (
	// announceTimeout, plus the tolerance for an outage, limits a change of the record.
	announceTimeout = 10 * time.Second
	// recheckInterval is how often an outdated record is checked again, because a new lease causes no change of the CIB.
	recheckInterval = 250 * time.Millisecond
	// retryInterval is the delay after a change of the record has failed.
	retryInterval = 5 * time.Second
)

// Membership is the part of cluster.Cluster that an Announcer uses.
type Membership interface {
	Cluster
	CachedState() cluster.State
	HoldsLease() bool
	SubmitShared(context.Context, txn.Request) (isShared bool, err error)
}

// OperationRecord is the part of executor.Executor that an Announcer uses.
type OperationRecord interface {
	Active() []string
	Unprobed() []string
	Joined() bool
}

// AnnouncerOptions configures an Announcer.
type AnnouncerOptions struct {
	Log              *slog.Logger
	NodeID, NodeName string
	Cluster          Membership
	Operations       OperationRecord
	// IsWatchdogReliedOn reports whether the other nodes would assume that this node has reset itself if they lost it.
	IsWatchdogReliedOn func() bool
}

// Announcer maintains the record of the resources that this node leaves running; see package leftrunning. It is safe for
// concurrent use.
type Announcer struct {
	opts AnnouncerOptions
	// isForced is true from Force until Withdraw.
	isForced atomic.Bool
	// isLeaving is true from Announce until Withdraw. The record is not removed during that time while a resource is active.
	isLeaving atomic.Bool
	wake      chan struct{}
	lock      chan struct{} // held while a change of the record is decided and submitted
}

// NewAnnouncer returns an Announcer. The caller must call Run.
func NewAnnouncer(opts AnnouncerOptions) *Announcer {
	return &Announcer{opts: opts, wake: make(chan struct{}, 1), lock: make(chan struct{}, 1)}
}

// Force lets the current or next evacuation succeed even if some nodes do not learn of the record.
func (a *Announcer) Force() { a.isForced.Store(true) }

func (a *Announcer) mustInformAll() bool { return !a.isForced.Load() && a.opts.IsWatchdogReliedOn() }

// Check returns the error with which Announce is certain to fail once the resources in managed have stopped. Nothing is
// certain before the first view, as when a new daemon resumes a stop.
func (a *Announcer) Check(managed []string) error {
	kept := slices.DeleteFunc(a.opts.Operations.Active(), func(id string) bool { return slices.Contains(managed, id) })
	state := a.opts.Cluster.CachedState()
	if len(kept) == 0 || !a.mustInformAll() || state.View == nil {
		return nil
	}
	return a.refusal(kept, uninformed(state))
}

// Announce records the resources that are still active on this node. If it fails, the node must not disarm its watchdog.
func (a *Announcer) Announce(ctx context.Context) error {
	a.lock <- struct{}{}
	defer func() { <-a.lock }()
	a.isLeaving.Store(true)
	kept, state := a.opts.Operations.Active(), a.opts.Cluster.CachedState()
	problem := uninformed(state)
	if len(state.OnlinePeers()) > 0 || len(kept) == 0 && state.Quorate() {
		switch isShared, err := a.store(ctx, kept, false); {
		case err != nil:
			problem = fmt.Errorf("the other nodes could not be told (%w)", err)
		case !isShared && problem == nil:
			problem = errors.New("too few nodes could store that. See the warnings of 'pcs status'")
		}
	}
	if len(kept) == 0 || problem == nil {
		return nil
	}
	if a.mustInformAll() {
		return a.refusal(kept, problem)
	}
	a.opts.Log.Warn("resources keep running, and some nodes do not know it", "resources", kept, "reason", problem)
	return nil
}

// Withdraw ends the effect of Announce and Force, because the node stays in the cluster. The node must no longer count as
// evacuated.
func (a *Announcer) Withdraw() {
	a.isForced.Store(false)
	a.isLeaving.Store(false)
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// uninformed returns the reason why nodes that lack a new record could have quorum, or nil.
func uninformed(s cluster.State) error {
	var offline []string
	for _, m := range s.Members {
		if !m.Online && m.ID != s.Self.ID {
			offline = append(offline, m.Name)
		}
	}
	if len(offline) > 0 && !(s.Quorum.Quorate && s.Quorum.Majority) {
		return fmt.Errorf("%s cannot be told while offline", report.Quote(offline))
	}
	return nil
}

// refusal returns the error for a stop that would leave resources running despite problem. It returns nil if problem is nil.
func (a *Announcer) refusal(kept []string, problem error) error {
	if problem == nil {
		return nil
	}
	return fmt.Errorf("%s %s while %s may be running there, and %w. Another node could then count %[2]s as reset, and start "+
		"a second instance. End the maintenance or manage the resources first, or run 'pcs cluster stop --force' to override",
		api.StopDisarmsWatchdog, a.opts.NodeName, report.Quote(kept), problem)
}

// store replaces this node's record with one that lists kept, or removes it if kept is empty. The caller must hold a.lock.
func (a *Announcer) store(ctx context.Context, kept []string, isRearmed bool) (isShared bool, err error) {
	doc := a.opts.Cluster.Document()
	var added []leftrunning.Record
	if len(kept) > 0 {
		c, err := model.UnpackForExecution(doc, time.Now().Unix())
		if err != nil {
			return false, err
		}
		added = append(added, leftrunning.Record{NodeID: a.opts.NodeID, Node: a.opts.NodeName, Stamp: rand.Text(),
			IsRearmed: isRearmed, Resources: c.KeptOn(a.opts.NodeName, kept)})
	}
	ops := leftrunning.Replace(a.ownRecords(doc), added...)
	if ops == nil {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, announceTimeout+a.opts.Cluster.CachedState().Status.Tolerance)
	defer cancel()
	return a.opts.Cluster.SubmitShared(ctx, txn.Request{Origin: a.opts.NodeName, Client: "crmd", User: "hacluster",
		Automatic: true, Ops: ops})
}

func (a *Announcer) ownRecords(doc *cib.Document) []leftrunning.Record {
	return slices.DeleteFunc(leftrunning.Of(doc, a.opts.NodeName), func(r leftrunning.Record) bool { return r.IsLost })
}

// Run keeps the record up to date until ctx ends.
func (a *Announcer) Run(ctx context.Context) error {
	docs, unwatch := a.opts.Cluster.WatchDocument()
	defer unwatch()
	for {
		var recheck <-chan time.Time
		changed := docs
		if isPending, err := a.update(ctx); err != nil && ctx.Err() == nil {
			a.opts.Log.Warn("failed to update the record of resources that this node has left running", "err", err)
			changed, recheck = nil, time.After(retryInterval)
		} else if isPending {
			recheck = time.After(recheckInterval)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-recheck:
		case <-a.wake:
		}
	}
}

// update corrects the record of a leaving node, and removes it once the node has rejoined. isPending is true if the
// removal has to wait until a lease has put the watchdog in effect, and until probes have replaced the record.
func (a *Announcer) update(ctx context.Context) (isPending bool, err error) {
	a.lock <- struct{}{}
	defer func() { <-a.lock }()
	records, operations := a.ownRecords(a.opts.Cluster.Document()), a.opts.Operations
	var recorded, kept []string
	for _, r := range records {
		recorded = append(recorded, r.IDs()...)
	}
	isRearmed := !a.isLeaving.Load()
	isCurrent := func() bool {
		return slices.Equal(kept, recorded) &&
			!slices.ContainsFunc(records, func(r leftrunning.Record) bool { return r.IsRearmed != isRearmed })
	}
	switch {
	case !isRearmed:
		if kept = operations.Active(); isCurrent() || len(a.opts.Cluster.CachedState().OnlinePeers()) == 0 {
			return false, nil
		}
	case len(records) == 0:
		return false, nil
	case !a.opts.Cluster.HoldsLease() || !operations.Joined() || len(operations.Unprobed()) > 0:
		return true, nil
	default:
		if kept, err = a.unprobedLaunchers(records); err != nil || len(kept) > 0 && isCurrent() {
			return false, err
		}
	}
	_, err = a.store(ctx, kept, isRearmed)
	return false, err
}

// unprobedLaunchers returns the active launchers whose guest nodes have not been probed yet. After a stop of all nodes, only
// the records list the resources in those guests.
func (a *Announcer) unprobedLaunchers(records []leftrunning.Record) ([]string, error) {
	c, err := model.UnpackForExecution(a.opts.Cluster.Document(), time.Now().Unix())
	if err != nil {
		return nil, err
	}
	var unprobed []string
	for _, r := range records {
		unprobed = append(unprobed, c.UnprobedLaunchers(r)...)
	}
	return slices.DeleteFunc(a.opts.Operations.Active(), func(id string) bool { return !slices.Contains(unprobed, id) }), nil
}
