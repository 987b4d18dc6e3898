// Package attrd manages node attributes on a running node, as pacemaker-attrd does. It queues changes during an outage,
// delays dampened changes, and shares private attributes with the other members. Package attr makes the decisions.
package attrd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/board"
	"gpcs/internal/engine/attr"
	"gpcs/internal/engine/controller"
)

// Kinds of the messages about node attributes.
const (
	KindDampen  = "dampen"  // sent to the DC: a txn.Request that is delayed together with the changes of other nodes
	KindPrivate = "private" // a privateMessage
)

// Cluster is the part of cluster.Cluster that the service uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Submit(context.Context, txn.Request) (cib.Version, error)
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Options configures a Service.
type Options struct {
	Root     paths.Root
	Log      *slog.Logger
	NodeID   uint32
	NodeName string
	Cluster  Cluster
	// View converts a cluster state to the controller's view.
	View func(cluster.State) controller.View
}

// Service manages node attributes for one run of cluster services.
type Service struct {
	ctx       context.Context // ends when cluster services stop
	opts      Options
	dampened  *queue.Queue[txn.Request] // consumed by RunDampening
	updates   updateQueue               // consumed by RunUpdates
	published sync.Map                  // maps an attribute name to the value of the last call of Publish

	// mu guards the following fields. It is held while sending, so that peers receive changes in order.
	mu      sync.Mutex
	private attr.Private
	pending attr.Pending
	// informed tracks the members that have received this node's private attributes.
	informed board.Audience
}

// New returns a service with the private attributes that a previous daemon has saved.
// ctx must end when cluster services stop.
func New(ctx context.Context, opts Options) *Service {
	s := &Service{ctx: ctx, opts: opts, dampened: queue.New[txn.Request](), informed: board.Audience{}}
	s.updates.added = make(chan struct{}, 1)
	s.loadPrivate()
	return s
}

// Submit applies a CIB request. A private, dampened or accepted attribute change has not reached the CIB when Submit
// returns, so it has the zero version. All other requests are passed to the cluster.
func (s *Service) Submit(ctx context.Context, r txn.Request) (cib.Version, error) {
	if r.Dampen == nil {
		s.Flush(ctx)
		if err := ctx.Err(); err != nil {
			return cib.Version{}, fmt.Errorf("the cluster did not respond in time: %w", err)
		}
		return s.opts.Cluster.Submit(ctx, r)
	}
	if r.As != nil {
		if err := attr.CheckWrite(s.opts.Cluster.Document(), r.Dampen, r.As); err != nil {
			return cib.Version{}, err
		}
	}
	if r.Dampen.Private {
		return cib.Version{}, s.setPrivate(ctx, r.Dampen)
	}
	version, err := s.queueUpdate(ctx, r)
	if err == nil {
		s.sharePending(ctx, r.Dampen)
	}
	return version, err
}

// cibNodeID returns this node's ID as it appears in the CIB.
func (s *Service) cibNodeID() string { return strconv.FormatUint(uint64(s.opts.NodeID), 10) }

// privateFile holds this node's private attributes while cluster services run. Like the resources that the attributes
// describe, it survives a daemon restart, but not a cluster stop or a reboot.
func privateFile(root paths.Root) string { return filepath.Join(root.RunDir(), "private.json") }

// RemoveSaved deletes the attributes that were saved for the next daemon.
func RemoveSaved(root paths.Root) error {
	if err := os.Remove(privateFile(root)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
