// Package operations takes the DC's commands through this node. A Receiver accepts or refuses each command. A Starter
// passes the accepted operations to the executor or to a remote node. A ResultWriter records their results in the CIB
// and notifies the DC.
package operations

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/engine/coordinator"
)

// Cluster is the part of cluster.Cluster that this package uses.
type Cluster interface {
	CachedState() cluster.State
	HoldsLease() bool
	AgreedTolerance() time.Duration
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
	Send(ctx context.Context, to uint32, kind string, payload []byte) error
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Accepted holds the commands that this node has accepted from DCs. The Receiver adds them, and the ResultWriter marks
// them as finished. The zero value is ready to use, and is safe for concurrent use.
type Accepted struct {
	mu       sync.Mutex
	commands ophistory.Commands
	// inquorateViews has the view of each unfinished command for a remote node that was accepted without quorum, by key.
	inquorateViews map[string]membership.Ballot
}

func (a *Accepted) accept(c ophistory.Command, currentView uint64) (ophistory.Op, ophistory.Disposition) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.commands.Accept(c, currentView)
}

func (a *Accepted) finish(keys []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.commands.Finish(keys)
	for _, key := range keys {
		delete(a.inquorateViews, key)
	}
}

func (a *Accepted) markInquorate(key string, view membership.Ballot) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.inquorateViews == nil {
		a.inquorateViews = map[string]membership.Ballot{}
	}
	a.inquorateViews[key] = view
}

// bindToView keeps a partition's failures to reach a remote node out of later views. A node that is cut off closes its
// connections, so the stops that it then orders fail. Another member may have connected meanwhile, and such a failure
// would block the resource or get the remote node fenced.
//
// It cancels those results in batch whose view is not the current one. If any remain, it returns the value for
// txn.Request.View. current may be nil.
func (a *Accepted) bindToView(batch []ophistory.Result, current *membership.View) (view string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, r := range batch {
		switch issuedIn, isInquorate := a.inquorateViews[r.Op.TransitionKey]; {
		case !isInquorate || r.Status != cib.ExecNotConnected || r.CallID != 0: // with a call ID, the agent has run
		case current != nil && current.Ballot == issuedIn:
			view = issuedIn.String()
		default:
			batch[i].Outcome = ophistory.Outcome{RC: ophistory.RCUnknown, Status: cib.ExecCancelled}
		}
	}
	return view
}

func (a *Accepted) notInProgress(keys []string) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.commands.NotInProgress(keys)
}

// ReceiverOptions configures a Receiver.
type ReceiverOptions struct {
	Log      *slog.Logger
	Cluster  Cluster
	Accepted *Accepted
	Starter  *Starter
	// Release is called when the DC reports that all resources of this departing node have stopped.
	Release func()
	// Group tracks the goroutines that respond to the DC. They exit when the context that was passed to NewReceiver ends.
	Group *errgroup.Group
}

// Receiver accepts or refuses the DC's commands. Its methods do not block, and are safe for concurrent use.
type Receiver struct {
	ctx  context.Context // ends when cluster services stop
	opts ReceiverOptions
}

// NewReceiver returns a Receiver for the cluster services that stop when ctx ends.
func NewReceiver(ctx context.Context, opts ReceiverOptions) *Receiver {
	return &Receiver{ctx: ctx, opts: opts}
}

// Accept starts a command from the DC. It returns false if this node refuses the command.
func (r *Receiver) Accept(from uint32, c ophistory.Command) bool {
	status := r.opts.Cluster.CachedState().Status
	currentView := coordinator.AcceptingView(status, r.opts.Cluster.HoldsLease(), r.opts.Cluster.AgreedTolerance(), from, c.Action)
	op, duty := r.opts.Accepted.accept(c, currentView)
	switch duty {
	case ophistory.Refuse:
		r.opts.Log.Warn("command refused: different view, no membership lease, or the tolerance is being raised",
			"op", c.Action.Key, "decided_in", c.View, "view", currentView)
		return false
	case ophistory.Release:
		r.opts.Release()
	case ophistory.CancelMonitor:
		r.opts.Starter.cancelMonitor(op)
	case ophistory.Execute:
		if op.Node != "" && !status.Quorate() {
			r.opts.Accepted.markInquorate(c.Key, status.View.Ballot)
		}
		r.opts.Starter.start(membership.Ballot{Counter: c.View, Node: from}, op)
	}
	return true
}

// HandleExecute handles a driver.KindExecute message.
func (r *Receiver) HandleExecute(from uint32, payload []byte) {
	var c ophistory.Command
	if err := json.Unmarshal(payload, &c); err != nil || c.Action == nil {
		r.opts.Log.Error("invalid command from the DC", "node", from, "err", err)
		return
	}
	if !r.Accept(from, c) {
		r.opts.Group.Go(func() error {
			_ = r.opts.Cluster.Send(r.ctx, from, driver.KindRefused, []byte(c.Key)) // an unreachable DC needs no response
			return nil
		})
	}
}

// HandleQuery handles a driver.KindQuery message. It reports to the DC which of the queried actions are not in progress
// on this node.
func (r *Receiver) HandleQuery(dc uint32, payload []byte) {
	var keys []string
	if err := json.Unmarshal(payload, &keys); err != nil {
		r.opts.Log.Error("received an invalid query for in-flight actions from the DC", "node", dc, "err", err)
		return
	}
	if keys = r.opts.Accepted.notInProgress(keys); len(keys) > 0 {
		r.opts.Group.Go(func() error {
			_ = r.opts.Cluster.SendJSON(r.ctx, dc, driver.KindEnded, keys) // an unreachable DC needs no response
			return nil
		})
	}
}
