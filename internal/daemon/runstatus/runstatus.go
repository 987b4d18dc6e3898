// Package runstatus keeps a node's snapshot.Snapshot current, and stores it in /run for the next daemon. The file does not survive
// a stop of cluster services or a reboot.
package runstatus

import (
	"bytes"
	"context"
	"log/slog"
	"sync"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/snapshot"
	"gpcs/internal/fence"
)

// Options configures a Keeper.
type Options struct {
	Root  paths.Root
	Log   *slog.Logger
	Node  ophistory.Node
	RunID string // see ophistory.RunAttribute
	// Resumed is true if the previous daemon exited while cluster services were running. Otherwise a saved snapshot is ignored.
	Resumed bool
	// WasDownBriefly is true if what that daemon knew about other nodes is still valid.
	WasDownBriefly bool
}

// Keeper holds the snapshot during one run of cluster services. It is safe for concurrent use.
type Keeper struct {
	opts      Options
	hadAccess bool          // the previous daemon had been unfenced
	joined    chan struct{} // see Joined

	mu       sync.Mutex
	snapshot *snapshot.Snapshot
}

// New returns a Keeper with the snapshot of the previous daemon. The caller must call Run.
func New(opts Options) *Keeper {
	saved := cib.NewElement("snapshot")
	if opts.Resumed {
		saved = load(opts.Root, opts.Log)
	} else if err := Remove(opts.Root); err != nil {
		opts.Log.Warn("failed to remove the status of an earlier run", "err", err)
	}
	s := snapshot.Parse(saved)
	if !opts.WasDownBriefly {
		s.DropRemoteAttributes()
	}
	return &Keeper{opts: opts, snapshot: s, hadAccess: s.HadAccess(), joined: make(chan struct{})}
}

// Status returns the elements with which this daemon's status section begins.
func (k *Keeper) Status() []*cib.Element {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.snapshot.Status(time.Now().Unix())
}

// Joined returns a channel that is closed once the CIB shows this node as online, with its resources and attributes.
func (k *Keeper) Joined() <-chan struct{} { return k.joined }

// JoinChanges returns further operations for the request with which this node joins. doc is the CIB from which that request is
// derived. If the cluster has unfenced the previous daemon, they also make it check the node's access instead of unfencing it again.
func (k *Keeper) JoinChanges(doc *cib.Document) []cib.Op {
	k.mu.Lock()
	defer k.mu.Unlock()
	ops := k.snapshot.JoinChanges(doc, k.opts.Node.ID, k.opts.RunID, time.Now().Unix())
	if k.hadAccess && fence.MayUnfence(doc) && fence.CutOffBy(doc, k.opts.Node.Name) == "" {
		ops = append(ops, ophistory.MarkKeptResources(k.opts.Node.ID))
	}
	return ops
}

// RemoteChanges is described in snapshot.Snapshot.
func (k *Keeper) RemoteChanges(doc *cib.Document, result ophistory.Result) []cib.Op {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.snapshot.RemoteChanges(doc, result)
}

// Cluster is the part of the cluster that Run needs.
type Cluster interface {
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
}

// Run saves the snapshot whenever it changes, and once more when ctx ends. membershipID returns this node's current one.
func (k *Keeper) Run(ctx context.Context, cluster Cluster, membershipID func() string) error {
	docs, stop := cluster.WatchDocument()
	defer stop()
	markJoined := sync.OnceFunc(func() { close(k.joined) })
	var saved []byte // nil if the file may be outdated
	for isFailing := false; ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-docs:
		}
		doc, membership := cluster.Document(), membershipID()
		if snapshot.HasJoined(doc, k.opts.Node.ID, membership) {
			markJoined()
		}
		text := k.update(doc, membership, saved == nil)
		if text == nil || bytes.Equal(text, saved) {
			continue
		}
		err := save(k.opts.Root, text)
		if err != nil && !isFailing {
			k.opts.Log.Warn("failed to save the status; attributes and tickets may be outdated after a restart of gpcsd", "err", err)
		}
		if saved, isFailing = text, err != nil; isFailing {
			saved = nil
		}
	}
	return nil
}

// update returns the text of the snapshot, or nil if it is unchanged and isNeeded is false.
func (k *Keeper) update(doc *cib.Document, membershipID string, isNeeded bool) []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.snapshot.Update(doc, k.opts.Node.ID, membershipID) && !isNeeded {
		return nil
	}
	return cib.Print(k.snapshot.XML())
}
