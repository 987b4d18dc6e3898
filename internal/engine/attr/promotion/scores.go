// Package promotion preserves the promotion scores of unmanaged instances across a stop of cluster services.
//
// Transient attributes are lost when cluster services stop, but unmanaged resources keep running. Many agents set their
// promotion score only in start and promote. Without the score, the instance would be demoted when maintenance ends.
package promotion

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/attr"
)

// Cluster is the part of the cluster that a Keeper needs.
type Cluster interface {
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
}

// Options configures a Keeper.
type Options struct {
	Root             paths.Root
	Log              *slog.Logger
	NodeID, NodeName string
	Cluster          Cluster
	MembershipID     func() string                       // returns the ID of this node's current membership
	Change           func(context.Context, cib.Op) error // changes an attribute of this node
}

// Keeper saves and restores the scores of one node.
type Keeper struct {
	opts Options

	mu       sync.Mutex // orders the writes of Save and Restore
	hasSaved bool
}

// New returns a Keeper. It does not access the disk.
func New(opts Options) *Keeper { return &Keeper{opts: opts} }

func (k *Keeper) file() string {
	return filepath.Join(k.opts.Root.RunDir(), "promotion-scores.json")
}

// Save stores the scores of the instances that keep running after this node has left.
func (k *Keeper) Save() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.hasSaved = true
	var scores []model.PromotionScore
	if c, err := model.Unpack(k.opts.Cluster.Document(), time.Now().Unix()); err == nil {
		scores = c.UnmanagedPromotionScores(k.opts.NodeName)
	}
	k.store(scores)
}

func (k *Keeper) store(scores []model.PromotionScore) {
	if len(scores) == 0 {
		k.Discard()
		return
	}
	data, err := json.Marshal(scores)
	if err == nil {
		err = atomicfile.Write(k.file(), data, 0o600)
	}
	if err != nil {
		k.opts.Log.Warn("failed to save promotion scores", "err", err)
	}
}

// Discard deletes the saved scores.
func (k *Keeper) Discard() {
	if err := os.Remove(k.file()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.opts.Log.Warn("failed to delete saved promotion scores", "err", err)
	}
}

// Restore waits for the probe of each instance that has a saved score, and then restores or discards the score. Each score stays
// in the file until then, so that the next daemon can continue.
func (k *Keeper) Restore(ctx context.Context) error {
	var scores []model.PromotionScore
	data, err := os.ReadFile(k.file())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(data, &scores)
	}
	if err != nil {
		k.opts.Log.Warn("failed to load saved promotion scores", "err", err)
		k.storeRemaining(nil)
	}
	docs, stop := k.opts.Cluster.WatchDocument()
	defer stop()
	for len(scores) > 0 {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			before := len(scores)
			scores = slices.DeleteFunc(scores, func(s model.PromotionScore) bool { return k.restoreScore(ctx, doc, s) })
			if len(scores) < before {
				k.storeRemaining(scores)
			}
		}
	}
	return nil
}

// storeRemaining stores the scores that are still to be restored, unless Save has stored newer ones.
func (k *Keeper) storeRemaining(scores []model.PromotionScore) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.hasSaved {
		k.store(scores)
	}
}

// restoreScore tries to restore a saved score. It reports whether the score has been set or no longer applies.
func (k *Keeper) restoreScore(ctx context.Context, doc *cib.Document, s model.PromotionScore) bool {
	id := k.opts.NodeID
	state, history := cib.NodeState(doc, id), cib.History(doc, id, s.Resource)
	if history == nil || !cib.ControllerOnline(state) || cib.Incarnation(state) != k.opts.MembershipID() {
		return false
	}
	ops := cib.Operations(history)
	if len(ops) == 0 || slices.ContainsFunc(ops, func(op *cib.Element) bool { return cib.ReadEntry(op).ExecStatus == cib.ExecPending }) {
		return false
	}
	c, err := model.Unpack(doc, time.Now().Unix())
	if err != nil || !c.ScoreStillApplies(k.opts.NodeName, s) {
		return true
	}
	if err := k.opts.Change(ctx, attr.Set(id, s.Attribute, s.Value)); err != nil {
		k.opts.Log.Warn("failed to restore a promotion score", "rsc", s.Resource, "err", err)
		return false
	}
	k.opts.Log.Info("restored promotion score after maintenance", "rsc", s.Resource, "score", s.Value)
	return true
}
