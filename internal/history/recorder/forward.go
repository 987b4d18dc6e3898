package recorder

import (
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/history"
)

// forwardQueue collects the records that the DC of a large cluster receives during one round of comparisons. Members
// record a view with different times, so each of them may replace the DC's copy. Forwarding every copy would cost n²
// messages.
type forwardQueue struct {
	mu      sync.Mutex
	records []history.Record
}

// maxQueuedForwards is the maximum number of records in a forwardQueue.
const maxQueuedForwards = 10 * maxRecordsPerMessage

// add queues records. It reports whether there was space for them, and whether the queue was empty before.
func (q *forwardQueue) add(records []history.Record) (queued, first bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(records) == 0 || len(q.records)+len(records) > maxQueuedForwards {
		return false, false
	}
	first = len(q.records) == 0
	q.records = append(q.records, records...)
	return true, first
}

// drain empties the queue and returns the most complete copy of each record.
func (q *forwardQueue) drain() []history.Record {
	q.mu.Lock()
	defer q.mu.Unlock()
	records := q.records
	q.records = nil
	return history.Merge(records)
}

// forward passes what the DC has received from one member to its other peers. If a round of comparisons has several
// waves, the records wait until the last wave has ended.
func (r *Recorder) forward(added syncResponse, from uint32, peers []uint32) {
	if waves := (len(peers) + waveSize - 1) / waveSize; waves > 1 {
		queued, first := r.forwards.add(added.Records)
		if first {
			r.goDetached(func() { r.forwardQueuedAfter(time.Duration(waves) * waveInterval) })
		}
		if queued {
			added.Records = nil
		}
	}
	if len(added.Records)+len(added.Documents) > 0 {
		r.sendResponse(added, slices.DeleteFunc(peers, func(id uint32) bool { return id == from }))
	}
}

func (r *Recorder) forwardQueuedAfter(delay time.Duration) {
	if !ctxtime.Sleep(r.ctx, delay) {
		return
	}
	for batch := range slices.Chunk(r.forwards.drain(), maxRecordsPerMessage) {
		r.sendResponse(syncResponse{Records: batch}, r.opts.Cluster.CachedState().OnlinePeers())
		if !ctxtime.Sleep(r.ctx, messageInterval) {
			return
		}
	}
}

// sendResponse ignores errors, because an unreachable peer compares its history when it rejoins.
func (r *Recorder) sendResponse(resp syncResponse, peers []uint32) {
	for _, id := range peers {
		_ = r.opts.Cluster.SendJSON(r.ctx, id, KindSyncResponse, resp)
	}
}
