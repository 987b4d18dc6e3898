// Package release tracks what a member gives up with its lease. It keeps the announcement of the releasable resources current
// (see stateless.Releasable), and determines which virtual IPs the member removes.
package release

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
)

// retractTimeout limits how long an unreachable DC can delay the end of cluster services.
const retractTimeout = 500 * time.Millisecond

// Cluster is the part of cluster.Cluster that an Announcer uses.
type Cluster interface {
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Announcer is the component of one run of cluster services. Its methods are safe for concurrent use.
type Announcer struct {
	cluster          Cluster
	log              *slog.Logger
	nodeID, nodeName string
	// submitting is a lock that is held during each request. Retract never unlocks it.
	submitting chan struct{}
}

// New returns an Announcer for the given member.
func New(c Cluster, log *slog.Logger, nodeID uint32, nodeName string) *Announcer {
	return &Announcer{cluster: c, log: log, nodeID: fmt.Sprint(nodeID), nodeName: nodeName, submitting: make(chan struct{}, 1)}
}

// Run updates the announcement until ctx ends. A failed update is repeated at the next change of the CIB.
func (a *Announcer) Run(ctx context.Context) error {
	docs, stop := a.cluster.WatchDocument()
	defer stop()
	var configuration *cib.Element // from which ids were derived
	var ids []string
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			if doc.Configuration() != configuration {
				configuration, ids = doc.Configuration(), stateless.Releasable(doc, a.nodeName)
			}
			if a.lock(ctx) {
				a.submit(ctx, ids)
				<-a.submitting
			}
		}
	}
}

// Retract empties the announcement for good. Call it before cluster services end, because no process removes the virtual
// IPs afterwards. If it fails, the other nodes treat this node like one whose daemon hangs.
func (a *Announcer) Retract(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, retractTimeout)
	defer cancel()
	if a.lock(ctx) {
		a.submit(ctx, nil)
	}
}

func (a *Announcer) lock(ctx context.Context) bool {
	select {
	case a.submitting <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (a *Announcer) submit(ctx context.Context, ids []string) {
	ops := stateless.Announce(cib.NodeState(a.cluster.Document(), a.nodeID), ids)
	if ops == nil {
		return
	}
	r := txn.Request{Origin: a.nodeName, Client: "pacemaker-controld", User: "hacluster", Ops: ops}
	if _, err := a.cluster.Submit(ctx, r); err != nil {
		a.log.Info("failed to announce the resources that need no fencing", "err", err)
	}
}
