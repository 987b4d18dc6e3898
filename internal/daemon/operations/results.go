package operations

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/engine/failureoutput"
)

// resultRetryDelay is the delay before a failed submission of results is repeated.
const resultRetryDelay = 500 * time.Millisecond

// DC is the part of driver.Link that a ResultWriter uses.
type DC interface {
	ReportCompleted(ctx context.Context, keys []string)
}

// ResultOptions configures a ResultWriter.
type ResultOptions struct {
	Log        *slog.Logger
	Node       ophistory.Node
	UUID       string // the prefix of request IDs
	Cluster    Cluster
	DC         DC
	Accepted   *Accepted
	Metadata   Metadata
	StartState *nodesettings.StartState
	// Outputs receives each batch after it has been recorded. Run also runs Outputs, in a goroutine of Group.
	Outputs *failureoutput.Writer
	Group   *errgroup.Group

	// Alert receives the results that may trigger an alert. It must not block.
	Alert func(ophistory.Result)
	// FlushAttributes waits until the node attributes that agents have set are in the CIB.
	FlushAttributes func(context.Context)
	// JoinChanges returns further operations for the request with which this node joins.
	JoinChanges func(*cib.Document) []cib.Op
	// RemoteChanges returns further operations for the request that records a connection to a remote node.
	RemoteChanges func(*cib.Document, ophistory.Result) []cib.Op
	// RecordSubmitted is called after each batch that contains this node's operation record.
	RecordSubmitted func()
}

// ResultWriter records operation results in the CIB. It is safe for concurrent use.
type ResultWriter struct {
	opts    ResultOptions
	results *queue.Queue[ophistory.Result] // the results that wait for Run
}

// NewResultWriter returns a ResultWriter that queues results until Run starts.
func NewResultWriter(opts ResultOptions) *ResultWriter {
	return &ResultWriter{opts: opts, results: queue.New[ophistory.Result]()}
}

// put queues a result that needs no metadata and triggers no alert.
func (w *ResultWriter) put(r ophistory.Result) { w.results.Put(r) }

// Add queues an operation result for the CIB. The history entry needs the agent's metadata, so the result waits until
// that is loaded. Results of other agents may overtake it.
func (w *ResultWriter) Add(r ophistory.Result) {
	if r.Record != nil {
		w.put(r)
		return
	}
	if r.Op.IntervalMS == 0 || r.Status != cib.ExecCancelled { // a canceled monitor triggers no alert
		w.opts.Alert(r)
	}
	w.opts.Metadata.WhenLoaded(r.Op.Rsc, func() { w.put(r) })
}

// Run writes operation results to the CIB in order. Results that arrive during a write form the next batch.
func (w *ResultWriter) Run(ctx context.Context) error {
	var begun ophistory.PendingFilter
	w.opts.Group.Go(func() error { return w.opts.Outputs.Run(ctx) })
	for sent := 0; ; sent++ {
		batch := w.results.Wait(ctx)
		if len(batch) == 0 {
			return nil
		}
		w.opts.FlushAttributes(ctx) // the scheduler must not see a result before the attributes that its agent has set
		w.submitResults(ctx, fmt.Sprintf("%s-result-%d", w.opts.UUID, sent), begun.Filter(batch))
		if ophistory.HasRecord(batch) {
			w.opts.RecordSubmitted()
		}
		finished := ophistory.FinishedKeys(batch)
		w.opts.Accepted.finish(finished)
		w.opts.DC.ReportCompleted(ctx, finished)
		w.opts.Outputs.Add(batch)
	}
}

// submitResults submits one batch until it is applied, because a lost result would leave the DC waiting. All attempts
// use the same request ID, so the batch is applied only once.
func (w *ResultWriter) submitResults(ctx context.Context, id string, batch []ophistory.Result) {
	agent := func(op ophistory.Op) ophistory.Agent { return w.opts.Metadata.Cached(op.Rsc) }
	for ctx.Err() == nil {
		r := txn.Request{ID: id, Origin: w.opts.Node.Name, Client: "crmd", User: "hacluster", Automatic: true}
		r.View = w.opts.Accepted.bindToView(batch, w.opts.Cluster.CachedState().View)
		doc := w.opts.Cluster.Document()
		r.Ops = slices.Concat(w.opts.StartState.Changes(doc, batch), remoteStartStates(doc, batch),
			ophistory.Batch(doc, w.opts.Node, batch, agent, time.Now().Unix()))
		for _, result := range batch {
			if result.Record != nil && !result.Record.Update {
				r.Ops = append(r.Ops, w.opts.JoinChanges(doc)...)
			} else if result.ConnectionChange != ophistory.Unchanged {
				r.Ops = append(r.Ops, w.opts.RemoteChanges(doc, result)...)
			}
		}
		if len(r.Ops) == 0 {
			return
		}
		_, err := w.opts.Cluster.Submit(ctx, r)
		if err == nil || errors.Is(err, replica.ErrNotStored) || ctx.Err() != nil {
			return // a change that was applied but not written to disk is not retried
		}
		w.opts.Log.Warn("failed to record operation results; retrying", "count", len(batch), "err", err)
		ctxtime.Sleep(ctx, resultRetryDelay)
	}
}

// remoteStartStates returns the CIB operations that apply the start states of remote nodes that have just connected.
// They go into the request that records the connection, so they take effect before any resource starts there.
func remoteStartStates(doc *cib.Document, batch []ophistory.Result) (ops []cib.Op) {
	for _, r := range batch {
		if r.StartState != "" {
			ops = append(ops, nodesettings.StandbyChange(doc, ophistory.Node{ID: r.Op.Rsc.ID, Name: r.Op.Rsc.ID}, r.StartState)...)
		}
	}
	return ops
}
