package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/engine/controller"
)

// resultRetryDelay is the delay before a failed submission of results is repeated.
const resultRetryDelay = 500 * time.Millisecond

// queueResult queues an operation result for the CIB. The history entry needs the agent's metadata, so the result waits
// until that is loaded. Results of other agents may overtake it.
func (i *instance) queueResult(r ophistory.Result) {
	if r.Record != nil {
		i.results.Put(r)
		return
	}
	if r.Op.IntervalMS == 0 || r.Status != cib.ExecCancelled { // a canceled monitor triggers no alert
		i.alerts.OperationCompleted(r)
	}
	i.facts.WhenLoaded(r.Op.Rsc, func() { i.results.Put(r) })
}

// recordResults writes operation results to the CIB in order. Results that arrive during a write form the next batch;
// see also resultBatcher.
func (i *instance) recordResults(ctx context.Context) error {
	var begun ophistory.PendingFilter
	outputs := i.newOutputWriter()
	i.group.Go(func() error { return outputs.Run(ctx) })
	for sent := 0; ; sent++ {
		batch := i.batcher.next(ctx, i.results, func(keys []string) { i.reportExited(ctx, keys) })
		if batch == nil {
			return nil
		}
		i.attributes.Flush(ctx) // the scheduler must not see a result before the attributes that its agent has set
		i.submitResults(ctx, fmt.Sprintf("%s-result-%d", i.uuid, sent), begun.Filter(batch))
		if ophistory.HasRecord(batch) {
			i.executor.Submitted()
			i.syncRecord()
		}
		i.reportCompleted(ctx, ophistory.FinishedKeys(batch))
		outputs.Add(batch)
	}
}

// reportExited tells the DC which agents have exited while their results are still held back. A send error is ignored,
// because the DC also learns of the exits when the results arrive.
func (i *instance) reportExited(ctx context.Context, keys []string) {
	switch dc := i.dc(); dc {
	case 0:
	case i.self:
		i.postExited(keys)
	default:
		_ = i.cluster.SendJSON(ctx, dc, kindExited, keys)
	}
}

func (i *instance) handleExited(from uint32, payload []byte) {
	var keys []string
	if err := json.Unmarshal(payload, &keys); err != nil {
		i.log.Error("received an invalid agent exit notification", "node", from, "err", err)
		return
	}
	i.postExited(keys)
}

// postExited passes the transition keys of exited agents to the controller, without blocking.
func (i *instance) postExited(keys []string) {
	i.group.Go(func() error {
		i.engine.post(i.ctx, func(c *controller.Controller, now time.Time) []controller.Effect { return c.Exited(now, keys) })
		return nil
	})
}

// reportCompleted tells the DC which of its actions are complete. A send error is ignored, because a lost DC is not
// waiting for them.
func (i *instance) reportCompleted(ctx context.Context, keys []string) {
	i.mu.Lock()
	i.accepted.Finish(keys)
	i.mu.Unlock()
	dc := i.dc()
	switch {
	case len(keys) == 0 || dc == 0:
	case dc == i.self:
		i.group.Go(func() error { i.actionsCompleted(ctx, keys); return nil })
	default:
		_ = i.cluster.SendJSON(ctx, dc, kindEnded, keys)
	}
}

// actionsCompleted passes the transition keys of completed actions to the controller. It first passes the CIB that
// contains their results.
func (i *instance) actionsCompleted(ctx context.Context, keys []string) {
	i.engine.post(ctx, func(c *controller.Controller, now time.Time) []controller.Effect {
		return append(i.engine.syncCIB(c, now), c.Finished(now, keys)...)
	})
}

// submitResults submits one batch until it is applied, because a lost result would leave the DC waiting. All attempts
// use the same request ID, so the batch is applied only once.
func (i *instance) submitResults(ctx context.Context, id string, batch []ophistory.Result) {
	for ctx.Err() == nil {
		r, doc := cib.Request{ID: id, Origin: i.name, Client: "crmd", User: "hacluster", Automatic: true}, i.cluster.Document()
		r.Ops = slices.Concat(i.startState.Changes(doc, batch), remoteStartStates(doc, batch),
			ophistory.Batch(doc, i.node(), batch, func(op ophistory.Op) ophistory.Agent { return i.facts.Cached(op.Rsc) }, time.Now().Unix()))
		if len(r.Ops) == 0 {
			return
		}
		_, err := i.cluster.Submit(ctx, r)
		if err == nil || errors.Is(err, replica.ErrNotStored) || ctx.Err() != nil {
			return // a change that was applied but not written to disk is not retried
		}
		i.log.Warn("failed to record operation results; retrying", "count", len(batch), "err", err)
		select {
		case <-time.After(resultRetryDelay):
		case <-ctx.Done():
		}
	}
}
