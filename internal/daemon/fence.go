package daemon

import (
	"cmp"
	"context"
	"errors"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/fence"
	"gpcs/internal/fence/service"
)

// fencingNode implements service.Node with the other components of an instance.
type fencingNode struct{ i *instance }

func (n fencingNode) Cluster() fencer.Cluster {
	s := n.i.cluster.Known()
	return fencer.Cluster{DC: s.DC, View: viewOf(s), Doc: n.i.cluster.Document()}
}

func (n fencingNode) Send(ctx context.Context, to uint32, kind string, payload []byte) error {
	return n.i.cluster.Send(ctx, to, kind, payload)
}

func (n fencingNode) Reset(from uint32) { n.i.watchdog.reset(from) }

func (n fencingNode) Report(ctx context.Context, r fencer.Report) { n.i.engine.post(ctx, r.To) }

func (i *instance) newFencing() *service.Service {
	return service.New(service.Options{Root: i.root, Log: i.fenced(), Node: fencingNode{i},
		Fencer: fencer.Config{Self: i.self, Name: i.name, ID: i.uuid}})
}

// watchMembershipForFencing updates the fencing service on every membership change.
// Unlike the controller, the service must also learn that a view has closed.
func (i *instance) watchMembershipForFencing(ctx context.Context) error {
	states, stop := i.cluster.Watch()
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-states:
			i.fencing.Update()
		}
	}
}

func (i *instance) fenceTests() (list []api.FenceTest) {
	for _, t := range i.fencing.Tests() {
		list = append(list, api.FenceTest{Device: t.Device, Node: t.Node, GoodMS: t.GoodMS, TriedMS: t.TriedMS, Error: t.Error})
	}
	return list
}

// Fence fences a node, confirms that a node is off, or removes records from the fencing history.
func (d *Daemon) Fence(ctx context.Context, r api.FenceRequest) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	if r.Do == api.FenceForget {
		ops := fence.Forget(i.cluster.Document(), r.Node)
		if len(ops) == 0 {
			return nil
		}
		_, err := i.cluster.Submit(ctx, cib.Request{Origin: i.name, Client: "stonith_admin", User: r.User, As: r.As, Ops: ops})
		return err
	}
	r.Client = cmp.Or(r.Client, "stonith_admin")
	i.fenced().Info("fencing was asked for", "do", r.Do, "target", r.Node, "user", r.User, "program", r.Client)
	answer, err := i.fencing.Ask(ctx, controller.Ask{Target: r.Node, Action: r.Action(), Origin: i.name, Client: r.Client,
		Confirm: r.Do == api.FenceConfirm})
	switch {
	case errors.Is(err, service.ErrStopped):
		return &api.Error{Code: api.CodeNotRunning, Message: "cluster services on " + i.name + " ended before it was known what became of " +
			r.Node + "; see 'pcs stonith history' on another node"}
	case answer.Error != "":
		return &api.Error{Code: api.CodeInvalid, Message: answer.Error}
	}
	return err
}
