// Package timers records the runs of systemd timers in the cluster; see package cib/timerrun.
package timers

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// Cluster has the methods of cluster.Cluster that a Recorder uses.
type Cluster interface {
	CachedState() cluster.State
	LastAcknowledged(id uint32) time.Time
	Read(context.Context) (*cib.Document, error)
	SubmitShared(context.Context, txn.Request) (isShared bool, err error)
}

// Recorder changes the records of the timers that run on one node. It is safe for concurrent use once its exported fields are set.
type Recorder struct {
	Cluster Cluster
	// Trigger returns the time at which a timer has last elapsed on this node, or the zero time.
	Trigger func(ctx context.Context, timer string) (time.Time, error)

	log      *slog.Logger
	node     string
	updating *semaphore.Weighted // held from the read of a record to its write
}

// NewRecorder returns the Recorder of a node.
func NewRecorder(log *slog.Logger, node string) *Recorder {
	return &Recorder{log: log, node: node, updating: semaphore.NewWeighted(1)}
}

// IsAvailable reports whether all members run a release that stores the records.
func (r *Recorder) IsAvailable() bool { return r.Cluster.CachedState().View.Level >= timerrun.Level }

// MayLackRuns reports whether the nodes that this node has not heard since its start could have run the cluster without the others.
func (r *Recorder) MayLackRuns() bool {
	members, unheard := r.Cluster.CachedState().Members, 0
	for _, m := range members {
		if !m.Online && r.Cluster.LastAcknowledged(m.ID).IsZero() {
			unheard++
		}
	}
	return 2*unheard >= len(members)
}

// Update replaces the record of a timer by the result of change, if that differs, and returns the new record.
func (r *Recorder) Update(ctx context.Context, timer string, change func(timerrun.Record) timerrun.Record) (timerrun.Record, error) {
	record, _, err := r.update(ctx, timer, change)
	return record, err
}

// update is like Update. isShared is true if it has written the record, and every partition that could get quorum has it.
func (r *Recorder) update(ctx context.Context, timer string, change func(timerrun.Record) timerrun.Record) (_ timerrun.Record, isShared bool, _ error) {
	if err := r.updating.Acquire(ctx, 1); err != nil {
		return timerrun.Record{}, false, err
	}
	defer r.updating.Release(1)
	doc, err := r.Cluster.Read(ctx)
	if err != nil {
		return timerrun.Record{}, false, err
	}
	old := timerrun.Read(doc, timer)
	next := change(old)
	if next == old {
		return next, false, nil
	}
	isShared, err = r.Cluster.SubmitShared(ctx, txn.Request{Client: "gpcsd", Automatic: true, TimerRun: &next})
	if err == nil && next.FailedAtMS != old.FailedAtMS {
		r.log.Warn("the job of a timer has not succeeded", "unit", timer, "node", next.Failed.Node, "result", next.Failure)
	}
	return next, isShared, err
}

// Report records the beginning or the end of a run. After an error, the job must repeat the request. It must not start meanwhile.
func (r *Recorder) Report(ctx context.Context, run api.TimerRun) (api.TimerRunResult, error) {
	if run.HasEnded {
		_, err := r.Update(ctx, run.Timer, func(old timerrun.Record) timerrun.Record { return old.End(run.Invocation, run.Failure, time.Now()) })
		return api.TimerRunResult{}, err
	}
	triggered, err := r.Trigger(ctx, run.Timer)
	if err != nil {
		return api.TimerRunResult{}, err
	}
	mayStart := false
	record, isShared, err := r.update(ctx, run.Timer, func(old timerrun.Record) (next timerrun.Record) {
		next, mayStart = old.Begin(r.node, run.Invocation, triggered, time.Now())
		return next
	})
	switch {
	case err != nil, isShared:
		return api.TimerRunResult{}, err
	case !mayStart:
		return api.TimerRunResult{RanOn: record.TriggeredOn}, nil
	}
	return api.TimerRunResult{}, r.checkNoRival(ctx)
}

// checkNoRival returns an error if absent nodes, which lack the record, could still take over the timer.
func (r *Recorder) checkNoRival(ctx context.Context) error {
	doc, err := r.Cluster.Read(ctx)
	if err != nil {
		return err
	}
	c, err := model.Unpack(doc.Copy(), time.Now().Unix())
	if err != nil {
		return err
	}
	// The DC may not have recorded a loss in the CIB yet.
	members := r.Cluster.CachedState().Members
	isUnsettled := func(n *model.Node) bool {
		isInView := slices.ContainsFunc(members, func(m cluster.Member) bool { return m.Online && m.Name == n.Name })
		return n.Kind == model.Member && !isInView && (n.Online || n.Unclean)
	}
	switch at := slices.IndexFunc(c.Nodes, isUnsettled); {
	case !c.Quorate && c.Config.NoQuorumPolicy != model.QuorumIgnore:
		return errors.New("this node has no quorum")
	case at >= 0:
		return errors.New(c.Nodes[at].Name + " is lost, and has not been fenced yet")
	}
	return nil
}
