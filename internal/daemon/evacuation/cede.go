package evacuation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/model"
)

// This file has the conditions under which an evacuated node leaves a pair with a witness.

// recordDelay is how long after the DC has become idle a primary can still change its record. Its monitor repeats a
// change that has failed in a notification.
const recordDelay = 15 * time.Second

// IsPeerDone reports whether every other member is shutting down too, and has stopped its resources. Such a peer needs no
// quorum, and a ceded vote would only keep this node from starting without it.
func IsPeerDone(doc *cib.Document, node string, now time.Time) bool {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return false
	}
	return !slices.ContainsFunc(c.Nodes, func(n *model.Node) bool {
		isPeer := n.Kind == model.Member && n.Online && n.Name != node
		return isPeer && (!n.ShuttingDown || len(n.Active) > 0)
	})
}

// AwaitRecords waits until no database on another node has to change its record because node is leaving. While node
// is a member, that change needs only the disks of both nodes. Afterwards it needs the witness, which may be down or unable
// to store, and commits would then wait for node until it returns. The wait also
// ends with ctx, or recordDelay after waitIdle has returned. The result lists the databases that are not ready.
func AwaitRecords(ctx context.Context, c Cluster, node string, waitIdle func(context.Context) error) []string {
	if len(pendingRecords(c.Document(), node, time.Now())) == 0 {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	docs, unwatch := c.WatchDocument()
	defer unwatch()
	go func() {
		defer cancel()
		if waitIdle(ctx) == nil {
			ctxtime.Sleep(ctx, recordDelay)
		}
	}()
	for {
		pending := pendingRecords(c.Document(), node, time.Now())
		if len(pending) == 0 {
			return nil
		}
		select {
		case <-docs:
		case <-ctx.Done():
			return pending
		}
	}
}

// pendingRecords returns the databases that run on a node that stays, and whose record has a nonce and still depends on node.
func pendingRecords(doc *cib.Document, node string, now time.Time) (ids []string) {
	if !dbrecord.HasAnyNonce(doc) {
		return nil
	}
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil
	}
	canChangeRecord := func(n postgresql.Node) bool {
		stays := n.Name != node && !c.Node(n.Name).ShuttingDown
		return stays && n.Started && !n.IsUnmanaged
	}
	for _, r := range postgresql.Resources(c) {
		db, err := postgresql.ReadCluster(c, r.ConfiguredID())
		if err != nil || db.Record.Nonce == "" || !slices.ContainsFunc(db.Nodes, canChangeRecord) {
			continue
		}
		if db.Node(node).Started { // the node leaves its instance running, so the record stays as it is
			continue
		}
		keepsSet := cmp.Or(postgresql.Mode(c.Params(r, nil).Get("synchronous")), postgresql.Always) == postgresql.Always
		awaitsPromotion := db.Record.Primary == node || db.Record.IsPending
		if awaitsPromotion || !keepsSet && db.Record.Names(node) {
			ids = append(ids, r.ConfiguredID())
		}
	}
	return ids
}
