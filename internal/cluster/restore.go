package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/lostchanges"
	"gpcs/internal/cluster/replica"
)

const (
	// restoreTimeout limits the wait for quorum and for the DC. A much later change would surprise the administrator.
	restoreTimeout = time.Minute
	restoreRetry   = 100 * time.Millisecond
)

// restoration is a replica.Lost that has a Rival, and the name under which it was saved.
type restoration struct {
	replica.Lost
	name string
}

// restoreLostEdits applies an administrator's edits again if only the edits of agents have displaced them. It runs until
// ctx ends. Edits that it cannot restore stay in the saved lost changes.
func (c *Cluster) restoreLostEdits(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.restorations.Ready():
		}
		for _, r := range c.restorations.Take() {
			if err := c.restore(ctx, r); err != nil {
				c.opt.Log.Warn("cannot restore lost changes automatically; see 'pcs cluster lost-changes'", "saved", r.name, "err", err)
				continue
			}
			c.opt.Log.Info("restored lost changes", "saved", r.name)
			c.saves.Put(r)
		}
	}
}

// restore submits the edits once the cluster has quorum. It starts again if another change comes first.
func (c *Cluster) restore(ctx context.Context, r restoration) error {
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	for {
		if c.state.get().Quorum.Quorate {
			if err := c.submitRestoration(ctx, r); !errors.Is(err, cib.ErrConflict) {
				return err
			}
		}
		if !ctxtime.Sleep(ctx, restoreRetry) {
			return ctx.Err()
		}
	}
}

func (c *Cluster) submitRestoration(ctx context.Context, r restoration) error {
	doc, err := c.Read(ctx)
	if err != nil {
		return err
	}
	ops, err := lostchanges.Restore(r.Lost, doc)
	if err != nil || ops == nil {
		return err
	}
	_, err = c.Submit(ctx, txn.Request{Client: "gpcs", User: "hacluster", Base: doc.Base(), Ops: ops,
		Command: "restoration of the lost changes " + r.name})
	return err
}

// forgetRestored removes the restored edits from the saved lost changes. The edits of agents stay, under a new name.
func (c *Cluster) forgetRestored(r restoration) error {
	r.Changes = slices.DeleteFunc(slices.Clone(r.Changes), func(p replica.UnsharedPatch) bool { return !p.ByAgents })
	if len(r.Changes) > 0 {
		if _, err := lostchanges.Save(c.opt.Root, time.Now(), r.Lost); err != nil {
			return err
		}
	}
	return lostchanges.Remove(c.opt.Root, r.name)
}
