package operations

import (
	"log/slog"
	"time"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/membership"
)

// Executor is the part of executor.Executor that a Starter uses.
type Executor interface {
	Do(ophistory.Op) (callID int)
	Cancel(rscID, operation string, intervalMS int64) (found bool)
}

// Router is the part of router.Router that a Starter uses.
type Router interface {
	Do(ophistory.Op)
	Cancel(node, rscID, operation string, intervalMS int64)
}

// Metadata is the part of runner.MetadataCache that this package uses.
type Metadata interface {
	WhenLoaded(rsc graph.Resource, do func())
	Cached(graph.Resource) ophistory.Agent
}

// StarterOptions configures a Starter.
type StarterOptions struct {
	Log      *slog.Logger
	Node     ophistory.Node
	UUID     string // the prefix of request IDs
	Cluster  Cluster
	Executor Executor
	Router   Router
	Metadata Metadata
	Results  *ResultWriter
	// Begin, if not nil, is called before each operation is queued. It must not block.
	Begin func(ophistory.Op)
}

// Starter starts accepted operations on this node and on the remote nodes that it is connected to. It is safe for
// concurrent use.
type Starter struct {
	opts    StarterOptions
	pending *queue.Queue[announcedOp] // the operations that wait for Run
}

// NewStarter returns a Starter. Operations that need an announcement wait until Run starts.
func NewStarter(opts StarterOptions) *Starter {
	return &Starter{opts: opts, pending: queue.New[announcedOp]()}
}

// start starts an operation that the DC issued in the given view, either on this node or on a remote node.
func (s *Starter) start(view membership.Ballot, op ophistory.Op) {
	s.opts.Metadata.WhenLoaded(op.Rsc, func() {}) // prefetch the agent's metadata, which is needed to record the result
	if op.NeedsAnnouncement() {
		s.pending.Put(announcedOp{op, view})
		return
	}
	s.runOperation(op)
}

// runOperation passes an operation to the local executor, or to the connection of its remote node.
func (s *Starter) runOperation(op ophistory.Op) {
	if s.opts.Begin != nil {
		s.opts.Begin(op)
	}
	if op.Node != "" {
		s.opts.Router.Do(op)
		return
	}
	if call := s.opts.Executor.Do(op); call != 0 && op.RecordsPending() {
		s.opts.Results.put(ophistory.PendingOp(op, call, time.Now().Unix()))
	}
}

// cancelMonitor stops the recurring monitor that op names, on this node or on a remote node.
func (s *Starter) cancelMonitor(op ophistory.Op) {
	if op.Node != "" {
		s.opts.Router.Cancel(op.Node, op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
		return
	}
	s.opts.Executor.Cancel(op.Rsc.ID, op.CancelTarget(), op.IntervalMS)
}
