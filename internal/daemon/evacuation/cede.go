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

// This file has the conditions under which an evacuated node leaves a pair whose witness is down.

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

// AwaitRecords waits until no database on another node has to change its record because node is leaving. Without the
// witness, such a change needs the disks of both nodes, and commits would wait for node until it returns. The wait also
// ends with ctx, or recordDelay after waitIdle has returned. The result lists the databases that are not ready.
func AwaitRecords(ctx context.Context, c Cluster, node string, waitIdle func(context.Context) error) []string {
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

// pendingRecords returns the databases that run on a node that stays, and whose record still depends on node.
func pendingRecords(doc *cib.Document, node string, now time.Time) (ids []string) {
	if len(dbrecord.Primitives(doc)) == 0 {
		return nil
	}
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil
	}
	stays := func(n postgresql.Node) bool { return n.Name != node && n.Started && !c.Node(n.Name).ShuttingDown }
	for _, r := range postgresql.Resources(c) {
		db, err := postgresql.ReadCluster(c, r.ConfiguredID())
		if err != nil || !slices.ContainsFunc(db.Nodes, stays) {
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
