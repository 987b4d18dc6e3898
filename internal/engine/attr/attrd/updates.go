package attrd

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
)

// Agents change transient attributes in their monitors, and pacemaker-attrd responds without waiting for the cluster. A
// monitor must therefore not time out while the DC is silent or busy. Changes of transient attributes go to the DC one at
// a time. If the oldest has waited for maxUpdateWait, the service *accepts* the changes: it reports success, shows them in
// this node's copy of the CIB, and keeps them queued. Configuration changes are never accepted in this way.

// maxUpdateWait is how long a change of a transient attribute may keep its client waiting for the DC.
const maxUpdateWait = time.Second

// update is a queued change of a transient attribute.
type update struct {
	queuedAt time.Time
	// request and accepted are guarded by updateQueue.mu.
	request  txn.Request
	accepted bool

	done    chan struct{} // closed when version and err are set
	version cib.Version
	err     error
}

// updateQueue holds the changes that the DC has not acknowledged. The first one may be in flight.
type updateQueue struct {
	mu    sync.Mutex
	list  []*update
	added chan struct{} // has capacity 1
}

// queueUpdate queues a change, and waits until it is applied or accepted. An accepted change has the zero version.
func (s *Service) queueUpdate(ctx context.Context, r txn.Request) (cib.Version, error) {
	u, deadline := s.updates.add(r)
	overdue := time.NewTimer(time.Until(deadline))
	defer overdue.Stop()
	for {
		select {
		case <-u.done:
			return u.version, u.err
		case <-overdue.C:
			if s.mayAccept(r) && s.updates.accept(u) {
				return cib.Version{}, nil
			}
		case <-ctx.Done():
			return cib.Version{}, fmt.Errorf("the cluster did not respond in time: %w", ctx.Err())
		case <-s.ctx.Done():
			return cib.Version{}, cluster.ErrStopped
		}
	}
}

// mayAccept reports whether a request is valid for this node's CIB and leaves the configuration unchanged.
func (s *Service) mayAccept(r txn.Request) bool {
	if r.Dampen.Wait {
		return false
	}
	doc := s.WithAccepted(s.opts.Cluster.Document)
	next, err := option.Apply(doc, r, "")
	return err == nil && next.Version().Configuration() == doc.Version().Configuration()
}

// add appends a change. It also returns the time at which the oldest change is overdue.
func (q *updateQueue) add(r txn.Request) (*update, time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := &update{queuedAt: time.Now(), request: r, done: make(chan struct{})}
	q.list = append(q.list, u)
	select {
	case q.added <- struct{}{}:
	default:
	}
	return u, q.list[0].queuedAt.Add(maxUpdateWait)
}

// accept marks a change as accepted. It returns false if the change has already been completed. If the previous change of
// the same attribute was also accepted and is not in flight, u replaces it, so that the queue does not grow with the length
// of an outage.
func (q *updateQueue) accept(u *update) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := slices.Index(q.list, u)
	if at < 0 {
		return false
	}
	u.accepted = true
	d := u.request.Dampen
	for i := at - 1; i > 0; i-- {
		earlier := q.list[i]
		if e := earlier.request.Dampen; e.Node != d.Node || e.Attribute != d.Attribute {
			continue
		} else if earlier.accepted && e.Milliseconds == d.Milliseconds {
			earlier.request, q.list = u.request, slices.Delete(q.list, at, at+1)
			close(u.done)
		}
		break
	}
	return true
}

// first returns the oldest change and its request, or nil.
func (q *updateQueue) first() (*update, txn.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.list) == 0 {
		return nil, txn.Request{}
	}
	return q.list[0], q.list[0].request
}

// completeFirst removes the oldest change, and reports whether it had been accepted.
func (q *updateQueue) completeFirst(version cib.Version, err error) (accepted bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := q.list[0]
	q.list, u.version, u.err = slices.Delete(q.list, 0, 1), version, err
	close(u.done)
	return u.accepted
}

// RunUpdates sends the queued changes to the DC in order, until ctx ends.
func (s *Service) RunUpdates(ctx context.Context) error {
	for ctx.Err() == nil {
		u, r := s.updates.first()
		if u == nil {
			select {
			case <-s.updates.added:
			case <-ctx.Done():
			}
			continue
		}
		version, err := s.sendUpdate(ctx, r)
		if accepted := s.updates.completeFirst(version, err); accepted && err != nil && ctx.Err() == nil {
			s.opts.Log.Warn("failed to write transient node attribute", "attribute", r.Dampen.Attribute, "node", r.Dampen.Node, "err", err)
		}
	}
	return nil
}

// sendUpdate passes a change to the DC. A dampened change has the zero version.
func (s *Service) sendUpdate(ctx context.Context, r txn.Request) (cib.Version, error) {
	if r.Dampen.Milliseconds > 0 {
		return cib.Version{}, s.dampen(ctx, r)
	}
	// An immediate change supersedes a delayed one. If the DC is unreachable, either no change is waiting, or the waiting
	// change is lost with the DC.
	_ = s.dampen(ctx, txn.Request{ID: r.ID, Dampen: r.Dampen})
	r.Dampen = nil
	return s.opts.Cluster.Submit(ctx, r)
}

// Flush waits until the changes that are queued now have been completed, so that a later request cannot overtake them. It
// returns early if ctx ends or cluster services stop.
func (s *Service) Flush(ctx context.Context) {
	s.updates.mu.Lock()
	queued := slices.Clone(s.updates.list)
	s.updates.mu.Unlock()
	for _, u := range queued {
		select {
		case <-u.done:
		case <-ctx.Done():
		case <-s.ctx.Done():
		}
	}
}

// WithAccepted returns the CIB that read returns, with the accepted changes applied and its version unchanged. It calls
// read last, so that a change which is completed meanwhile is not missed. The caller must not modify the result.
func (s *Service) WithAccepted(read func() *cib.Document) *cib.Document {
	var ops []cib.Op
	s.updates.mu.Lock()
	for _, u := range s.updates.list {
		if u.accepted && u.request.Dampen.Milliseconds <= 0 {
			ops = append(ops, u.request.Ops...)
		}
	}
	s.updates.mu.Unlock()
	doc := read()
	if len(ops) == 0 {
		return doc
	}
	next, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
	if err != nil || next == doc {
		return doc // RunUpdates logs a change that the DC rejects
	}
	next.SetVersion(doc.Version())
	return next
}
