package driver

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/engine/controller"
)

// Kinds of messages from the DC to a node.
const (
	KindExecute = "execute" // execute an action
	KindQuery   = "query"   // transition keys; respond with KindEnded for any that are not in progress
	KindIsIdle  = "is-idle" // the response to KindIdle
)

// Kinds of messages from a node to the DC.
const (
	KindRefused  = "refused"  // the action with this transition key was refused
	KindEnded    = "ended"    // the actions with these transition keys are complete, and their results are stored
	KindIdle     = "idle"     // respond when there is nothing left to do; see idle.go
	KindCapacity = "capacity" // how many actions the node can run concurrently
)

// LinkOptions configures a Link.
type LinkOptions struct {
	Log     *slog.Logger
	NodeID  uint32
	Cluster Cluster
	// Driver is this node's Driver. It receives the reports of all members while this node is the DC.
	Driver *Driver
	// Group tracks the goroutines that wait for Driver. They exit when the context that was passed to NewLink ends.
	Group *errgroup.Group
}

// Link connects this node with the controller on the DC, which may be this node. The Report methods and WaitIdle send
// messages. The Handle methods receive them, and do not block. A Link is safe for concurrent use.
type Link struct {
	ctx  context.Context // ends when cluster services stop
	opts LinkOptions

	idleRequestSeq atomic.Int64 // generates the IDs of idle requests to the DC
	idleRequests   sync.Map     // maps a request ID to the channel that receives the DC's response
}

// NewLink returns a Link for the cluster services that stop when ctx ends.
func NewLink(ctx context.Context, opts LinkOptions) *Link { return &Link{ctx: ctx, opts: opts} }

// dc returns the node ID of the DC, or 0 if there is currently no DC.
func (l *Link) dc() uint32 { return l.opts.Cluster.CachedState().DC }

// postInBackground passes an event to this node's controller without blocking.
func (l *Link) postInBackground(ev Event) {
	l.opts.Group.Go(func() error { l.opts.Driver.Post(l.ctx, ev); return nil })
}

// HandleRefused handles a KindRefused message.
func (l *Link) HandleRefused(_ uint32, key []byte) {
	l.postInBackground(func(c *controller.Controller, now time.Time) []controller.Effect {
		return c.Refused(now, string(key))
	})
}

// ReportCompleted tells the DC which of its actions are complete. A send error is ignored, because a lost DC is not
// waiting for them.
func (l *Link) ReportCompleted(ctx context.Context, keys []string) {
	dc := l.dc()
	switch {
	case len(keys) == 0 || dc == 0:
	case dc == l.opts.NodeID:
		l.postCompleted(keys)
	default:
		_ = l.opts.Cluster.SendJSON(ctx, dc, KindEnded, keys)
	}
}

// HandleEnded handles a KindEnded message.
func (l *Link) HandleEnded(from uint32, payload []byte) {
	var keys []string
	if err := json.Unmarshal(payload, &keys); err != nil {
		l.opts.Log.Error("invalid message about completed actions", "node", from, "err", err)
		return
	}
	l.postCompleted(keys)
}

// postCompleted passes the transition keys of completed actions to the controller, without blocking. It first passes
// the CIB that contains their results.
func (l *Link) postCompleted(keys []string) {
	l.postInBackground(func(c *controller.Controller, now time.Time) []controller.Effect {
		return append(l.opts.Driver.syncCIB(c, now), c.Finished(now, keys)...)
	})
}

// reportCapacity sends this node's capacity to dc.
func (l *Link) reportCapacity(ctx context.Context, dc uint32, current controller.Capacity) error {
	if dc == l.opts.NodeID {
		l.opts.Driver.Post(ctx, capacityEvent(dc, current))
		return nil
	}
	return l.opts.Cluster.SendJSON(ctx, dc, KindCapacity, current)
}

// HandleCapacity handles a KindCapacity message.
func (l *Link) HandleCapacity(from uint32, payload []byte) {
	var reported controller.Capacity
	if json.Unmarshal(payload, &reported) == nil {
		l.postInBackground(capacityEvent(from, reported))
	}
}

func capacityEvent(from uint32, reported controller.Capacity) Event {
	return func(c *controller.Controller, now time.Time) []controller.Effect {
		return c.Capacity(now, from, reported)
	}
}
