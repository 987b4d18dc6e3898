package daemon

import (
	"context"
	"os"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/view"
	"gpcs/internal/engine/agent"
	"gpcs/internal/engine/history"
	"gpcs/internal/journal"
	"gpcs/internal/remote/router"
	remote "gpcs/internal/remote/tls"
)

// newRouter makes this node's connections to remote nodes: none until the DC has
// one started here.
func (i *instance) newRouter() *router.Router {
	secure := remote.FromEnvironment(os.Getenv, i.root.PacemakerAuthkey())
	return router.New(router.Options{Log: part(i.base, journal.Controld), Secure: secure.Client, Results: i.result,
		Broken:   func(resource string) { i.executor.Hasten(resource) },
		Released: func(stop history.Op) { i.executor.Do(stop) },
		Proxied:  func(node string, m *cib.Element) { i.remoteProxy.HandleMessage(node, m) }})
}

// manageConnection implements agent.Options.Connections. The agent runner is created before the remote proxy, but runs
// no action until cluster services start.
func (i *instance) manageConnection(ctx context.Context, req agent.Request) history.Outcome {
	return i.remoteProxy.ManageConnection(ctx, req)
}

// order has an operation run that the DC of a view wants, here or on the remote node
// that it is for.
func (i *instance) order(in view.Ballot, op history.Op) {
	i.facts.Then(op.Rsc, func() {}) // by the time of the result it has been asked
	switch {
	case op.Node != "" && op.Noted():
		i.remoteOrders.Put(remoteOrder{op, in})
		return
	case op.Node != "":
		i.router.Do(op)
		return
	}
	if call := i.executor.Do(op); call != 0 && op.Noted() {
		i.results.Put(history.PendingOp(op, call, time.Now().Unix()))
	}
}

// startStates has remote nodes that have joined begin as they want: in the request
// that says that they are there, before anything is started on them.
func startStates(doc *cib.Document, batch []history.Result) (ops []cib.Op) {
	for _, r := range batch {
		if r.StartState != "" {
			ops = append(ops, standbyChange(doc, history.Node{ID: r.Op.Rsc.ID, Name: r.Op.Rsc.ID}, r.StartState)...)
		}
	}
	return ops
}
