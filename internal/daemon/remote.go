package daemon

import (
	"context"
	"os"
	"time"

	"gpcs/internal/base/logging"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/daemon/nodesettings"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/psktls"
	"gpcs/internal/remote/router"
)

// newRouter creates the router for this node's connections to remote nodes. It has no connections until the DC starts a
// connection resource here.
func (i *instance) newRouter() *router.Router {
	secure := psktls.FromEnvironment(os.Getenv, i.root.PacemakerAuthkey())
	return router.New(router.Options{Log: componentLog(i.base, logging.Controld), Secure: secure.Client, Results: i.queueResult,
		Broken:   func(resource string) { i.executor.RunMonitorsNow(resource) },
		Released: func(stop ophistory.Op) { i.executor.Do(stop) },
		Proxied:  func(node string, m *cib.Element) { i.remoteProxy.HandleMessage(node, m) }})
}

// manageConnection implements runner.Options.Connections. The agent runner is created before the remote proxy, but runs
// no action until cluster services start.
func (i *instance) manageConnection(ctx context.Context, req runner.Request) ophistory.Outcome {
	return i.remoteProxy.ManageConnection(ctx, req)
}

// startOperation starts an operation that the DC issued in the given view, either on this node or on a remote node.
func (i *instance) startOperation(view membership.Ballot, op ophistory.Op) {
	i.facts.WhenLoaded(op.Rsc, func() {}) // prefetch the agent's metadata, which is needed to record the result
	if op.NeedsAnnouncement() {
		i.announcedOrders.Put(announcedOrder{op, view})
		return
	}
	i.runOperation(op)
}

// runOperation passes an operation to the local executor, or to the connection of its remote node.
func (i *instance) runOperation(op ophistory.Op) {
	if op.Node != "" {
		i.router.Do(op)
		return
	}
	if call := i.executor.Do(op); call != 0 && op.RecordsPending() {
		i.results.Put(ophistory.PendingOp(op, call, time.Now().Unix()))
	}
}

// remoteStartStates returns the CIB operations that apply the start states of remote nodes that have just connected.
// They go into the request that records the connection, so they take effect before any resource starts there.
func remoteStartStates(doc *cib.Document, batch []ophistory.Result) (ops []cib.Op) {
	for _, r := range batch {
		if r.StartState != "" {
			ops = append(ops, nodesettings.StandbyChange(doc, ophistory.Node{ID: r.Op.Rsc.ID, Name: r.Op.Rsc.ID}, r.StartState)...)
		}
	}
	return ops
}
