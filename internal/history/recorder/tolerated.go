package recorder

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
)

// toleratedFailure is a monitor failure that was withheld from the cluster.
type toleratedFailure struct {
	node   string
	result ophistory.Result
	at     time.Time
}

// toleratedDue is queued when a record of tolerated failures may be due.
type toleratedDue struct{}

// toleratedState holds the tolerated failures of this node and of the remote nodes that it is connected to.
type toleratedState struct {
	// Only Run uses limiter and timer.
	limiter history.ToleratedFailures
	timer   *time.Timer // queues toleratedDue; may be nil

	mu     sync.Mutex // guards totals
	totals []api.ToleratedFailures
}

// FailureTolerated records a monitor failure below its failure-threshold. It does not block.
func (r *Recorder) FailureTolerated(res ophistory.Result) {
	node := cmp.Or(res.Op.Node, r.opts.NodeName)
	r.tolerated.count(node, res.Op.Rsc.ID)
	r.opts.Inbox.Put(toleratedFailure{node, res, time.Now()})
}

func (s *toleratedState) count(node, resource string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.totals, func(t api.ToleratedFailures) bool { return t.Node == node && t.Resource == resource })
	if i < 0 {
		i, s.totals = len(s.totals), append(s.totals, api.ToleratedFailures{Node: node, Resource: resource})
	}
	s.totals[i].Count++
}

// ToleratedFailures returns how often FailureTolerated was called for each resource and node.
func (r *Recorder) ToleratedFailures() []api.ToleratedFailures {
	r.tolerated.mu.Lock()
	defer r.tolerated.mu.Unlock()
	return slices.Clone(r.tolerated.totals)
}

// recordTolerated records the tolerated failures that are due, and sets a timer for the others.
func (r *Recorder) recordTolerated() {
	if r.tolerated.timer != nil {
		r.tolerated.timer.Stop()
	}
	due, next := r.tolerated.limiter.TakeDue(time.Now())
	for _, f := range due {
		record := r.builder.Tolerated(f, r.doc, r.attribution(0).View)
		r.store.Add(record)
		r.broadcast(record, r.peers())
	}
	if !next.IsZero() {
		r.tolerated.timer = time.AfterFunc(time.Until(next), func() { r.opts.Inbox.Put(toleratedDue{}) })
	}
}
